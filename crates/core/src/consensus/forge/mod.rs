//! Branches that a forge merges (`ledger-spec/pull-requests.md`). This module judges and indexes the
//! statements about them. It reads no Git objects, so it cannot say which commits are backed.

mod heads;
mod owners;
mod period;
mod proposals;
mod record;
mod signed;
mod statements;

pub use heads::{head_evidence, head_of_report};
pub use period::Period;
pub(super) use record::{check_base, check_is_first_version};
pub use signed::Signed;
