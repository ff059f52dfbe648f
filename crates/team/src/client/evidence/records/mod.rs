//! The record of each change: who wrote, approved, rejected and merged it, and what was irregular
//! about it. `verify`, `why` and every format of the audit show these records.
//!
//! All texts here are untrusted. `ledger-spec/records.md` says whose word a record believes.

pub(crate) mod approvers;
mod authors;
pub(crate) mod checks;
pub(crate) mod commits;
pub(crate) mod defects;
pub(crate) mod earlier_verdicts;
mod exceptions;
pub(crate) mod history;
pub(crate) mod landings;
pub(crate) mod maintainers;
mod moved_line;
mod observations;
pub(crate) mod reader;
pub(crate) mod record;
pub(crate) mod recorder;
pub(super) mod rejected;
pub(crate) mod search;
pub(crate) mod testimony;

pub use super::merges::commits::RequestFact;
pub use crate::audit::evidence_line::NoCi;
pub use crate::client::changes::reviewing::findings::Finding;
pub use approvers::{ApprovalBasis, Approvers, ModelApproval, PersonApproval, Rejection};
pub use checks::{CheckOutcome, CheckRecord};
pub use defects::{KnownDefect, LineNow};
pub use maintainers::{Maintainer, MaintainerList};
pub use record::{ChangeException, ChangeRecord, ChangeState, ExceptionKind, Quorum, Weight};
