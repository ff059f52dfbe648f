//! What a proposal changes, without its author's words about it.

use schemars::JsonSchema;
use serde::Serialize;

use super::proposal_step::next_for;
use super::show::{charter_difference, files};
use crate::client::answer::Answer;
use crate::client::error::{Error, Result};
use crate::client::list::{Bounded, SHOWN};
use crate::client::session::Session;
use crate::client::{Code, NextStep};
use crate::id::{EntryId, Oid};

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
    /// Whether the end of the patch was left out.
    pub is_cut: bool,
}

/// Shows what the latest version of a proposal changes at `paths`, or everywhere if there are none.
/// `limit` bounds the patch, in bytes.
pub fn diff(
    session: &Session,
    typed: &str,
    paths: &[String],
    limit: usize,
) -> Result<Answer<ProposalDiff>> {
    let (tally, id) = (&session.loaded.tally, session.change(typed)?);
    let change_id = session.change_id(id);
    let mut view = ProposalDiff {
        id,
        change_id,
        from: None,
        to: None,
        rewrite: false,
        files: Bounded::first(files(session, id), SHOWN),
        text: charter_difference(tally, id).join("\n"),
        is_cut: false,
    };
    if let Some(change) = tally.ref_change(id) {
        let (old, new) = (tree_of(session, change.from)?, tree_of(session, change.to)?);
        session.check_bound(id)?;
        let patch = session.repo.diff_text(old, new, paths, limit)?;
        view = ProposalDiff {
            from: change.from,
            to: change.to,
            rewrite: change.rewrite,
            text: patch.text,
            is_cut: patch.is_cut,
            ..view
        };
    } else if tally.charter_change(id).is_none() {
        let message = "The proposal answers a question, and changes no files.";
        return Err(Error::new(Code::BadInput, message).next(NextStep::Show(id)));
    }
    let next = if view.is_cut || !paths.is_empty() {
        Some(NextStep::Do(format!(
            "read all of it: git quorum diff {} --full",
            change_id.short()
        )))
    } else {
        step_after_look(session, id)?
    };
    Ok(Answer::yes(view).next(next).notes(session.notes.clone()))
}

fn tree_of(session: &Session, value: Option<Oid>) -> Result<Oid> {
    let Some(value) = value else {
        return Ok(session.repo.object_format().empty_tree());
    };
    check_fetched(session, value)?;
    let objects = session.loaded.objects();
    Ok(objects.tree_of(objects.peel(value)?)?)
}

/// Fails if this clone lacks a commit.
pub(crate) fn check_fetched(session: &Session, commit: Oid) -> Result<()> {
    if session.loaded.objects().contains(commit)? {
        return Ok(());
    }
    let message = format!("Commit {commit} is not in this repository.");
    Err(Error::new(Code::Incomplete, message).next(NextStep::SyncAndFetch))
}

/// What a member does next that has looked at a change. A due review gets no ready-made verdict.
pub(crate) fn step_after_look(session: &Session, id: EntryId) -> Result<Option<NextStep>> {
    let (member, name) = (session.member()?, session.change_id(id).short());
    if let Some(member) = &member
        && let drawn = session.due_spot_checks(member)?
        && drawn.iter().any(|due| due.proposal == id)
    {
        // A late approval would count among those who let the change in.
        return Ok(Some(NextStep::Do(format!(
            "if you find a fault: git quorum reject {name} -m WHY; \
             if not: git quorum review {name} --abstain -m WHAT_YOU_CHECKED"
        ))));
    }
    let usual = next_for(&session.view(id)?, member.as_ref()).filter(|step| session.can_take(step));
    if matches!(usual, Some(NextStep::Review(_))) {
        return Ok(Some(NextStep::Do(format!(
            "judge it: git quorum approve {name} -m WHY, or git quorum reject {name} -m WHY"
        ))));
    }
    Ok(usual)
}
