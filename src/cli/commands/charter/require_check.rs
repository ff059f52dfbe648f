//! `git quorum charter require-check`: proposes a required check.

use super::edit_args::{ConditionArgs, EditArgs, propose_with_lines};
pub use super::propose::DATA;
use git_quorum_team::client::charter::edit::CharterEdit;

use crate::cli::CommandResult;
use crate::cli::table::Examples;

/// Propose to require a check, which members report with `git quorum check`.
#[derive(Debug, clap::Args)]
pub struct RequireCheckArgs {
    #[command(flatten)]
    condition: ConditionArgs,
    /// The shell command of the check, which `check` and `watch --checks` run. Without other
    /// options, only the command of an existing check changes.
    #[arg(long, value_name = "COMMAND")]
    run: Option<String>,
    /// Also merge lines as a new team does. This needs --not-author, and format version 3.
    #[arg(long)]
    merge_lines: bool,
    #[command(flatten)]
    edit: EditArgs,
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum charter require-check tests --kind ci",
        "Require a CI member's report on every change.",
    ),
    (
        "git quorum charter require-check tests --run 'cargo test'",
        "Change the command of that check.",
    ),
];

pub fn run(args: RequireCheckArgs) -> CommandResult {
    let mut edits = Vec::from_iter(args.condition.order()?);
    if let Some(command) = args.run {
        edits.push(CharterEdit::Run(args.condition.name()?, command));
    }
    if edits.is_empty() || args.condition.is_described() {
        edits.insert(0, CharterEdit::Check(args.condition.condition()?));
    }
    propose_with_lines(edits, args.merge_lines, args.edit)
}
