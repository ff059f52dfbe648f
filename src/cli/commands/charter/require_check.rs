//! `git quorum charter require-check`: proposes a required check.

use super::change::{ConditionArgs, EditArgs, propose};
use crate::cli::CommandResult;
use crate::cli::table::{Data, Examples};
use crate::client::actions::charter::CharterPlan;
use crate::client::actions::propose::Proposed;
use crate::client::charter_edit::CharterEdit;

/// Propose to ask for a check, which members report with `git quorum check`.
#[derive(Debug, clap::Args)]
pub struct RequireCheckArgs {
    #[command(flatten)]
    condition: ConditionArgs,
    #[command(flatten)]
    edit: EditArgs,
}

pub const EXAMPLES: Examples = &[(
    "git quorum charter require-check tests --kind ci",
    "Ask a CI member for a report on every change.",
)];

pub const DATA: Data = Data::either::<Proposed, CharterPlan>();

pub fn run(args: RequireCheckArgs) -> CommandResult {
    propose(CharterEdit::Check(args.condition.condition()?), args.edit)
}
