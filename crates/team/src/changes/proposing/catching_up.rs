//! Recognises a change whose author has only caught up with the protected branch, so that it keeps
//! its approvals (`ledger-spec/duties.md`, "Catching up").

use std::collections::BTreeSet;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Carried, Objects};
use git_quorum_repository::store::has_same_edits;

use super::branch::Branch;
use super::change_commits::StandIns;
use super::copies::is_by_another;
use super::same_work::reads_the_same;
use super::squash::with_edits;
use super::stack_files::StackFiles;
use super::survey::Survey;
use crate::changes::state::origins::Origins;
use crate::changes::state::proposal::{ProposalState, ProposalView};
use crate::changes::state::stacks::waits_for_lower;
use crate::{Result, Session};

impl Survey<'_> {
    /// Records which commits of the branch stand for changes that were proposed on an earlier base.
    pub(super) fn record_catching_up(&self) -> Result<()> {
        let session = self.session;
        let tally = &session.loaded.tally;
        let mut ids = session.changes_to_plan(self.member)?;
        ids.retain(|id| !is_by_another(tally, *id, self.member));
        let mut ids = Vec::from_iter(ids);
        ids.retain(|id| tally.proposal(*id).is_some());
        // A stacked change is compared on top of the commits that stand for its lower change.
        ids.sort_by_cached_key(|id| tally.changes_below(*id).count());
        let stand_ins = StandIns::read(session)?;
        let decided = self.decided_commits(&stand_ins);
        for id in ids {
            if !self.may_have_copy(&session.commits_among(id, &stand_ins.sources)?)? {
                continue;
            }
            let view = session.view_without_rivals(session.latest_version(id))?;
            if can_be_kept(session, &view)
                && view.subject.ref_name() == Some(&self.ref_name()?)
                && !Origins::of(session)?.is_elsewhere(view.change_id)
                && let Some(copy) = self.caught_up_commit(view.change_id, &decided)?
                && let Some(proposed) = proposed_commit(session, view.change_id)
            {
                StackFiles::of(session).add_rebased(proposed, copy)?;
            }
        }
        Ok(())
    }

    /// Returns whether the branch has the author and the subject of a change's last commit. That
    /// spares a look at the files of all other changes.
    fn may_have_copy(&self, ends: &[Oid]) -> Result<bool> {
        let objects = self.session.loaded.objects();
        // A commit that is gone cannot be compared.
        let last = ends.first().and_then(|it| objects.commit_head(*it).ok());
        if let Some(last) = last
            && !ends.contains(&self.head.tip)
        {
            for &commit in &self.commits {
                if objects.commit_head(commit)? == last {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Returns the commit up to which the branch has the commits of a change, on another base. At
    /// the `decided` commits, other changes end.
    fn caught_up_commit(&self, id: EntryId, decided: &BTreeSet<Oid>) -> Result<Option<Oid>> {
        let session = self.session;
        let objects = session.loaded.objects();
        let Some(change) = session.loaded.tally.ref_change(id) else {
            return Ok(None);
        };
        let value = session.ref_value(change.name.as_str())?;
        let own = session.commits_of(id)?.first().copied();
        let (Some(from), Some(to), Some(value), Some(own)) = (change.from, change.to, value, own)
        else {
            return Ok(None);
        };
        if change.rewrite || !objects.contains(to)? {
            return Ok(None);
        }
        let mut before = Branch::read(session, &change.name, (from, own), true)?;
        before.drop_lower(session, id, from)?;
        let mut landed = Vec::from_iter(before.landed.iter().map(|it| it.commit));
        landed.extend(decided);
        landed.push(value);
        if let Some(lower) = session.loaded.tally.lower_change(id) {
            match session.last_commit_in(lower, self.head.tip)? {
                Some(commit) => landed.push(commit),
                None if !session.loaded.tally.was_decided(lower) => return Ok(None),
                None => {}
            }
        }
        let old = steps(objects, &before.commits)?;
        let new = steps(
            objects,
            &session.repo.commits_between(&landed, self.head.tip)?,
        )?;
        let last = match new.get(..old.len()) {
            Some([.., last]) if new.len() > old.len() => last.to,
            // Only merges follow.
            Some([_, ..]) => self.head.tip,
            _ => return Ok(None),
        };
        for (step, copy) in old.into_iter().zip(new) {
            if !reads_the_same(objects, step, copy)? {
                return Ok(None);
            }
        }
        if !decided.is_empty() || waits_for_lower(&session.loaded.tally, id) {
            let is_copy = !session.commits_of(id)?.contains(&last)
                && with_edits(session, from, &landed, last)? == Ok(objects.tree_of(to)?);
            return Ok(is_copy.then_some(last));
        }
        let [base] = *session.repo.merge_bases(value, last)? else {
            return Ok(None);
        };
        if session.repo.merge_bases(from, own)? == [base] {
            return Ok(None);
        }
        // A merge can have edits of its own.
        let whole = Carried {
            from: base,
            to: last,
        };
        Ok(has_same_edits(objects, Carried { from, to }, whole)?.then_some(last))
    }
}

impl Session {
    /// Returns the commits that stand for a change since its author has caught up.
    pub(super) fn rebased_commits(&self, id: EntryId) -> Result<Vec<Oid>> {
        let proposed = proposed_commit(self, id);
        let mut copies = Vec::new();
        for (original, copy) in StackFiles::of(self).rebased()? {
            if Some(original) == proposed && self.loaded.objects().contains(copy)? {
                copies.push(copy);
            }
        }
        Ok(copies)
    }
}

/// Returns whether a member reports a failed check. The new base may be what the change lacks.
pub(super) fn has_failure(session: &Session, view: &ProposalView) -> bool {
    !view.failures.is_empty() || session.loaded.tally.has_failed(view.id)
}

fn can_be_kept(session: &Session, view: &ProposalView) -> bool {
    match view.state {
        // A forge tests the very commit.
        _ if view.status.is_for_forge => false,
        ProposalState::Stacked if view.status.has_turn_of_author() => false,
        ProposalState::Open
        | ProposalState::Approved
        | ProposalState::Queued
        | ProposalState::Stacked => !has_failure(session, view) && !session.is_stopped(view),
        _ => false,
    }
}

fn proposed_commit(session: &Session, id: EntryId) -> Option<Oid> {
    session.loaded.tally.ref_change(session.change_id(id))?.to
}

/// Returns the commits that have one parent, each with that parent, the oldest first.
fn steps(objects: &Objects, newest_first: &[Oid]) -> Result<Vec<Carried>> {
    let mut steps = Vec::new();
    for &to in newest_first.iter().rev() {
        if let [from] = *objects.parents(to)? {
            steps.push(Carried { from, to });
        }
    }
    Ok(steps)
}
