//! `git quorum charter unrequire`: proposes to remove a requirement or a check.

use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::parse_name;

use super::edit_args::{EditArgs, propose};
pub(crate) use super::propose::DATA;

use crate::cli::CommandResult;
use crate::cli::table::Examples;

/// Propose to remove a requirement or a check.
#[derive(Debug, clap::Args)]
pub(crate) struct UnrequireArgs {
    /// Its name.
    name: String,
    #[command(flatten)]
    edit: EditArgs,
}

pub(crate) const EXAMPLES: Examples =
    &[("git quorum charter unrequire tests", "Stop requiring it.")];

pub(crate) fn run(args: UnrequireArgs) -> CommandResult {
    propose(CharterEdit::Drop(parse_name(&args.name)?), args.edit)
}
