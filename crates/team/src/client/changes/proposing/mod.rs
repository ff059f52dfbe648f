//! What an author does: finding the commit to propose, revising it, and stacking it.

mod amended;
pub(super) mod borrowed;
pub(super) mod branch;
pub(crate) mod branch_change;
pub(crate) mod branch_claim;
pub(crate) mod draft;
mod file_sizes;
mod old_base;
mod own_hooks;
mod own_merge;
pub(crate) mod owners_override;
pub(crate) mod parallel_work;
pub mod propose;
pub(crate) mod propose_branch;
pub(super) mod propose_request;
mod proposed_value;
pub(super) mod squash;
pub(crate) mod squash_text;
pub(super) mod stack;
pub(crate) mod stack_files;
pub(crate) mod stacking;
mod undone;
mod way_to_change;
