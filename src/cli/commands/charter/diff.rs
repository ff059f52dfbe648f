//! `git quorum charter diff`: compares two charters.

use git_quorum_team::charter::show::{CharterDiff, charter_diff};

use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::texts::patch::indented;
use crate::cli::{CommandResult, shell};

/// Describe the differences between two charters.
#[derive(Debug, clap::Args)]
pub(crate) struct DiffArgs {
    /// The id of a charter or of a charter proposal.
    id: String,
    /// The charter to compare with [default: the one that it follows].
    #[arg(long, value_name = "ID")]
    from: Option<String>,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum charter diff 1f3a",
    "What the charter proposal 1f3a would change.",
)];

pub(crate) const DATA: Data = Data::of::<CharterDiff>();

pub(crate) fn run(args: DiffArgs) -> CommandResult {
    let session = shell::open_session(&shell::context())?;
    let answer = charter_diff(&session, &args.id, args.from.as_deref())?;
    reply(answer, text, never)
}

fn text(view: &CharterDiff) -> String {
    let (to, from) = (view.to.short(), view.from.short());
    format!("{to} against {from}:{}", indented(&view.changes))
}
