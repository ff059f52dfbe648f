//! Changes for a branch that a forge merges (`ledger-spec/pull-requests.md`).
//!
//! Everything here reads the ledger and the clone alone. Only a panel asks the forge.

pub mod attendance;
pub mod branches;
pub mod ending_approvals;
pub(crate) mod lookup;
mod missed_requests;
mod observation;
mod overruling;
pub(crate) mod relayed_reviews;
pub mod request;
pub mod roster;
pub(crate) mod team_settings;
