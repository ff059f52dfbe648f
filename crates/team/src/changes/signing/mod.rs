//! Builds and signs the entry of a proposal, with the approval of its author.

pub(crate) mod approvers;
pub mod draft;
pub(crate) mod others_work;
