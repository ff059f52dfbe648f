//! The charter: its file form, edits, upgrades, and what follows from it.

pub(crate) mod approvers;
pub mod edit;
pub mod file;
pub mod first_check;
pub mod flow;
pub(crate) mod forge;
pub(crate) mod guarded_files;
pub mod import;
pub mod incentives;
pub(crate) mod merged_lines;
pub(crate) mod policy;
pub mod propose;
pub(crate) mod roles;
pub mod show;
pub(crate) mod typo;
pub mod upgrade;
pub(crate) mod warnings;
pub mod workflow;
