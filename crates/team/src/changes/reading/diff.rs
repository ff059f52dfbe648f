//! What a proposal changes, without its author's words about it.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::objects::patch::{
    FileStat, HistoryLimits, Patch, Pathspecs, Span, TextOptions,
};
use git_quorum_repository::wording::with_and;
use schemars::JsonSchema;
use serde::Serialize;

use super::background::Background;
use super::changed_below::{changed_below, paths_below};
use super::doubted_base::{DoubtedBase, approved_start};
use super::history::{history_only, named_files};
use super::shown_commits::record_shown;
use super::unchecked::Unchecked;
use crate::answer::Answer;
use crate::change_step::ChangeStep;
use crate::changes::discussion::charter_difference::charter_difference;
use crate::changes::discussion::spot_checks::due_spot_checks;
use crate::changes::planning::proposal_step::next_step;
use crate::changes::standing::proposal::ProposalView;
use crate::error::{Error, Result};
use crate::list::{Bounded, SHOWN};
use crate::session::Session;
use crate::{Code, Note, hints};

/// What a proposal changes.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ProposalDiff {
    /// The proposal.
    pub id: EntryId,
    /// The id of its first version.
    pub change_id: EntryId,
    /// The value of the ref before. `None` for a new ref, and for a charter.
    pub from: Option<Oid>,
    /// The value afterwards. `None` for a deletion, and for a charter.
    pub to: Option<Oid>,
    /// Whether it rewrites the history of the ref.
    pub rewrite: bool,
    /// The paths that it changes.
    pub files: Bounded<String>,
    /// The patch, or the changes of a charter in words.
    pub text: String,
    /// Whether a part of the patch was left out.
    pub is_cut: bool,
    /// Every file that the paths select, and how much of it the text has.
    pub stat: Vec<FileStat>,
    /// The earlier proposal at which the patch starts. Absent for the patch of the whole change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<EntryId>,
    /// The later value of the ref that the earlier proposal was merged with first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merged_with: Option<Oid>,
    /// What the patch does not show.
    #[serde(flatten)]
    pub background: Background,
}

/// Shows what the latest version of a proposal changes at `pathspecs`, or everywhere if there are none.
/// Also returns the patch, which a charter lacks.
pub fn diff(
    session: &Session,
    typed: &str,
    since: Option<&str>,
    pathspecs: Pathspecs<'_>,
    options: TextOptions,
) -> Result<(Answer<ProposalDiff>, Option<Patch>)> {
    let (tally, id) = (&session.loaded.tally, session.change(typed)?);
    let proposal = session.view(id)?;
    let mut view = ProposalDiff {
        id,
        change_id: proposal.change_id,
        from: proposal.from,
        to: proposal.to,
        rewrite: tally.ref_change(id).is_some_and(|change| change.rewrite),
        files: Bounded::default(),
        text: charter_difference(tally, id).join("\n"),
        is_cut: false,
        stat: Vec::new(),
        since: since.map(|old| session.proposal(old)).transpose()?,
        merged_with: None,
        background: Background::of(session, &proposal)?,
    };
    let mut patch = None;
    if tally.charter_change(id).is_none() || since.is_some() {
        let built = patch.insert(patch_of(session, &proposal, view.since, pathspecs)?);
        let shown = built.text(options)?;
        (view.text, view.is_cut, view.stat) = (shown.text, shown.is_cut, shown.stat);
        view.files = Bounded::first(built.paths(), SHOWN);
        view.merged_with = built.merged_with;
    }
    if let Some(member) = session.member()? {
        record_shown(session, &member, id)?;
    }
    let next = if view.is_cut || !pathspecs.patterns.is_empty() {
        Some(view.read_whole())
    } else {
        step_after_look(session, id)?
    };
    let note = if patch.is_some() {
        note_on_history(session, &proposal, &view.background)
    } else {
        None
    };
    let answer = session.daily_answer(view, next).notes(note);
    Ok((
        answer.notes(note_on_lower(session, id, "The patch leaves out")),
        patch,
    ))
}

/// Names the undecided changes below a proposal, after these first words. `None` if there are none.
pub(crate) fn note_on_lower(session: &Session, id: EntryId, first_words: &str) -> Option<Note> {
    let tally = &session.loaded.tally;
    let below = tally
        .undecided_below(id)
        .filter_map(|it| tally.proposal(it));
    let names = Vec::from_iter(below.map(|it| format!("{} by {}", it.id.short(), it.author)));
    if names.is_empty() {
        return None;
    }
    Some(Note::ToDo(format!(
        "{first_words} what it is built on, and what is not decided yet: {}.",
        with_and(names)
    )))
}

/// Points a reader of the patch to the lines that no patch has.
fn note_on_history(
    session: &Session,
    proposal: &ProposalView,
    background: &Background,
) -> Option<Note> {
    if !proposal.is_under_way() {
        return None;
    }
    let change = Span {
        from: approved_start(background.doubted, proposal),
        to: proposal.to,
    };
    let mut unchecked = Unchecked::default();
    let history = unchecked.or_empty(
        "whether its commits add lines that the patch lacks",
        history_only(session, change, None, HistoryLimits::SHORT),
    );
    if let Some(why) = unchecked.sentences().first() {
        return Some(Note::ToDo(why.clone()));
    }
    Some(Note::ToDo(format!(
        "Its commits also add lines that the patch lacks, and that would stay in the history: {}\n\
         To read them: git quorum show {} --full",
        named_files(&history)?,
        proposal.change_id.short()
    )))
}

/// The patch of a proposal, or its difference from the earlier proposal `since`.
pub(crate) fn patch_of(
    session: &Session,
    proposal: &ProposalView,
    since: Option<EntryId>,
    pathspecs: Pathspecs<'_>,
) -> Result<Patch> {
    let new = checked_span(session, proposal)?;
    let Some(since) = since else {
        let start = match new.from {
            Some(start) => Some(start),
            None => Background::of(session, proposal)?.patch_start(proposal),
        };
        return Ok(session.repo.patch(start, new.to, pathspecs)?);
    };
    let old = checked_span(session, &session.view(since)?)?;
    let (_, charter) = session.charter()?;
    let below = paths_below(
        session,
        &changed_below(&session.loaded.tally, since, proposal.id),
    );
    let merges_lines = |path: &[u8]| {
        // A forge merges by lines whatever the charter says.
        (proposal.status.is_for_forge || charter.merging_of(path).is_some())
            && below.as_ref().is_some_and(|paths| !paths.contains(path))
    };
    Ok(session
        .repo
        .patch_of_revision(old, new, merges_lines, pathspecs)?)
}

/// The values that reviewers compare. Fails unless they are here and match the proposal.
pub fn checked_span(session: &Session, proposal: &ProposalView) -> Result<Span> {
    if proposal.subject.ref_name().is_none() {
        let message = format!("Proposal {} changes no files.", proposal.id.short());
        return Err(Error::new(Code::BadInput, message).hint(hints::show(proposal.id)));
    }
    let readable = session.readable_version(proposal.id);
    if readable != proposal.id {
        return checked_span(session, &session.view(readable)?);
    }
    let from = approved_start(DoubtedBase::of(session, proposal)?, proposal);
    let to = proposal.to;
    if let Some(commit) = to {
        check_not_dropped(session, proposal.id, commit)?;
    }
    for commit in [from, proposal.from, to].into_iter().flatten() {
        check_fetched(session, commit)?;
    }
    session.check_bound(proposal.id)?;
    Ok(Span { from, to })
}

impl ProposalDiff {
    /// Returns the step after a patch of which the member has seen only a part.
    pub fn read_whole(&self) -> Hint {
        let (proposal, since) = (self.change_id, self.since);
        hints::read_whole_patch(proposal, since)
    }
}

/// Fails if this clone lacks the commit of a proposal that has ended without a decision. A sync
/// fetches a commit together with its proposal, so another sync would not help.
pub(crate) fn check_not_dropped(session: &Session, id: EntryId, commit: Oid) -> Result<()> {
    if session.loaded.objects().contains(commit)? {
        return Ok(());
    }
    let state = session.view(id)?.state;
    if state.is_open() || state.is_done() {
        return Ok(());
    }
    let message = format!(
        "Commit {commit} is not in this repository. Proposal {} is {state}, so the server has \
         probably dropped the commit. The proposer or a reviewer may still have a copy, and the \
         ledger keeps the description and the reviews.",
        id.short()
    );
    Err(Error::new(Code::Incomplete, message)
        .lasting()
        .hint(hints::show(id)))
}

/// Fails if this clone lacks a commit.
pub(crate) fn check_fetched(session: &Session, commit: Oid) -> Result<()> {
    if session.loaded.objects().contains(commit)? {
        return Ok(());
    }
    let message = format!("Commit {commit} is not in this repository.");
    Err(Error::new(Code::Incomplete, message).hint(hints::sync_and_fetch()))
}

/// What a member does next that has looked at a change. A due review gets no ready-made verdict.
pub fn step_after_look(session: &Session, id: EntryId) -> Result<Option<Hint>> {
    step_of_reader(session, id, session.member()?.as_ref())
}

/// The same as [`step_after_look`] for this member.
pub(super) fn step_of_reader(
    session: &Session,
    id: EntryId,
    member: Option<&MemberName>,
) -> Result<Option<Hint>> {
    let name = session.change_id(id).short();
    if let Some(member) = member
        && let drawn = due_spot_checks(session, member)?
        && drawn.iter().any(|due| due.proposal == id)
    {
        // A late approval would count among those who let the change in.
        return Ok(Some(Hint::words(format!(
            "if you find a fault: git quorum reject {name} -m WHY; \
             if not: git quorum review {name} --abstain -m WHAT_YOU_CHECKED"
        ))));
    }
    let usual = next_step(session, &session.view(id)?, member);
    if matches!(usual, Some(ChangeStep::Review(_))) {
        let charter = session.loaded.tally.dag().charter(id);
        let seen = charter.map_or(String::new(), |it| format!(" --seen {}", it.digest.short()));
        return Ok(Some(Hint::words(format!(
            "judge it: git quorum approve {name}{seen} -m WHY, or git quorum reject {name} -m WHY"
        ))));
    }
    Ok(usual.map(|it| it.hint()))
}
