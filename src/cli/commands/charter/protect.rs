//! `git quorum charter protect`: proposes to protect a ref.

use super::edit_args::{EditArgs, propose};
use crate::cli::CommandResult;
use crate::cli::table::{Data, Examples};
use crate::client::changes::propose::Proposed;
use crate::client::charter::edit::CharterEdit;
use crate::client::charter::file::parse_pattern;
use crate::client::charter::propose::CharterPlan;

/// Propose to protect a ref.
#[derive(Debug, clap::Args)]
pub struct ProtectArgs {
    /// A branch, a full ref name, or a prefix that ends in a star, such as refs/heads/release/*.
    #[arg(value_name = "REF")]
    name: String,
    #[command(flatten)]
    edit: EditArgs,
}

pub const EXAMPLES: Examples = &[(
    "git quorum charter protect 'refs/heads/release/*'",
    "Protect all release branches.",
)];

pub const DATA: Data = Data::either::<Proposed, CharterPlan>();

pub fn run(args: ProtectArgs) -> CommandResult {
    propose(CharterEdit::Protect(parse_pattern(&args.name)?), args.edit)
}
