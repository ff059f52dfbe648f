//! Changes for a branch that a forge merges (`ledger-spec/pull-requests.md`).
//!
//! Everything here reads the ledger and the clone alone. Only a panel asks the forge.

pub(crate) mod attendance;
pub(crate) mod branches;
pub(crate) mod clearance;
pub(crate) mod ending_approvals;
pub(crate) mod inherited;
pub(crate) mod inherited_findings;
pub(super) mod local_change;
mod lookup;
mod missed_requests;
mod observation;
mod overruling;
pub(super) mod rejection;
pub(crate) mod relayed;
mod relayed_reviews;
pub(crate) mod repeated;
pub mod request;
pub(crate) mod roster;
pub(crate) mod standing_rejections;
mod status;
pub(crate) mod team_settings;
