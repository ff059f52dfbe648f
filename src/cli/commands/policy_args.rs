//! The options that set the policy of a first charter.

use crate::charter::{History, Holders, Policy};
use crate::client::charter::workflow::parse_paths;
use crate::client::{Result, parse_name};

#[derive(Debug, clap::Args)]
pub struct PolicyArgs {
    /// With linear, each change lands as one commit.
    #[arg(long, value_name = "merges|linear", value_parser = ["merges", "linear"], hide_possible_values = true)]
    history: Option<String>,
    /// Paths that --lines does not cover. Repeat for each.
    #[arg(long, value_name = "PATTERN")]
    lines_except: Vec<String>,
    /// Paths within --lines in which two insertions at one place both stay. Repeat for each.
    #[arg(long, value_name = "PATTERN")]
    lists: Vec<String>,
    /// Let one rejection stop a change.
    #[arg(long)]
    objections: bool,
    /// The member whose override replaces the approvals of a quorum.
    #[arg(long = "override", value_name = "MEMBER")]
    overrider: Option<String>,
}

impl PolicyArgs {
    pub fn policy(&self) -> Result<Policy> {
        let mut policy = Policy::default();
        if self.history.as_deref() == Some("linear") {
            policy.history = History::Linear;
        }
        policy.lines_except = parse_paths(&self.lines_except)?;
        policy.lists = parse_paths(&self.lists)?;
        policy.objections = self.objections;
        policy.overriders = self
            .overrider
            .as_deref()
            .map(parse_name)
            .transpose()?
            .map(Holders::Member);
        Ok(policy)
    }
}
