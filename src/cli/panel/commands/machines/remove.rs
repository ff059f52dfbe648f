//! `git quorum machines remove`: takes machines out of the charter.

use git_quorum_panel::start::{MachineChange, Team, change_machines};
use git_quorum_team::charter::workflow::parse_names;

use super::owner_args::OwnerArgs;
use crate::cli::CommandResult;
use crate::cli::table::{Data, Examples};

/// Remove machines for good. Asks the owner.
///
/// At least four machines must be left, or exactly one. A quorum of the present machines votes on
/// the removal, so keep them running until the command has ended.
#[derive(Debug, clap::Args)]
pub(crate) struct RemoveArgs {
    /// The machines.
    #[arg(required = true, value_name = "NAME")]
    names: Vec<String>,
    #[command(flatten)]
    owner: OwnerArgs,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum machines remove codex copilot gemini",
    "Go back from four machines to one.",
)];

pub(crate) const DATA: Data = Data::of::<Team>();

pub(crate) fn run(args: RemoveArgs) -> CommandResult {
    let change = MachineChange {
        removed: parse_names(&args.names)?,
        timeout: args.owner.timeout(),
        ..MachineChange::default()
    };
    args.owner.run(|site| change_machines(site, &change))
}
