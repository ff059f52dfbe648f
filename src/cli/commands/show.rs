//! `git quorum show`: all that the review of a proposal needs, or an entry.

use git_quorum_team::client::changes::reviewing::change_view::{
    ChangeView, Extent, PatchView, Reader, change_view,
};
use git_quorum_team::client::changes::reviewing::since::{Since, since_up_to};
use git_quorum_team::client::{Session, parse_name};
use schemars::JsonSchema;
use serde::Serialize;

use super::next_task::{NextInLoop, waits_for_others};
use crate::cli::pager::Pager;
use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::texts::patch;
use crate::cli::texts::shown::shown_text;
use crate::cli::{CommandResult, shell};

/// Show all that you need to review a proposal, or show an entry.
///
/// The output has the description and the commit messages, earlier rejections of the same content
/// with their replies, the reviews and comments, warnings, the checks, the lines that enter only the
/// history, and the patch. A bar stands before what others wrote. On a terminal, it goes through
/// Git's pager, and nothing is cut.
///
/// If you have approved or rejected an earlier version, the patch has only what is new. If you wrote,
/// approved or rejected this version, it is left out. Your approval names the earlier rejections that
/// you were shown here.
#[derive(Debug, clap::Args)]
pub struct ShowArgs {
    /// The id of a proposal, of its commit, or of an entry; the first digits are enough.
    id: String,
    /// Show only what is new in the patch since this earlier proposal.
    #[arg(long, value_name = "ID")]
    since: Option<String>,
    /// Leave nothing out: print the whole patch, all texts uncut, the votes and the entry.
    #[arg(long)]
    full: bool,
    /// The member that reads [default: quorum.member of this clone].
    #[arg(long, alias = "as", value_name = "NAME", env = "GIT_QUORUM_MEMBER")]
    member: Option<String>,
}

/// What changed between two versions of a proposal, and the newer one.
#[derive(Debug, Serialize, JsonSchema)]
struct Revision {
    #[serde(flatten)]
    since: Since,
    /// The newer proposal as it is shown without --since, but without a patch.
    change: ChangeView,
}

pub const EXAMPLES: Examples = &[
    ("git quorum show 1f3a", "Read a change before you judge it."),
    (
        "git quorum show 1f3a --since 77b2",
        "What is new in 1f3a, for a reviewer of 77b2.",
    ),
];

pub const DATA: Data = Data::either::<ChangeView, Revision>();

pub fn run(args: ShowArgs) -> CommandResult {
    let mut session = shell::open_session_to_read()?;
    shell::fetch_if_unknown(&mut session, &args.id)?;
    let member = match args.member.as_deref() {
        None | Some("") => session.member()?,
        Some(name) => Some(parse_name(name)?),
    };
    let reader = Reader {
        member: member.as_ref(),
        extent: if !args.full && shell::is_read_on_terminal() {
            Extent::Uncut
        } else {
            Extent::full_if(args.full)
        },
        since: None,
    };
    let reply = match &args.since {
        Some(old) => show_revision(&session, &args.id, old, reader)?,
        None => show_change(&session, &args.id, reader)?,
    };
    Ok(reply.with_pager(Pager::of(&session.repo)?))
}

fn show_change(session: &Session, typed: &str, reader: Reader<'_>) -> CommandResult {
    let answer = change_view(session, typed, reader)?;
    let in_loop = match reader.member {
        Some(member) if waits_for_others(answer.next.as_ref()) => NextInLoop::of(session, member),
        _ => NextInLoop::default(),
    };
    let patch = answer
        .view
        .material
        .as_ref()
        .and_then(|it| it.patch.as_ref());
    let warnings = patch.map_or(Vec::new(), |it| patch::warnings(&it.stat));
    let text = shown_text(&answer.view, patch, reader.extent);
    Ok(in_loop.end(reply(answer, |_| text, never)?.with_notes(warnings)))
}

fn show_revision(session: &Session, typed: &str, old: &str, reader: Reader<'_>) -> CommandResult {
    let mut answer = since_up_to(session, typed, old, reader.extent.patch_bytes())?;
    let since = Some(answer.view.since);
    let shown = change_view(session, typed, Reader { since, ..reader })?;
    let patch = patch_of(&answer.view);
    let text = shown_text(&shown.view, Some(&patch), reader.extent);
    answer.notes = shown.notes;
    let change = shown.view;
    let revision = answer.map(|since| Revision { since, change });
    Ok(reply(revision, |_| text, never)?.with_notes(patch::warnings(&patch.stat)))
}

fn patch_of(since: &Since) -> PatchView {
    let difference = since.difference.as_ref();
    PatchView {
        since: Some(since.since),
        merged_with: since.merged_with,
        text: difference.map(|it| it.text.clone()).unwrap_or_default(),
        // Files differ without a patch if one of the two deletes the ref.
        is_cut: difference.map_or(!since.files.shown.is_empty(), |it| it.is_cut),
        stat: difference.map(|it| it.stat.clone()).unwrap_or_default(),
    }
}
