//! Audits provenance: whether protected refs hold decided values, and which decisions lead to them.
//! Returns typed findings. Reads entries, refs and objects. Does not know how findings are worded
//! or printed.

pub(crate) mod account;
mod arrivals;
pub mod attestation;
mod backing;
pub mod certificate;
pub mod checkpoint;
pub(crate) mod cherry_picks;
mod comparison;
mod decisions;
pub mod dsse;
pub(crate) mod evidence_line;
pub(crate) mod grounds;
mod in_parts;
pub(crate) mod judgements;
mod known_values;
pub(crate) mod left_out;
pub(crate) mod notice_kind;
pub mod proof;
pub(crate) mod provenance;
pub(crate) mod reverts;
pub(crate) mod review_records;
pub(crate) mod sample;
mod set_back;
pub mod uri;
mod verification;
pub mod walk;
pub(crate) mod weakening;

pub use arrivals::{Arrival, Arrivals, RefHistory, arrivals, commits_let_in, decisions_about};
pub use backing::{Backing, Location, RefAudit, audit_ref};
pub use comparison::{ForkEntry, LaneComparison, LaneFork, Relation, compare_lanes};
pub(crate) use decisions::DECISIONS_AT_ONCE;
pub use decisions::{DecisionAudit, ObjectCheck, audit_decisions};
pub(crate) use in_parts::in_parts;
pub use known_values::{ProtectedValue, known_values, missing_entry, values_of};
pub use set_back::{Holder, set_back_from};
pub use verification::{Strictness, Verification, Violation, verify};

// The released names.
pub use {Location as Place, RefHistory as History, Strictness as Policy};
