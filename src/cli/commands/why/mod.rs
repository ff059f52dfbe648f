//! `git quorum why`: who decided a line, a commit or a proposal.

mod text;

use std::mem::ManuallyDrop;

use git_quorum_audit::account::CommitStatus;
use git_quorum_repository::hint::{Hint, Rank};
use git_quorum_team::Note;
use git_quorum_team::evidence::explanation::model::{Explanation, Source, Why};
use git_quorum_team::evidence::freshness::Freshness;
use git_quorum_team::evidence::json::why::{WhyView, why};
use git_quorum_team::hints;
use git_quorum_team::session::refresh::fetch_published;
use git_quorum_team::{Code, Error, SHOWN, Session};

use crate::cli::reply::{reply, with_hint};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell, texts};
use text::Story;

/// Show who approved a line, a file, a commit, a tag or a change.
///
/// Finds the commit that last changed the line (`git blame`), and how this commit came into the
/// protected ref, also from within a branch or a merge. A moved line also gets its earlier origin.
/// For a file, the commits that last changed and renamed it count too. A proposed commit that landed
/// as a cherry-pick leads to the decision about that. For a directory, a binary file or a deleted
/// path, it explains the last change.
///
/// For a branch in pull-request mode, it names the pull request, or says that the commit is a gap.
/// It also shows each known defect at its line: a blocking finding that came in without a fix.
///
/// Line numbers are those of the file that is checked out here. If it is missing or too short, they
/// are those of the protected ref. Times are claims of whoever signed, and so are the authors of
/// commits.
///
/// Exit status 6 means that some part has no decision behind it. That part is older than the first
/// decision, not in the protected ref, or came there without a decision. It also means that the
/// commits of a decision differ from what was approved, or that this clone cannot compare them.
#[derive(Debug, clap::Args)]
pub(crate) struct WhyArgs {
    /// A file, lines of it as an editor or a compiler prints them, a commit, a protected tag, or the
    /// id of a proposal.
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

pub(crate) const EXAMPLES: Examples = &[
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

pub(crate) const DATA: Data = Data::of::<WhyView>();

pub(crate) fn run(args: WhyArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let mut fetched = fetch_published(&repo, &shell::context(), args.genesis.as_deref())?;
    if let Some(why) = fetched.failure() {
        let note = format!("The fetch has failed, so this result may be out of date: {why}");
        fetched.notes.push(Note::ToDo(note));
    }
    let session = match args.genesis.as_deref() {
        None => shell::open_session_to_read()?,
        genesis => ManuallyDrop::new(Session::open_named(repo, &shell::context(), genesis)?),
    };
    let request = Why {
        asked: args.asked,
        directory: shell::directory_in_tree(&session.repo),
        name: args.name,
        limit: if args.all { usize::MAX } else { SHOWN },
    };
    let mut answer = match why(&session, &request) {
        Err(error) if error.code == Code::NotFound && !fetched.has_fetched => {
            return Err(or_not_synced(&session, error)?.into());
        }
        answer => answer?,
    };
    if fetched.has_fetched {
        answer.view.explanation.freshness = Freshness::default();
    }
    let found = &answer.view.explanation;
    let is_only_old = is_only_old(found);
    let is_outside = found.sources.iter().any(|it| it.row.is_none());
    // The answer's own hint then names the other branch.
    let may_be_on_other_branch = is_outside && session.protects_several_branches()?;
    let hint = if is_only_old {
        Some(hints::verify())
    } else if may_be_new(found) && !may_be_on_other_branch {
        Some(hints::sync())
    } else {
        None
    };
    let refusal = refusal(found);
    let mut lines = vec![
        Story {
            session: &session,
            found,
            all: args.all,
        }
        .text(),
    ];
    if may_be_new(found) {
        lines.extend(found.freshness.age().map(Text::from));
    }
    if is_only_old {
        lines.push(Text::from(
            "It is normal that code from before the ledger has no approval.",
        ));
    }
    if let (Some(design), Some(first)) = (&found.design, found.decisions.first()) {
        let id = session.change_id(first.proposal).short();
        lines.push(Text::from(format!("design decisions made before {id}:")));
        lines.extend(texts::design::list(design));
    }
    let result = reply(
        answer.notes(fetched.notes),
        |_| Text::lines(lines),
        |_| refusal,
    )
    .map_err(|failure| {
        if is_only_old {
            failure.shown_as_result()
        } else {
            failure
        }
    });
    with_hint(result, hint)
}

/// Adds that what was not found may be newer than this copy, unless the error has better advice.
fn or_not_synced(session: &Session, mut error: Error) -> Result<Error, Error> {
    let age = Freshness::of_gaps(session, None, &[])?.age();
    if let Some(age) = age
        && error.offered_hint().is_none_or(|it| it.rank < Rank::Action)
    {
        error.message = format!("{} {age}", error.message);
        let words = "check the spelling; if it is newer than that";
        return Ok(error.hint(Hint::after(words, "git quorum sync")));
    }
    Ok(error)
}

/// Returns whether old commits are the only reason for a negative result.
fn is_only_old(found: &Explanation) -> bool {
    let mut statuses = Vec::from_iter(found.sources.iter().map(Source::status));
    statuses.retain(|it| *it != Some(CommitStatus::Approved));
    statuses.dedup();
    statuses == [Some(CommitStatus::BeforeLedger)] && found.local_tag.is_none()
}

/// Returns whether a sync could turn a negative result into a positive one.
fn may_be_new(found: &Explanation) -> bool {
    let is_outside = found.sources.iter().any(|it| it.row.is_none());
    let is_undecided = found.decisions.iter().any(|it| it.decision.is_none());
    ((is_outside || is_undecided) && found.freshness.may_be_old)
        || found.records.iter().any(|it| found.freshness.may_lack(it))
}

/// Why the result is negative.
fn refusal(found: &Explanation) -> String {
    let of_sources = found.sources.iter().filter_map(Source::doubt);
    let of_records = found.records.iter().filter_map(|it| it.doubt);
    if let Some(doubt) = of_sources.chain(of_records).next() {
        return format!("A decision behind it {}.", doubt.words());
    }
    let Some(name) = &found.name else {
        if may_be_new(found) {
            return "The proposal is not decided, or this copy of the ledger is too old to know."
                .to_owned();
        }
        return "The proposal is not decided.".to_owned();
    };
    let origins = &found.sources;
    let covered = origins.iter().filter(|it| {
        found
            .record_of(it)
            .is_none_or(|record| !found.freshness.may_lack(record))
    });
    let states = Vec::from_iter(covered.map(Source::status));
    let part = if origins.chunk_by(|a, b| a.status() == b.status()).count() == 1 {
        "It"
    } else {
        "A part of it"
    };
    if states.contains(&Some(CommitStatus::Bypass))
        || states.contains(&Some(CommitStatus::Unprotected))
    {
        format!("{part} came into {name} without a decision.")
    } else if let Some(commit) = found.local_tag {
        format!(
            "Your local tag names commit {}, and the remote's tag names another one.",
            commit.short()
        )
    } else if may_be_new(found) {
        format!("{part} is not decided for {name}, or this copy of the ledger is too old to know.")
    } else if states.contains(&None) {
        format!("{part} is not in {name}: it is not committed, or not decided yet.")
    } else if states.contains(&Some(CommitStatus::Unknown)) {
        format!("{part} is of unknown origin, because commits or entries are missing here.")
    } else {
        format!("{part} is older than the first decision about {name}, so no approval covers it.")
    }
}
