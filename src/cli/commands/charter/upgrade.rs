//! `git quorum charter upgrade`: proposes the latest format version.

use super::propose::{DraftArgs, plan_text};
use crate::cli::commands::propose::proposed_text;
use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};
use crate::client::Writer;
use crate::client::changes::propose::Proposed;
use crate::client::charter::propose::CharterPlan;
use crate::client::charter::upgrade::{ProposeUpgrade, plan_upgrade, propose_upgrade};

/// Propose to move the ledger to the latest format version.
///
/// Members and rules stay. An upgrade cannot be undone, and older programs stop with
/// UPGRADE_NEEDED. The command first tests that the server's gate knows the new format.
#[derive(Debug, clap::Args)]
pub struct UpgradeArgs {
    /// Go on although no gate answers, as on a host that runs no hooks.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    draft: DraftArgs,
}

pub const EXAMPLES: Examples = &[(
    "git quorum charter upgrade",
    "Propose the upgrade, after all members and the server have the new program.",
)];

pub const DATA: Data = Data::either::<Proposed, CharterPlan>();

pub fn run(args: UpgradeArgs) -> CommandResult {
    let context = shell::context();
    let session = shell::open_session(&context)?;
    if args.draft.dry_run {
        return reply(plan_upgrade(&session)?, plan_text, never);
    }
    let request = ProposeUpgrade {
        text: args.draft.description,
        approve: !args.draft.no_approve,
        confirmed: args.yes,
    };
    let mut writer = Writer::open(session, &context, &args.draft.write.into())?;
    reply(
        propose_upgrade(&mut writer, &request)?,
        proposed_text,
        never,
    )
}
