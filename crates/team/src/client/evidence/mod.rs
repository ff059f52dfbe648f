//! What the ledger proves: verification, audits, certificates and faults.

pub(crate) mod account_view;
pub(crate) mod acknowledge;
pub(crate) mod acknowledge_move;
pub mod amendments;
pub mod attest;
pub(crate) mod attest_merges;
pub(crate) mod audited_decision;
mod books;
pub mod certificate;
pub mod checkpoint;
pub mod compare;
pub(crate) mod compat;
pub(crate) mod consent;
pub(crate) mod derivation;
pub(crate) mod earlier;
pub(crate) mod examination;
pub(crate) mod explanation;
pub mod export;
pub(crate) mod facts;
pub mod fault_view;
pub mod faults;
pub(crate) mod findings;
mod forge_moves;
pub(crate) mod freshness;
pub(crate) mod incidents;
pub mod log;
pub(crate) mod merges;
mod period;
pub mod proof;
pub mod records;
pub(crate) mod register;
mod row_facts;
mod selection;
pub mod spot_checks;
pub mod unexplained;
mod values;
pub(crate) mod verification;
pub(crate) mod verify_wait;
pub(crate) mod violation;
pub(crate) mod wording;

pub use compat::{audit, decision_record, verify, why};

// Released paths.
#[doc(hidden)]
pub use self::fault_view as fault;
#[doc(hidden)]
pub use super::entry;
