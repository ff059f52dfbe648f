//! `git quorum why`: who decided a line, a commit or a proposal.

mod text;

use std::mem::ManuallyDrop;

use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::reply::reply;
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell, texts};
use crate::client::evidence::freshness::Freshness;
use crate::client::evidence::why::{OriginState, Why, WhyWithRecords, why_with_records};
use crate::client::questions::design_list::DesignDecisionView;
use crate::client::session::published::fetch_published;
use crate::client::{Bounded, NextStep, SHOWN, Session};
use text::Explanation;

/// Show who approved a line, a file, a commit or a change.
///
/// Finds the commit that wrote the line (`git blame -M -C`), and the decision that let this commit
/// into the protected ref, also from within a branch or a merge. A proposed commit that landed as a
/// cherry-pick leads to the decision about that.
///
/// For a branch in pull-request mode, it names the pull request, or says that the commit is a gap.
/// It also shows each known defect at its line: a blocking finding that came in without a fix.
///
/// Line numbers are those of the file that is checked out here. Without such a file they are those
/// of the protected ref. Times are claims of whoever signed, and so are the authors of commits.
///
/// Exit status 6: no decision let a part of it in. It is older than the first decision, not in the
/// protected ref, or came there without a decision.
#[derive(Debug, clap::Args)]
pub struct WhyArgs {
    /// A file, lines of it, a commit, or the id of a proposal.
    #[arg(value_name = "PATH[:LINE[,LINE]]|COMMIT|ID")]
    asked: String,
    /// The protected ref [default: the protected branch that you work on, or the first one in the
    /// charter that exists].
    #[arg(long = "ref", value_name = "REF")]
    name: Option<String>,
    /// The ledger id. The command fetches that ledger first, so it works in a plain clone.
    #[arg(long, value_name = "ID")]
    genesis: Option<String>,
    /// Cut no list, and add every review and vote.
    #[arg(long)]
    all: bool,
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum why src/main.rs:12",
        "Who approved line 12, and who rejected it.",
    ),
    (
        "git quorum why src/main.rs --ref release/1.0",
        "All decisions behind a file on another protected branch.",
    ),
    (
        "git quorum why HEAD~3",
        "The decision that let a commit in.",
    ),
];

/// The result, and the design decisions behind it.
#[derive(Debug, Serialize, JsonSchema)]
struct WhyWithDesign {
    #[serde(flatten)]
    found: WhyWithRecords,
    /// The design decisions that were made before the first listed change, and that a quorum has
    /// decided. Those that it cites come last. Absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    design: Option<Bounded<DesignDecisionView>>,
}

pub const DATA: Data = Data::of::<WhyWithDesign>();

pub fn run(args: WhyArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let fetched = fetch_published(&repo, args.genesis.as_deref())?;
    let session = match args.genesis.as_deref() {
        None => shell::open_session_to_read()?,
        genesis => ManuallyDrop::new(Session::open_named(repo, &shell::context(), genesis)?),
    };
    let request = Why {
        asked: args.asked,
        folder: shell::directory_in_tree(&session.repo),
        name: args.name,
    };
    let mut answer = why_with_records(&session, &request)?;
    if fetched.has_fetched {
        answer.view.freshness = Freshness::default();
    }
    if may_be_new(&answer.view) && !matches!(answer.next, Some(NextStep::WhyOnRef { .. })) {
        answer.next = Some(NextStep::Sync);
    }
    let continues = session.succession()?.is_some();
    let is_only_old = !continues && is_only_old(&answer.view);
    if is_only_old {
        answer.next = Some(NextStep::Verify);
    }
    let found = &answer.view;
    let refusal = refusal(found, continues);
    let mut lines = vec![
        Explanation {
            session: &session,
            found,
            all: args.all,
        }
        .text(),
    ];
    if is_only_old {
        lines.push(Text::from(
            "It is normal that code from before the ledger has no approval.",
        ));
    }
    let first = found.why.decisions.shown.first().map(|it| it.proposal);
    let design = first.and_then(|id| session.design_before(id));
    if let (Some(design), Some(first)) = (&design, first) {
        let id = session.change_id(first).short();
        lines.push(Text::from(format!("design decisions made before {id}:")));
        lines.extend(texts::design::list(design));
    }
    let limit = if args.all { usize::MAX } else { SHOWN };
    let shortened = answer.map(|found| WhyWithDesign {
        found: found.first(limit),
        design,
    });
    reply(
        shortened.notes(fetched.notes),
        |_| Text::lines(lines),
        |_| refusal,
    )
    .map_err(|failure| {
        if is_only_old {
            failure.shown_as_result()
        } else {
            failure
        }
    })
}

/// Returns whether old commits are the only reason for a negative result.
fn is_only_old(found: &WhyWithRecords) -> bool {
    let mut states = Vec::from_iter(found.why.origins.shown.iter().map(|it| it.state));
    states.retain(|it| *it != OriginState::Decided);
    states.dedup();
    states == [OriginState::OlderThanDecisions]
}

/// Returns whether a sync could turn a negative result into a positive one.
fn may_be_new(found: &WhyWithRecords) -> bool {
    let is_outside = found
        .why
        .origins
        .shown
        .iter()
        .any(|it| it.state == OriginState::NotInRef);
    (is_outside && found.freshness.may_be_old)
        || found.records.iter().any(|it| found.freshness.may_lack(it))
}

/// Why the result is negative. `continues` says that the ledger has a predecessor.
fn refusal(found: &WhyWithRecords, continues: bool) -> String {
    let Some(name) = &found.why.name else {
        return "The proposal is not decided.".to_owned();
    };
    let origins = &found.why.origins.shown;
    let covered = origins.iter().filter(|it| {
        found
            .record_of(it)
            .is_none_or(|record| !found.freshness.may_lack(record))
    });
    let states = Vec::from_iter(covered.map(|it| it.state));
    let part = if origins.chunk_by(|a, b| a.state == b.state).count() == 1 {
        "It"
    } else {
        "A part of it"
    };
    if states.contains(&OriginState::Unexplained) || states.contains(&OriginState::NotDecided) {
        format!("{part} came into {name} without a decision.")
    } else if may_be_new(found) {
        format!("{part} is not decided for {name}, or this copy of the ledger is too old to know.")
    } else if states.contains(&OriginState::NotInRef) {
        format!("{part} is not in {name}: it is not committed, or not decided yet.")
    } else if continues {
        format!("{part} is older than this ledger. Ask the earlier one, as the note says.")
    } else {
        format!("{part} is older than the first decision about {name}, so no approval covers it.")
    }
}
