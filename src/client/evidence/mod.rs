//! What the ledger proves: verification, audits, certificates and faults.

pub(crate) mod accounts;
pub(crate) mod acknowledge;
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
pub(crate) mod earlier;
pub(crate) mod examination;
mod examine;
pub(crate) mod explanation;
pub mod export;
pub(crate) mod facts;
pub mod fault;
pub mod faults;
pub(crate) mod finding;
mod findings;
pub(crate) mod freshness;
pub mod log;
pub(crate) mod merges;
mod period;
pub mod proof;
pub mod records;
pub(crate) mod register;
mod selection;
pub mod spot_checks;
pub mod unexplained;
mod values;
pub(crate) mod verification;
pub(crate) mod verify_wait;
pub(crate) mod violation;
pub(crate) mod words;

pub use compat::{audit, decision_record, verify, why};

// A released path.
#[doc(hidden)]
pub use super::entry;
