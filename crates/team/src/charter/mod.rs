//! The charter: its file form, edits, upgrades, and what follows from it.

#[cfg(test)]
mod absences_tests;
pub mod approvals;
pub mod approvers;
mod ci_checks;
pub mod default_policy;
pub mod edit;
pub mod file;
pub mod first_check;
pub mod flow;
#[cfg(test)]
mod flow_tests;
pub mod forge;
pub mod guarded_files;
pub mod import;
pub mod incentives;
pub mod merged_lines;
mod model_roles;
pub mod policy;
pub mod propose;
pub mod roles;
pub mod show;
pub mod trust;
mod trust_preview;
pub(crate) mod typo;
pub mod upgrade;
pub mod warnings;
pub mod workflow;
