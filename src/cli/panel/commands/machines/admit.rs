//! `git quorum machines admit`: adds machines, or replaces them.

use git_quorum_panel::start::{MachineChange, Team, change_machines};
use git_quorum_team::charter::workflow::parse_names;
use git_quorum_team::parse_name;

use super::owner_args::OwnerArgs;
use crate::cli::CommandResult;
use crate::cli::table::{Data, Examples};

/// Admit machines that have joined. Asks the owner.
///
/// Admit the first three together, on the machine of your panel. Its settings for CI, maintainers
/// and merges become those of the team. Later admissions work in any clone with the owner's key.
#[derive(Debug, clap::Args)]
pub(crate) struct AdmitArgs {
    /// The tickets that the machines have printed.
    #[arg(required = true, value_name = "TICKET")]
    tickets: Vec<String>,
    /// Remove this machine with the same charter. Repeat for each.
    #[arg(long, value_name = "NAME")]
    replace: Vec<String>,
    /// The reviewer that the first machine keeps, if it has several.
    #[arg(long, value_name = "NAME")]
    reviewer: Option<String>,
    /// End the tests that the first machine runs, so that only the forge's CI counts.
    #[arg(long)]
    drop_tests: bool,
    /// How many seconds the machines wait for each other.
    #[arg(long, value_name = "S", value_parser = clap::value_parser!(u32).range(1..))]
    wait_for_reviewer: Option<u32>,
    #[command(flatten)]
    owner: OwnerArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum machines admit TICKET TICKET TICKET",
        "Go from one machine to four.",
    ),
    (
        "git quorum machines admit TICKET --replace codex",
        "Replace a machine that is lost.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Team>();

pub(crate) fn run(args: AdmitArgs) -> CommandResult {
    let change = MachineChange {
        tickets: args.tickets,
        removed: parse_names(&args.replace)?,
        reviewer: args.reviewer.as_deref().map(parse_name).transpose()?,
        drops_tests: args.drop_tests,
        wait_for_reviewer: args.wait_for_reviewer,
        timeout: args.owner.timeout(),
    };
    args.owner.run(|site| change_machines(site, &change))
}
