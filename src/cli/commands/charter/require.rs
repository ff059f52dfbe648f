//! `git quorum charter require`: proposes a requirement for approvals.

use super::edit_args::{ConditionArgs, EditArgs, propose};
pub(crate) use super::propose::DATA;
use git_quorum_core::charter::Condition;
use git_quorum_team::charter::edit::CharterEdit;

use crate::cli::CommandResult;
use crate::cli::table::Examples;

/// Propose to require approvals in addition to the quorum.
///
/// The quorum can remove the rule again without its holders, who then get a note. To prevent that,
/// add a second requirement for the same holders with --charter. It needs holders in at least two
/// fault domains, so that none of them can block its own removal. Holders of override are exempt.
#[derive(Debug, clap::Args)]
pub(crate) struct RequireArgs {
    #[command(flatten)]
    condition: ConditionArgs,
    /// Only for changes of the charter.
    #[arg(long = "charter", conflicts_with_all = ["path", "on"])]
    is_for_charter: bool,
    /// A change that touches it must cite a decided answer.
    #[arg(long, conflicts_with = "is_for_charter")]
    answer: bool,
    #[command(flatten)]
    edit: EditArgs,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum charter require crypto --role security --path src/crypto/ --not-author",
    "Require approval by the role security for each change in src/crypto.",
)];

pub(crate) fn run(args: RequireArgs) -> CommandResult {
    let mut edits = Vec::from_iter(args.condition.order()?);
    if args.answer {
        edits.push(CharterEdit::AskForAnswer(args.condition.name()?));
    }
    let condition = Condition {
        charter: args.is_for_charter,
        ..args.condition.condition()?
    };
    edits.insert(0, CharterEdit::Require(condition));
    propose(CharterEdit::Several(edits), args.edit)
}
