//! What the ledger proves: verification, audits, certificates and faults.

pub(crate) mod acknowledge;
pub mod amendments;
pub mod attest;
pub(crate) mod attest_merges;
pub mod audit;
pub mod certificate;
pub mod checkpoint;
pub mod compare;
pub(crate) mod consent;
pub mod decision_record;
pub(crate) mod earlier;
pub(crate) mod early_commits;
pub mod export;
pub mod fault;
pub mod faults;
pub(crate) mod freshness;
pub mod log;
pub(crate) mod merges;
pub mod proof;
pub mod records;
pub mod spot_checks;
pub mod unexplained;
pub mod verify;
pub(crate) mod verify_wait;
mod violation;
pub mod why;

// A released path.
#[doc(hidden)]
pub use super::entry;
