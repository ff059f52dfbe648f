//! The record of each change: who wrote, approved, rejected and merged it, and what was irregular
//! about it. `verify`, `why` and every format of the audit show these records.
//!
//! All texts here are untrusted. `ledger-spec/records.md` says whose word a record believes.

pub(crate) mod approvers;
mod authors;
pub mod checks;
pub mod commits;
pub mod defects;
pub(crate) mod earlier_verdicts;
mod exceptions;
pub mod history;
pub(crate) mod landings;
pub mod maintainers;
mod moved_line;
mod objections;
mod observations;
pub(crate) mod other_people;
pub(crate) mod reader;
pub mod record;
pub mod recorder;
pub(super) mod rejected;
pub(crate) mod search;
pub mod testimony;

pub use super::merges::commits::RequestFact;
pub use crate::changes::discussion::findings::Finding;
pub(crate) use approvers::Approvers;
pub use approvers::{ApprovalBasis, ModelApproval, OtherPerson, PersonApproval};
pub use checks::{CheckOutcome, CheckRecord};
pub use defects::{KnownDefect, LineNow};
pub use git_quorum_audit::doubts::DoubtKind;
pub use git_quorum_audit::evidence_line::NoCi;
pub use maintainers::{Maintainer, MaintainerList};
pub use record::{ChangeException, ChangeRecord, ChangeState, ExceptionKind, Weight};
