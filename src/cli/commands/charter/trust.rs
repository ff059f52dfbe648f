//! `git quorum charter trust`: proposes paths whose changes land without an approval.

use git_quorum_core::charter::Version;
use git_quorum_team::charter::propose::{ProposeCharter, propose_charter};
use git_quorum_team::charter::trust::{TrustPlan, TrustRequest, plan_trust};
use git_quorum_team::charter::upgrade::{ProposeUpgrade, upgrade_to};
use git_quorum_team::runtime::jobs::exempt_changes::check_tests_run_early;
use git_quorum_team::{Answer, Note, Writer, parse_name};

pub(crate) use super::propose::DATA;
use super::propose::{DraftArgs, plan_text};
use crate::cli::commands::propose::proposed_text;
use crate::cli::reply::{never, reply};
use crate::cli::table::Examples;
use crate::cli::{CommandResult, shell};

/// Propose paths whose changes land without an approval, once their tests have passed.
///
/// A change must be one commit that stays within these paths. Some files that are known to steer agents
/// or tools still need an approval: AGENTS.md and its like, conftest.py, and names that begin with a dot.
///
/// The command first shows which of the last 50 changes would have landed so. It upgrades a ledger of
/// an earlier format to version 6, which cannot be undone.
#[derive(Debug, clap::Args)]
pub(crate) struct TrustArgs {
    /// A directory or file, counted from the top of the repository, or a pattern such as '*.md'.
    #[arg(value_name = "PATH", required_unless_present = "remove")]
    paths: Vec<String>,
    /// Trust these paths only once this model of the team has approved the change.
    #[arg(long, value_name = "MODEL", conflicts_with = "remove")]
    reviewer: Option<String>,
    /// End the trust in these paths, or in all. Open changes then need an approval too.
    #[arg(long)]
    remove: bool,
    /// Do not ask before signing.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    draft: DraftArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum charter trust docs/ '*.md'",
        "Let changes of the docs land as soon as the tests pass.",
    ),
    (
        "git quorum charter trust tests/ --reviewer claude",
        "Let changes of the tests land once the model claude has approved them too.",
    ),
    (
        "git quorum charter trust --remove",
        "Ask for an approval of every change again.",
    ),
];

pub(crate) fn run(args: TrustArgs) -> CommandResult {
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let request = if args.remove {
        TrustRequest::Remove(args.paths)
    } else {
        TrustRequest::Add {
            patterns: args.paths,
            reviewer: args.reviewer.as_deref().map(parse_name).transpose()?,
        }
    };
    let TrustPlan {
        charter, preview, ..
    } = plan_trust(&session, &request)?;
    if !args.remove {
        check_tests_run_early(&session)?;
    }
    if args.draft.dry_run {
        let preview = preview.join("\n");
        return reply(
            Answer::yes(charter),
            |plan| format!("{}\n{preview}", plan_text(plan)),
            never,
        );
    }
    let options = session.as_approver(&context, args.draft.write.into())?;
    if !args.remove && !args.yes {
        context.confirm(&preview, "Trust these paths?")?;
    }
    let mut writer = Writer::open(session, &context, &options)?;
    let upgrade = ProposeUpgrade {
        text: String::new(),
        approve: !args.draft.no_approve,
        // The preview has warned of the upgrade.
        confirmed: true,
    };
    if let Some(mut open) = upgrade_to(&mut writer, &upgrade, Version::SIX)? {
        open.notes = vec![Note::ToDo(
            "No path is trusted yet. Repeat this command once the upgrade is decided.".to_owned(),
        )];
        return reply(open, proposed_text, never);
    }
    // The fetch or an upgrade may have brought another charter.
    let plan = plan_trust(writer.session(), &request)?;
    let proposal = ProposeCharter {
        next: plan.edit.into(),
        title: plan.title,
        text: args.draft.description,
        approve: !args.draft.no_approve,
    };
    reply(
        propose_charter(&mut writer, &proposal)?,
        proposed_text,
        never,
    )
}
