//! The way back into a stack after a lower change was revised or given up (`ledger-spec/stacks.md`,
//! section 6). One rebase moves all changes of an author, and one `propose` signs them again.

use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::{EntryId, Oid};

use super::origins::Origins;
use super::proposal::ProposalView;
use super::state::revision;
use crate::change_step::ChangeStep;
use crate::changes::refs::renewable::next_move;
use crate::changes::workspace::commits::{has_merge, last_commit_in};
use crate::{Result, Session};

/// Among how many of an author's next proposals the change above hers is looked for.
const PROPOSALS_SEARCHED: usize = 256;

/// Returns the rebase that takes a stacked proposal off a change that will never land. `None` if
/// there is no such change, or if another member or working tree must act first.
pub(crate) fn way_back(session: &Session, view: &ProposalView) -> Result<Option<ChangeStep>> {
    let tally = &session.loaded.tally;
    let Some(gone) = view.status.stack.as_ref().and_then(|it| it.gone) else {
        return Ok(None);
    };
    let origins = Origins::of(session)?;
    let mut bottom = view.change_id;
    for lower in tally.changes_below(bottom).take_while(|it| *it != gone) {
        if tally.proposal(lower).map(|it| &it.author) != Some(&view.proposer)
            || !origins.are_together(lower, bottom)
        {
            return Ok(None);
        }
        bottom = lower;
    }
    match new_base(session, bottom)? {
        Some(onto) => rebase_of_stack(session, &origins, bottom, onto),
        None => Ok(None),
    }
}

/// Returns the commit of the nearest change below `bottom` that can land, or of its revision. If
/// there is none, returns the value of the ref. `None` while a change waits for its author.
fn new_base(session: &Session, bottom: EntryId) -> Result<Option<Oid>> {
    let tally = &session.loaded.tally;
    for lower in tally.undecided_below(bottom) {
        let mut view = session.view_without_rivals(session.latest_version(lower))?;
        // A revision can have lost too, and have been repeated. Each step leads to a later entry.
        while let Some(new) = revision(session, view.change_id, view.state) {
            view = session.view_without_rivals(session.latest_version(new))?;
        }
        if view.is_done() {
            break;
        }
        if view.is_under_way() {
            return Ok(session.commits_of(view.change_id)?.first().copied());
        }
        if view.state.is_lost() && !view.status.standing.has_ended() {
            return Ok(None);
        }
    }
    let Some(change) = tally.ref_change(bottom) else {
        return Ok(None);
    };
    let value = session.ref_value(change.name.as_str())?;
    Ok(next_move(tally, &change.name, value).and_then(|it| it.from))
}

/// Returns the step that moves a stacked change and its author's changes above it onto a commit.
/// `None` if their commits are not here.
pub(crate) fn rebase_of_stack(
    session: &Session,
    origins: &Origins,
    bottom: EntryId,
    onto: Oid,
) -> Result<Option<ChangeStep>> {
    let tally = &session.loaded.tally;
    let (Some(first), Some(lower)) = (tally.proposal(bottom), tally.lower_change(bottom)) else {
        return Ok(None);
    };
    let top = top_of(tally, origins, first);
    let proposed = tally.ref_change(top).and_then(|it| it.to);
    let head = session.repo.resolve("HEAD")?;
    let mut tips = session.commits_of(top)?;
    tips.sort_by_key(|it| Some(*it) != head);
    for commit in tips {
        // A rebase would copy the commits that she has merged, and the proposed commit lacks them.
        if last_commit_in(session, bottom, commit)?.is_some()
            && let Some(after) = last_commit_in(session, lower, commit)?
            && (Some(commit) == proposed || !has_merge(session.loaded.objects(), after, commit)?)
        {
            return Ok(Some(ChangeStep::Rebase {
                commit,
                place: session.repo.workplace(commit),
                after,
                onto,
                replaces: Some(top),
            }));
        }
    }
    Ok(None)
}

/// Returns the highest change of the same author and working tree that is built on a proposal. Where
/// her stack branches, follows her later change.
fn top_of<'a>(tally: &'a Tally, origins: &Origins, mut top: &'a Proposal) -> EntryId {
    loop {
        let seq = tally.dag().entry(top.place.entry).seq;
        let upper = tally
            .proposals_by(&top.author, seq + 1)
            .take(PROPOSALS_SEARCHED)
            .filter(|it| it.is_stacked() && tally.lower_change(it.id) == Some(top.id))
            .filter(|it| !tally.is_withdrawn(it.id) && origins.are_together(it.id, top.id))
            .last();
        match upper {
            Some(upper) => top = upper,
            None => return top.id,
        }
    }
}
