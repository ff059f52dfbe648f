//! `git quorum charter remove-member`: proposes to remove a member.

use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::parse_name;

use super::edit_args::{EditArgs, propose};
pub(crate) use super::propose::DATA;

use crate::cli::CommandResult;
use crate::cli::table::Examples;

/// Propose to remove a member. Its name and key can never be used again.
#[derive(Debug, clap::Args)]
pub(crate) struct RemoveMemberArgs {
    /// The member.
    name: String,
    #[command(flatten)]
    edit: EditArgs,
}

pub(crate) const EXAMPLES: Examples = &[("git quorum charter remove-member dave", "Remove dave.")];

pub(crate) fn run(args: RemoveMemberArgs) -> CommandResult {
    propose(
        CharterEdit::RemoveMember(parse_name(&args.name)?),
        args.edit,
    )
}
