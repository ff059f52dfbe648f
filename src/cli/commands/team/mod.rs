//! `git quorum team`: makes a team, runs it, and removes its members.

mod ci;
mod first_tests;
mod instructions;
mod left_out;
mod member_args;
mod models;
mod new;
mod one_person;
mod plan;
mod protection;
mod remove;
mod reserve;
mod test_advice;
mod watch;

use crate::cli::CommandResult;
use crate::cli::table::{Commands as _, Data, Examples, command_table};

/// Create a team of people or agents, and keep it running.
#[derive(Debug, clap::Args)]
pub(crate) struct TeamArgs {
    #[command(subcommand)]
    command: TeamCommand,
}

impl TeamArgs {
    pub(super) fn is_detached_watcher(&self) -> bool {
        matches!(&self.command, TeamCommand::Watch(args) if args.options.detached)
    }
}

command_table! {
    enum TeamCommand;

    New(new::NewArgs) "new";
    Watch(watch::TeamWatchArgs) "watch";
    Reserve(reserve::ReserveArgs) "reserve";
    Remove(remove::RemoveArgs) "remove";
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum team new", "You and your agents, in this clone."),
    (
        "git quorum team new alice bob carol dave",
        "Keys, a ledger, and a worktree for each member.",
    ),
    (
        "git quorum team watch",
        "Vote, test and land for all of them.",
    ),
];

pub(crate) const DATA: Data = Data::Subcommands(TeamCommand::TABLE);

pub(crate) fn run(args: TeamArgs) -> CommandResult {
    args.command.run()
}
