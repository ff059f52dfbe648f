//! What an author does: finding the commit to propose, revising it, and stacking it.

mod amended;
mod before_push;
pub(super) mod borrowed;
pub(super) mod branch;
pub mod branch_change;
pub mod branch_claim;
pub mod draft;
mod file_sizes;
mod manners;
mod old_base;
mod own_hooks;
mod own_merge;
pub mod owners_override;
pub mod parallel_work;
pub mod propose;
pub mod propose_branch;
pub(super) mod propose_request;
mod proposed_value;
pub(super) mod squash;
pub(crate) mod squash_text;
pub(super) mod stack;
pub(crate) mod stack_files;
pub mod stacking;
mod undone;
mod way_to_change;
