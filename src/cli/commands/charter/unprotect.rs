//! `git quorum charter unprotect`: proposes to end the protection of a ref.

use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::file::parse_pattern;

use super::edit_args::{EditArgs, propose};
pub(crate) use super::propose::DATA;

use crate::cli::CommandResult;
use crate::cli::table::Examples;

/// Propose to stop protecting a ref.
#[derive(Debug, clap::Args)]
pub(crate) struct UnprotectArgs {
    /// The branch, ref name or prefix, as the charter lists it.
    #[arg(value_name = "REF")]
    name: String,
    #[command(flatten)]
    edit: EditArgs,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum charter unprotect release/1.0",
    "Let the branch move without decisions.",
)];

pub(crate) fn run(args: UnprotectArgs) -> CommandResult {
    propose(
        CharterEdit::Unprotect(parse_pattern(&args.name)?),
        args.edit,
    )
}
