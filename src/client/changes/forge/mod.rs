//! Changes for a branch that a forge merges (`ledger-spec/pull-requests.md`).
//!
//! Everything here reads the ledger and the clone alone. Only a panel asks the forge.

pub(crate) mod branches;
pub(crate) mod clearance;
pub(super) mod local_change;
mod lookup;
pub(super) mod rejection;
pub mod request;
mod status;
