//! Audits provenance: whether protected refs hold decided values, and which decisions lead to them.
//! Reads entries, refs and objects, and returns facts.
//!
//! - [`verify`] checks a whole ledger, and [`account`] accounts for each commit of a branch.
//! - [`arrivals()`] finds the decision that let a commit in, and [`grounds`] says who approved it.
//! - [`certificate`], [`proof`] and [`attestation`] are evidence that others can check.
//!
//! The report is made of these facts. `evidence/` in `git-quorum-team` turns them into findings,
//! and `src/cli/report/` in `git-quorum` writes those as text, HTML or CSV.
//!
//! Any release may change this crate. Programs use `git-quorum`, which re-exports what is released.
#![warn(unreachable_pub)]
#![allow(
    missing_docs,
    reason = "most items are public only for our other crates"
)]

pub mod account;
pub mod approval_changes;
mod arrivals;
pub mod attestation;
pub mod authors;
mod backing;
pub mod certificate;
pub mod checkpoint;
pub mod cherry_picks;
mod comparison;
mod decisions;
pub mod doubts;
pub mod dsse;
pub mod evidence_line;
pub mod grounds;
mod in_parts;
pub mod judgements;
mod known_values;
pub mod left_out;
pub mod notice_kind;
pub mod people_changes;
pub mod persons;
pub mod proof;
pub mod provenance;
pub mod reverts;
pub mod review_records;
pub mod sample;
pub mod second_person;
mod set_back;
pub mod uri;
mod verification;
pub mod vouchers;
pub mod walk;
pub mod weakening;

pub use arrivals::{Arrival, RefHistory, arrivals, commits_let_in, decisions_about};
pub use backing::{Backing, Location, RefAudit, audit_ref};
pub use comparison::{ForkEntry, LaneComparison, Relation, compare_lanes};
pub use decisions::DECISIONS_AT_ONCE;
pub use decisions::{DecisionAudit, ObjectCheck, audit_decision, audit_decisions, differing_field};
pub use in_parts::in_parts;
pub use known_values::{ProtectedValue, known_values, missing_entry, values_of};
pub use set_back::{Holder, set_back_from};
pub use verification::{Strictness, Verification, Violation, verify};
