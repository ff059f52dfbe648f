//! `git quorum machines`: the owner's commands for panels on several machines.

mod admit;
mod owner_args;
mod remove;
mod settings;

use crate::cli::CommandResult;
use crate::cli::table::{Commands as _, Data, Examples, command_table};

/// Spread a panel over four or more machines, so that one may be down or lie.
///
/// Each further machine first runs `git quorum start` with --join, which prints its ticket.
#[derive(Debug, clap::Args)]
pub(crate) struct MachinesArgs {
    #[command(subcommand)]
    command: MachinesCommand,
}

command_table! {
    enum MachinesCommand;

    Admit(admit::AdmitArgs) "admit";
    Remove(remove::RemoveArgs) "remove";
    Settings(settings::SettingsArgs) "settings";
}

pub(crate) const EXAMPLES: Examples = admit::EXAMPLES;

pub(crate) const DATA: Data = Data::Subcommands(MachinesCommand::TABLE);

pub(crate) fn run(args: MachinesArgs) -> CommandResult {
    args.command.run()
}
