//! What a proposal changes, and how changes merge into renewals and batches.

pub(super) mod batch;
pub(super) mod binding;
pub(super) mod carrier;
pub(super) mod changed_paths;
pub(super) mod dates;
pub(super) mod decided_ancestor;
mod edits_of_others;
pub(super) mod effect;
pub(super) mod file_merge;
pub(super) mod file_plan;
#[cfg(test)]
mod git_merge_tests;
pub(super) mod lineage;
pub(super) mod overlap;
mod passed;
pub(super) mod renewal;
mod returning;
pub(super) mod soundness;
pub(super) mod trusted_change;
