//! `git quorum machines settings`: shows or changes what all machines share.

use std::path::PathBuf;

use git_quorum_panel::start::{BranchOptions, SettingsChange, Team, change_settings};

use super::owner_args::OwnerArgs;
use crate::cli::panel::commands::request_args::{RequestArgs, list};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// Show the team's settings, or change them for all machines. A change asks the owner.
///
/// A list such as --expect replaces the earlier one, and an empty value clears it.
#[derive(Debug, clap::Args)]
pub(crate) struct SettingsArgs {
    /// Review the requests for this branch too. Repeat for each.
    #[arg(long, value_name = "BRANCH")]
    protect: Vec<String>,
    /// Stop protecting a branch that you have added with --protect.
    #[arg(long, value_name = "BRANCH")]
    unprotect: Vec<String>,
    /// How many seconds the machines wait for each other.
    #[arg(long, value_name = "S", value_parser = clap::value_parser!(u32).range(1..))]
    wait_for_reviewer: Option<u32>,
    /// After how many seconds CI without a result goes to a person.
    #[arg(long, value_name = "S", value_parser = clap::value_parser!(u32).range(1..))]
    ci_timeout: Option<u32>,
    /// Let a request wait if all its expected workflows were skipped, as new panels do.
    #[arg(long)]
    require_run: bool,
    /// How many reviews the changes of one author get in a day, on each machine.
    #[arg(long, value_name = "N")]
    reviews_per_day: Option<u32>,
    /// Whether a change of a binary file, other than media, needs the owner.
    #[arg(long, value_name = "true|false", hide_possible_values = true)]
    guard_binaries: Option<bool>,
    /// How the machines merge: squash, merge, rebase, rebase-merge or fast-forward.
    #[arg(long, value_name = "METHOD", hide_possible_values = true)]
    #[arg(value_parser = ["squash", "merge", "rebase", "rebase-merge", "fast-forward"])]
    merge_method: Option<String>,
    /// An account that may write, for a forge that does not tell. Repeat for each.
    #[arg(long = "writer", value_name = "LOGIN")]
    writers: Vec<String>,
    /// Look up branches, maintainers and CI with the token in this file. It is not stored.
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    #[command(flatten)]
    owner: OwnerArgs,
    #[command(flatten)]
    requests: RequestArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum machines settings", "Show the settings."),
    (
        "git quorum machines settings --auto-merge 'dependabot/*'",
        "Merge the cleared requests of Dependabot.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Team>();

pub(crate) fn run(args: SettingsArgs) -> CommandResult {
    let change = SettingsChange {
        branches: BranchOptions {
            protect: args.protect,
            unprotect: args.unprotect,
        },
        requests: args.requests.into_options()?,
        wait_for_reviewer: args.wait_for_reviewer,
        ci_timeout: args.ci_timeout,
        require_run: args.require_run,
        reviews_per_day: args.reviews_per_day,
        guard_binaries: args.guard_binaries,
        merge_method: args.merge_method,
        writers: list(args.writers),
        token_file: args
            .token_file
            .as_deref()
            .map(shell::absolute)
            .transpose()?,
        timeout: args.owner.timeout(),
    };
    args.owner.run(|site| change_settings(site, &change))
}
