//! `git quorum show`: all that the review of a proposal needs, or an entry.

use git_quorum_core::charter::MemberName;
use git_quorum_repository::hint::Hint;
use git_quorum_team::changes::planning::proposal_step::waits_for_others;
use git_quorum_team::changes::reading::change_view::{
    ChangeView, Extent, PatchView, Reader, change_view,
};
use git_quorum_team::changes::reading::since::{Since, since};
use git_quorum_team::changes::reading::unchanged_levels::is_unchanged;
use git_quorum_team::changes::reviewing::need_of_review::why_no_review;
use git_quorum_team::{Code, Session};
use schemars::JsonSchema;
use serde::Serialize;

use super::next_task::NextInLoop;
use crate::cli::notes::add_new;
use crate::cli::pager::Pager;
use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::texts::patch;
use crate::cli::texts::shown::shown_text;
use crate::cli::{CommandResult, Failure, shell};

/// Show all that you need to review a proposal, or show an entry.
///
/// The output has the description and the commit messages, earlier rejections of the same content
/// with their replies, the reviews and comments, warnings, the checks, the lines that enter only the
/// history, and the patch. A bar stands before what others wrote. On a terminal, it goes through
/// Git's pager, nothing is cut, and the lines of the patch have the numbers that remarks use.
///
/// If you have approved or rejected an earlier version, the patch has only what is new. If you wrote,
/// approved or rejected this version, it is left out. Your approval names the earlier rejections that
/// you were shown here.
#[derive(Debug, clap::Args)]
pub(crate) struct ShowArgs {
    /// The id of a proposal, of its commit, or of an entry; the first digits are enough. Several are
    /// shown one after another.
    #[arg(value_name = "ID", required = true)]
    ids: Vec<String>,
    /// Show only what is new in the patch since this earlier proposal.
    #[arg(long, value_name = "ID")]
    since: Option<String>,
    /// Leave nothing out: print the whole patch, all texts uncut, the votes and the entry.
    #[arg(long)]
    full: bool,
    /// The member that reads [default: quorum.member of this clone, or its approver on a terminal].
    #[arg(
        long,
        visible_alias = "as",
        value_name = "NAME",
        env = "GIT_QUORUM_MEMBER"
    )]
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

/// A change, and the further ones that were named.
#[derive(Debug, Serialize, JsonSchema)]
struct Changes {
    #[serde(flatten)]
    first: ChangeView,
    /// The same for each further id. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    others: Vec<ChangeView>,
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum show 1f3a", "Read a change before you judge it."),
    (
        "git quorum show 1f3a --since 77b2",
        "What is new in 1f3a, for a reviewer of 77b2.",
    ),
];

pub(crate) const DATA: Data = Data::either::<Changes, Revision>();

pub(crate) fn run(args: ShowArgs) -> CommandResult {
    let mut session = shell::open_session_to_read()?;
    for id in &args.ids {
        shell::fetch_if_unknown(&mut session, id)?;
    }
    let member = shell::reader(&session, args.member.as_deref())?;
    let reader = Reader {
        member: member.as_ref(),
        extent: if !args.full && shell::is_read_on_terminal() {
            Extent::Uncut
        } else {
            Extent::full_if(args.full)
        },
        since: None,
    };
    let reply = match (args.ids.as_slice(), &args.since) {
        ([id], Some(old)) => show_revision(&session, id, old, reader)?,
        ([first, others @ ..], None) => show_changes(&session, first, others, reader)?,
        _ => {
            let message = "--since compares one change with one earlier proposal.";
            return Err(Failure::of_code(Code::Usage, message).hint("name one change"));
        }
    };
    Ok(reply.with_pager(Pager::of(&session.repo)?))
}

fn show_changes(
    session: &Session,
    first: &str,
    others: &[String],
    reader: Reader<'_>,
) -> CommandResult {
    let mut answer = change_view(session, first, reader)?.map(|first| Changes {
        first,
        others: Vec::new(),
    });
    for typed in others {
        let other = change_view(session, typed, reader)?;
        add_new(&mut answer.notes, other.notes);
        answer.view.others.push(other.view);
    }
    let views = Vec::from_iter(std::iter::once(&answer.view.first).chain(&answer.view.others));
    let mut text = Text::default();
    let mut warnings = Vec::new();
    for view in &views {
        let patch = view.material.as_ref().and_then(|it| it.patch.as_ref());
        warnings.extend(patch.map_or(Vec::new(), |it| patch::warnings(&it.stat)));
        if !text.is_empty() {
            text.push_str("\n\n");
        }
        text.append(text_of(session, view, patch, reader));
    }
    let approval = reader
        .member
        .and_then(|it| approval_of_all(session, &views, it));
    let first = &answer.view.first;
    let is_cut = first
        .material
        .iter()
        .flat_map(|it| &it.patch)
        .any(|it| it.is_cut);
    let in_loop = match (reader.member, &first.shown.about) {
        (Some(member), Some(about))
            if !is_cut && waits_for_others(session, &about.proposal, member) =>
        {
            NextInLoop::of(session, member)
        }
        _ => NextInLoop::default(),
    };
    let shown = reply(answer, |_| text, never)?.with_notes(warnings);
    Ok(in_loop.end(shown.with_next(approval)))
}

/// Returns the step that approves several changes again. `None` if one of them has anything new.
fn approval_of_all(session: &Session, views: &[&ChangeView], member: &MemberName) -> Option<Hint> {
    if views.len() < 2 {
        return None;
    }
    let mut ids = Vec::new();
    for view in views {
        let change = &view.shown.about.as_ref()?.proposal;
        if !is_unchanged(session, change, member) {
            return None;
        }
        ids.push(change.change_id.short());
    }
    let command = format!("git quorum approve {}", ids.join(" "));
    Some(Hint::after("if they are still right", command))
}

fn text_of(
    session: &Session,
    view: &ChangeView,
    patch: Option<&PatchView>,
    reader: Reader<'_>,
) -> Text {
    let about = view.shown.about.as_ref();
    let first = about.and_then(|it| why_no_review(session, &it.proposal, reader.member));
    let warning = first.map(|sentence| Text::of(Role::Pending, sentence));
    Text::lines(
        warning
            .into_iter()
            .chain([shown_text(view, patch, reader.extent)]),
    )
}

fn show_revision(session: &Session, typed: &str, old: &str, reader: Reader<'_>) -> CommandResult {
    let mut answer = since(session, typed, old, reader.extent.patch_bytes())?;
    let since = Some(answer.view.since);
    let shown = change_view(session, typed, Reader { since, ..reader })?;
    let patch = PatchView::from(&answer.view);
    let text = text_of(session, &shown.view, Some(&patch), reader);
    answer.notes = shown.notes;
    let change = shown.view;
    let revision = answer.map(|since| Revision { since, change });
    Ok(reply(revision, |_| text, never)?.with_notes(patch::warnings(&patch.stat)))
}
