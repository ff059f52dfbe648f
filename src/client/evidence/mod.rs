//! What the ledger proves: verification, audits, certificates and faults.

pub mod amendments;
pub mod attest;
pub mod audit;
pub mod certificate;
pub mod checkpoint;
pub mod compare;
pub mod decision_record;
pub mod export;
pub mod fault;
pub mod faults;
pub mod log;
pub mod proof;
pub mod spot_checks;
pub mod unexplained;
pub mod verify;
pub mod why;

// A released path.
#[doc(hidden)]
pub use super::entry;
