//! `git quorum charter protect`: proposes to protect a ref.

use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::file::parse_pattern;

use super::edit_args::{EditArgs, propose};
pub(crate) use super::propose::DATA;

use crate::cli::CommandResult;
use crate::cli::table::Examples;

/// Propose to protect a ref.
#[derive(Debug, clap::Args)]
pub(crate) struct ProtectArgs {
    /// A branch, a full ref name, or a prefix that ends in a star, such as refs/heads/release/*.
    #[arg(value_name = "REF")]
    name: String,
    #[command(flatten)]
    edit: EditArgs,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum charter protect 'refs/heads/release/*'",
    "Protect all release branches.",
)];

pub(crate) fn run(args: ProtectArgs) -> CommandResult {
    propose(CharterEdit::Protect(parse_pattern(&args.name)?), args.edit)
}
