//! `git quorum charter unrequire`: proposes to remove a requirement or a check.

use super::edit_args::{EditArgs, propose};
pub use super::propose::DATA;
use crate::cli::CommandResult;
use crate::cli::table::Examples;
use crate::client::charter::edit::CharterEdit;
use crate::client::parse_name;

/// Propose to remove a requirement or a check.
#[derive(Debug, clap::Args)]
pub struct UnrequireArgs {
    /// Its name.
    name: String,
    #[command(flatten)]
    edit: EditArgs,
}

pub const EXAMPLES: Examples = &[("git quorum charter unrequire tests", "Stop requiring it.")];

pub fn run(args: UnrequireArgs) -> CommandResult {
    propose(CharterEdit::Drop(parse_name(&args.name)?), args.edit)
}
