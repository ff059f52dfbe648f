//! The options that set the policy of a first charter.

use git_quorum_core::charter::History;
use git_quorum_team::Result;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::policy::parse_holders;
use git_quorum_team::charter::workflow::parse_paths;

#[derive(Debug, clap::Args)]
pub(crate) struct PolicyArgs {
    /// With linear, each change lands as one commit [default: linear for `team new`, merges for
    /// `init`].
    #[arg(long, value_name = "linear|merges", value_parser = parse_history)]
    history: Option<History>,
    /// Paths whose lines are never merged, although --lines covers them. Repeat for each.
    #[arg(long, value_name = "PATTERN")]
    lines_except: Vec<String>,
    /// Paths in which two insertions at one place both stay, such as CHANGELOG.md. They are added
    /// to --lines, and need --check. Repeat for each.
    #[arg(long, value_name = "PATTERN")]
    lists: Vec<String>,
    /// Let one rejection stop a change, until it is answered or overruled.
    #[arg(long)]
    pub objections: bool,
    /// Who can replace the approvals of a quorum alone: a member, role=ROLE or kind=KIND.
    #[arg(long = "override", value_name = "WHO")]
    overriders: Option<String>,
}

impl PolicyArgs {
    /// Returns one change for each option that was given.
    pub(crate) fn edits(&self) -> Result<Vec<CharterEdit>> {
        let mut edits = Vec::from_iter(self.history.map(CharterEdit::History));
        if !self.lines_except.is_empty() {
            edits.push(CharterEdit::LinesExcept(parse_paths(&self.lines_except)?));
        }
        if !self.lists.is_empty() {
            edits.push(CharterEdit::Lists(parse_paths(&self.lists)?));
        }
        if self.objections {
            edits.push(CharterEdit::Objections(true));
        }
        if let Some(who) = &self.overriders {
            edits.push(CharterEdit::Override(Some(parse_holders(who)?)));
        }
        Ok(edits)
    }
}

pub(super) fn parse_history(text: &str) -> std::result::Result<History, &'static str> {
    match text {
        "linear" => Ok(History::Linear),
        "merges" => Ok(History::Merges),
        _ => Err("write linear or merges"),
    }
}
