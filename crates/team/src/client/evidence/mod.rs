//! What the ledger proves: verification, audits, certificates and faults.

pub mod account_view;
pub mod acknowledge;
pub mod acknowledge_decision;
pub mod acknowledge_move;
pub mod amendments;
pub mod applied_rule;
pub mod attest;
mod attest_caveats;
pub mod attest_merges;
pub mod audited_decision;
mod books;
pub mod certificate;
pub mod checkpoint;
pub mod compare;
pub mod compat;
pub mod consent;
pub mod derivation;
mod doubted;
pub(crate) mod earlier;
pub mod examination;
pub mod explanation;
pub mod export;
pub mod facts;
pub mod fault_view;
pub mod faults;
pub mod findings;
mod forge_moves;
pub mod freshness;
pub mod incidents;
pub mod log;
pub mod merges;
mod period;
pub mod proof;
pub mod records;
pub mod register;
mod row_facts;
mod selection;
pub mod spot_checks;
pub mod unapproved_move;
pub mod unexplained;
mod values;
pub mod verification;
pub mod verify_wait;
pub mod violation;
pub mod wording;

pub use compat::{audit, decision_record, verify, why};

// Released paths.
#[doc(hidden)]
pub use self::fault_view as fault;
#[doc(hidden)]
pub use super::entry;
