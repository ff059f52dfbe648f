//! Tells from a project's workflow files which of them the forge starts for a pull request
//! ([Which CI counts](../../../../docs/panels/reference/forge-ci.md)).

mod advice;
mod condition;
mod expectation;
mod files;
mod filter;
mod inputs;
mod jobs;
mod push_jobs;
mod test_branches;
mod tree;
mod trigger;

pub use expectation::{Basis, Choice, Demand, Expectation, Versions};
pub use files::{Applies, Workflows};
pub use jobs::Jobs;
pub use test_branches::{Caveat, Obstacle};
pub use tree::{find_directory, read_workflows, workflow_directory};
pub use trigger::Occasion;

#[cfg(test)]
mod oracle_tests;
#[cfg(test)]
mod tests;
