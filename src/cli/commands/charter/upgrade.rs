//! `git quorum charter upgrade`: proposes a later format version.

pub(crate) use super::propose::DATA;
use git_quorum_core::charter::Version;
use git_quorum_team::Writer;
use git_quorum_team::charter::upgrade::{
    ProposeUpgrade, began_in_default, plan_upgrade, propose_upgrade,
};

use super::propose::{DraftArgs, nothing_to_change, plan_text};
use crate::cli::commands::init::parse_version;
use crate::cli::commands::propose::proposed_text;
use crate::cli::reply::{never, reply};
use crate::cli::table::Examples;
use crate::cli::{CommandResult, shell};

/// Propose to move the ledger to a later format version.
///
/// Members and rules stay. An upgrade cannot be undone, and older programs stop with
/// UPGRADE_NEEDED. The command first tests that the server's gate knows the new format.
#[derive(Debug, clap::Args)]
pub(crate) struct UpgradeArgs {
    /// The format version to reach. Each run proposes the next version on the way.
    #[arg(long, value_name = "VERSION", value_parser = parse_version, default_value = "2")]
    format: Version,
    /// Continue even if no gate responds, as on a host that runs no hooks.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    draft: DraftArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum charter upgrade",
        "Propose version 2, after all members and the server have the new program.",
    ),
    (
        "git quorum charter upgrade --format 3",
        "Propose the next step towards version 3, which has linear history and objections.",
    ),
    (
        "git quorum charter upgrade --format 6",
        "Propose the next step towards version 6, which has --approvals, public stacks and trusted paths.",
    ),
];

pub(crate) fn run(args: UpgradeArgs) -> CommandResult {
    let context = shell::context();
    let session = shell::open_session(&context)?;
    if let Some(first) = began_in_default(&session, args.format) {
        let reason = format!("The ledger began in format version {}", first.number);
        return nothing_to_change(session.charter()?.1, &reason);
    }
    if args.draft.dry_run {
        let plan = plan_upgrade(&session, args.format)?;
        return reply(plan, plan_text, never);
    }
    let request = ProposeUpgrade {
        text: args.draft.description,
        approve: !args.draft.no_approve,
        confirmed: args.yes,
    };
    let options = session.as_approver(&context, args.draft.write.into())?;
    let mut writer = Writer::open(session, &context, &options)?;
    let answer = propose_upgrade(&mut writer, &request, args.format)?;
    reply(answer, proposed_text, never)
}
