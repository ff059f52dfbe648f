//! Changes for a branch that a forge merges (`ledger-spec/pull-requests.md`).
//!
//! Everything here reads the ledger and the clone alone. Only a panel asks the forge.

pub mod attendance;
pub mod branches;
pub mod clearance;
pub mod ending_approvals;
pub mod inherited;
pub mod inherited_findings;
pub(super) mod local_change;
mod lookup;
mod missed_requests;
mod observation;
mod overruling;
pub(super) mod rejection;
pub mod relayed;
pub(crate) mod relayed_reviews;
pub mod repeated;
pub mod request;
pub mod roster;
pub mod standing_rejections;
mod status;
pub(crate) mod team_settings;
