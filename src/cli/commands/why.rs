//! `git quorum why`: who decided a line, a commit or a proposal.

use std::mem::ManuallyDrop;

use schemars::JsonSchema;
use serde::Serialize;

use crate::audit::walk::CommitResult;
use crate::cli::reply::reply;
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell, texts};
use crate::client::evidence::merges::origins::ForgeOrigin;
use crate::client::evidence::records::record::ChangeRecord;
use crate::client::evidence::why::{
    LineRange, Origin, OriginState, Why, WhyView, WhyWithMerges, why_with_merges,
};
use crate::client::questions::design_list::DesignDecisionView;
use crate::client::session::published::fetch_published;
use crate::client::{Bounded, Session};
use crate::id::EntryId;
use crate::quote;

/// How many decisions the text explains in full.
const IN_FULL: usize = 1;

/// Show who decided a line, a commit or a proposal, and why.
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
    /// The ledger id, if this clone has not pinned it. A plain clone fetches that ledger.
    #[arg(long, value_name = "ID")]
    genesis: Option<String>,
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum why src/main.rs:12",
        "Who approved and decided what line 12 says.",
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
    found: WhyWithMerges,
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
    let continues = session.succession()?.is_some();
    let answer = why_with_merges(&session, &request)?.map(|found| {
        let first = found.why.decisions.shown.first();
        let design = first.and_then(|it| session.design_before(it.proposal));
        WhyWithDesign { found, design }
    });
    reply(
        answer.notes(fetched.notes),
        |it| text(&session, it),
        |it| refusal(&it.found.why, continues),
    )
}

fn text(session: &Session, WhyWithDesign { found, design }: &WhyWithDesign) -> Text {
    let named = with_change_ids(session, &found.why);
    let mut lines = vec![why_text(&named, found)];
    if let (Some(design), Some(first)) = (design, named.decisions.shown.first()) {
        let head = format!("design decisions made before {}:", first.proposal.short());
        lines.push(Text::from(head));
        lines.extend(texts::design::list(design));
    }
    Text::lines(lines)
}

/// Names each decision by its change id, as people know it.
fn with_change_ids(session: &Session, found: &WhyView) -> WhyView {
    let mut named = found.clone();
    for origin in &mut named.origins.shown {
        origin.decision = origin.decision.map(|id| session.change_id(id));
    }
    for dossier in &mut named.decisions.shown {
        dossier.proposal = session.change_id(dossier.proposal);
    }
    named
}

/// Why the result is negative. `continues` says that the ledger has a predecessor.
fn refusal(found: &WhyView, continues: bool) -> String {
    let Some(name) = &found.name else {
        return "The proposal is not decided.".to_owned();
    };
    let origins = &found.origins;
    let states: Vec<_> = origins.shown.iter().map(|origin| origin.state).collect();
    let part = if origins.shown.len() > 1 {
        "A part of it"
    } else {
        "It"
    };
    if states.contains(&OriginState::Unexplained) || states.contains(&OriginState::NotDecided) {
        format!("{part} came into {name} without a decision.")
    } else if states.contains(&OriginState::NotInRef) {
        format!("{part} is not in {name}: it is not committed, or not decided yet.")
    } else if continues {
        format!("{part} is older than this ledger. Ask the earlier one, as the note says.")
    } else {
        format!("{part} is older than the first decision about {name}, so nobody decided it.")
    }
}

fn why_text(found: &WhyView, merges: &WhyWithMerges) -> Text {
    let WhyWithMerges {
        forge,
        records,
        known_defects,
        ..
    } = merges;
    let mut lines = Vec::new();
    for origin in &found.origins.shown {
        lines.extend(origin_lines(found.path.as_deref(), origin));
        let details = forge.iter().filter(|it| Some(it.commit) == origin.commit);
        lines.extend(details.flat_map(|it| forge_lines(it, records)));
    }
    if found.origins.shown.is_empty() {
        lines.extend(forge.iter().flat_map(|it| forge_lines(it, records)));
    }
    lines.extend(Text::left_out(found.origins.more, "more commits"));
    for defect in known_defects {
        let words = texts::records::defect(defect, "\n    ");
        lines.push(Text::of(Role::Bad, "KNOWN DEFECT ").with(Role::Plain, words));
    }
    let decisions = &found.decisions.shown;
    lines.extend(
        decisions
            .iter()
            .take(IN_FULL)
            .map(texts::decision_record::lines),
    );
    lines.extend(decisions.iter().skip(IN_FULL).map(|dossier| {
        let rest = format!("  {:#}  {}", dossier.subject, dossier.title);
        Text::of(Role::Id, dossier.proposal.short()).with(Role::Plain, rest)
    }));
    lines.extend(Text::left_out(found.decisions.more, "more decisions"));
    Text::lines(lines)
}

/// The lines or the commit, and how they came in.
fn origin_lines(path: Option<&str>, origin: &Origin) -> Vec<Text> {
    let mut lines = Vec::new();
    if let Some(path) = path {
        let numbers: Vec<_> = origin.lines.iter().map(range).collect();
        let colon = if numbers.is_empty() { "" } else { ":" };
        let mut head = Text::of(
            Role::Id,
            format!("{}{colon}{}", quote::path(path), numbers.join(" ")),
        );
        if let Some(text) = &origin.text {
            head.push_str(&format!("  | {}", quote::line(text.trim())));
        }
        lines.push(head);
    }
    let came = origin_text(origin.state, origin.decision);
    let Some(commit) = origin.commit else {
        lines.push(Text::of(Role::Bad, format!("    {came}")));
        return lines;
    };
    let moved = match &origin.moved_from {
        Some(path) => format!(", there in {}", quote::path(path)),
        None => String::new(),
    };
    let picked = match origin.cherry_pick {
        Some(pick) => format!("; cherry-picked as {}", pick.short()),
        None => String::new(),
    };
    let role = match origin.state {
        OriginState::Decided => Role::Plain,
        _ => Role::Bad,
    };
    let written = format!(
        "    commit {} by {}: {}{moved}{picked}; ",
        commit.short(),
        quote::line(&origin.author),
        quote::line(&origin.title)
    );
    lines.push(Text::from(written).with(role, came));
    lines
}

/// The merge or the gap that brought a commit.
fn forge_lines(origin: &ForgeOrigin, records: &[ChangeRecord]) -> Vec<Text> {
    let mut lines = Vec::new();
    if let Some(record) = records.iter().find(|it| it.commit == origin.carrier()) {
        let mut text = Text::from(if origin.gap.is_some() {
            "    came in as "
        } else {
            "    merged as "
        });
        text.append(texts::records::lines(record, "        "));
        lines.push(text);
    }
    if origin.result == CommitResult::Intermediate {
        let text = "    this commit is intermediate: reviewers saw only the request's whole change";
        lines.push(Text::of(Role::Pending, text));
    }
    lines
}

fn range(lines: &LineRange) -> String {
    if lines.first == lines.last {
        lines.first.to_string()
    } else {
        format!("{}-{}", lines.first, lines.last)
    }
}

fn origin_text(state: OriginState, decision: Option<EntryId>) -> String {
    let id = decision.map_or("none yet".to_owned(), |id| id.short());
    match state {
        OriginState::Decided => format!("let in by decision {id}"),
        OriginState::OlderThanDecisions => format!("older than the first decision ({id})"),
        OriginState::Unexplained => format!("came in WITHOUT A DECISION, before decision {id}"),
        OriginState::NotDecided => "in the ref WITHOUT A DECISION".to_owned(),
        OriginState::NotInRef => "not in the protected ref".to_owned(),
    }
}
