//! Which changes the commits of a branch are, and the command that takes each of them further.

pub(crate) mod alerts;
pub(crate) mod branch;
pub mod branch_change;
pub(crate) mod change_commits;
pub(crate) mod compared;
pub(crate) mod copies;
pub(crate) mod implied_ref;
pub(crate) mod landed;
pub mod needed_rebase;
pub(crate) mod own_commits;
pub(crate) mod plan;
pub mod proposal_step;
pub(crate) mod propose_request;
pub mod shared_key;
pub(crate) mod squash;
pub(crate) mod survey;
pub(crate) mod way_to_change;
