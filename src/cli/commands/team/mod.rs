//! `git quorum team`: makes a team on one machine, and removes its members.

mod new;
mod remove;

use crate::cli::CommandResult;
use crate::cli::table::{Commands as _, Data, Examples, command_table};

/// Create a team of agents on this machine, or remove a member.
#[derive(Debug, clap::Args)]
pub struct TeamArgs {
    #[command(subcommand)]
    command: TeamCommand,
}

command_table! {
    enum TeamCommand;

    New(new::NewArgs) "new";
    Remove(remove::RemoveArgs) "remove";
}

pub const EXAMPLES: Examples = &[(
    "git quorum team new alice bob carol dave",
    "Keys, a ledger, and a worktree for each member.",
)];

pub const DATA: Data = Data::Subcommands(TeamCommand::TABLE);

pub fn run(args: TeamArgs) -> CommandResult {
    args.command.run()
}
