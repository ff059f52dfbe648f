//! Changes for a branch that a forge merges (`ledger-spec/pull-requests.md`).
//!
//! Everything here reads the ledger and the clone alone. Only a panel asks the forge.

pub(crate) mod clearance;
pub mod request;
mod status;
