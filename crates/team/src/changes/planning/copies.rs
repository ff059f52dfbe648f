//! Finds the copies of changes in a branch, as after a rebase (`ledger-spec/duties.md`, "Copies").
//! From then on, a copy stands for its change.

use std::collections::BTreeSet;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Carried, Objects};
use git_quorum_repository::store::{has_effect, has_same_edits};

use super::change_commits::{ChangeCommits, StandIns, changes_to_plan};
use super::own_commits::is_by_another;
use super::squash::with_edits;
use super::survey::Survey;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::proposal::{ProposalState, ProposalView};
use crate::changes::standing::stopped::is_stopped;
use crate::changes::workspace::commits::{commits_among, last_commit_in};
use crate::changes::workspace::same_work::reads_the_same;
use crate::changes::workspace::stack_files::StackFiles;
use crate::{Result, Session};

impl Survey<'_> {
    /// Records the copies of landed changes, above which the plan begins, and those of the member's
    /// open changes, which it keeps. Returns the other landed changes that concern the branch.
    pub(crate) fn record_copies(&self) -> Result<Vec<EntryId>> {
        // If the request fits no ref, proposing it says so.
        let Ok(name) = self.ref_name() else {
            return Ok(Vec::new());
        };
        let stand_ins = StandIns::read(self.session)?;
        let mut bases = self.decided_commits(&stand_ins);
        let others = self.record_landed(&name, &stand_ins, &mut bases)?;
        self.record_open(&name, &stand_ins, &bases)?;
        Ok(others)
    }

    /// Adds each copy to the `bases`, and returns the changes without one.
    fn record_landed(
        &self,
        name: &RefName,
        stand_ins: &StandIns,
        bases: &mut BTreeSet<Oid>,
    ) -> Result<Vec<EntryId>> {
        let session = self.session;
        let commits = self.commits_above(bases.clone())?;
        let mut others = Vec::new();
        // A copy above an edited version would hide from the planner what she has taken out.
        let mut is_above_edited = false;
        for landed in self.read_landed(&self.landed_without_branch(name)?, &commits)? {
            let rest = landed.last_commit().and_then(|it| commits.get(it..));
            if !is_above_edited
                && let Some(change) = ChangeCommits::read(session, landed.id, stand_ins)?
                && let Some(last) = first_holder(session, &change, rest.unwrap_or_default())?
                && let Some(original) = self.copied_commit(&change, bases, last)?
            {
                StackFiles::of(session).add_rebased(original, last)?;
                bases.insert(last);
            } else {
                is_above_edited |= rest.is_some() && !landed.is_held_by_tip;
                others.push(landed.id);
            }
        }
        Ok(others)
    }

    fn record_open(
        &self,
        name: &RefName,
        stand_ins: &StandIns,
        bases: &BTreeSet<Oid>,
    ) -> Result<()> {
        let session = self.session;
        let tally = &session.loaded.tally;
        let mut ids = Vec::from_iter(changes_to_plan(session, self.member)?);
        ids.retain(|id| tally.proposal(*id).is_some() && !is_by_another(tally, *id, self.member));
        // A stacked change is compared on top of the commits that stand for its lower change.
        ids.sort_by_cached_key(|id| tally.changes_below(*id).count());
        for id in ids {
            if self.may_have_copy(&commits_among(session, id, &stand_ins.sources)?)?
                && let Some(change) = ChangeCommits::read(session, id, stand_ins)?
                && change.name == *name
                && let Some(below) = self.with_lower_change(&change, bases)?
                && let Some(last) = self.last_that_reads_the_same(&change, &below)?
                && can_be_kept(session, id)?
                && let Some(original) = self.copied_commit(&change, &below, last)?
            {
                StackFiles::of(session).add_rebased(original, last)?;
            }
        }
        Ok(())
    }

    /// Returns the proposed commit of a change if the commits from the `bases` up to `last` are its
    /// copy: on the commit below the change, they give its files.
    fn copied_commit(
        &self,
        change: &ChangeCommits,
        bases: &BTreeSet<Oid>,
        last: Oid,
    ) -> Result<Option<Oid>> {
        let session = self.session;
        let objects = session.loaded.objects();
        let behind = parents_outside(objects, &self.run_up_to(last, bases)?)?;
        let (Some(span), Some(&from)) = (change.span, behind.last()) else {
            return Ok(None);
        };
        // Only Git's merge follows moved files, and finds the edits among several bases.
        let is_copy = (has_all(session, from, &behind)?
            && has_same_edits(objects, span, Carried { from, to: last })?)
            || with_edits(session, span.from, &behind, last)? == Ok(objects.tree_of(span.to)?);
        Ok(is_copy.then_some(span.to))
    }

    /// Returns the commits above the `bases` that `last` has, the oldest first.
    fn run_up_to(&self, last: Oid, bases: &BTreeSet<Oid>) -> Result<Vec<Oid>> {
        let mut reached = BTreeSet::from([last]);
        let mut run = self.commits_above(bases.clone())?;
        for commit in run.iter().rev() {
            if reached.contains(commit) {
                reached.extend(self.session.loaded.objects().parents(*commit)?);
            }
        }
        run.retain(|it| reached.contains(it));
        Ok(run)
    }

    /// Adds the commit that stands for the lower change. `None` if the branch lacks an undecided one.
    fn with_lower_change(
        &self,
        change: &ChangeCommits,
        bases: &BTreeSet<Oid>,
    ) -> Result<Option<BTreeSet<Oid>>> {
        let mut bases = bases.clone();
        if let Some(lower) = change.lower {
            match last_commit_in(self.session, lower, self.head.tip)? {
                None if !self.session.loaded.tally.was_decided(lower) => return Ok(None),
                commit => bases.extend(commit),
            }
        }
        Ok(Some(bases))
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

    /// Returns the commit up to which the branch has the commits of an open change on another base, so
    /// that reviewers could not tell them apart.
    fn last_that_reads_the_same(
        &self,
        change: &ChangeCommits,
        bases: &BTreeSet<Oid>,
    ) -> Result<Option<Oid>> {
        let objects = self.session.loaded.objects();
        let old = steps(objects, &change.own)?;
        let new = steps(objects, &self.commits_above(bases.clone())?)?;
        let last = match new.get(..old.len()) {
            Some([.., last]) if new.len() > old.len() => last.to,
            // Only merges follow.
            Some([_, ..]) => self.head.tip,
            _ => return Ok(None),
        };
        let base = base_of(objects, &self.run_up_to(last, bases)?)?;
        if change.ends.contains(&last) || base == base_of(objects, &change.own)? {
            return Ok(None);
        }
        for (step, copy) in old.into_iter().zip(new) {
            if !reads_the_same(objects, step, copy)? {
                return Ok(None);
            }
        }
        Ok(Some(last))
    }
}

/// Returns whether a member reports a failed check. The new base may be what the change lacks.
pub(crate) fn has_failure(session: &Session, view: &ProposalView) -> bool {
    !view.failures.is_empty() || session.loaded.tally.has_failed(view.id)
}

fn can_be_kept(session: &Session, id: EntryId) -> Result<bool> {
    let view = session.view_without_rivals(session.latest_version(id))?;
    let can_land = match view.state {
        ProposalState::Stacked => !view.status.has_turn_of_author(),
        ProposalState::Open | ProposalState::Approved | ProposalState::Queued => true,
        _ => false,
    };
    Ok(can_land
        // A forge tests the very commit.
        && !view.status.is_for_forge
        && !has_failure(session, &view)
        && !is_stopped(session, &view)
        && !Origins::of(session)?.is_elsewhere(id))
}

/// Returns the first of the commits that has all edits of a change. If she has split the change, its
/// last parts have no partner.
fn first_holder(session: &Session, change: &ChangeCommits, commits: &[Oid]) -> Result<Option<Oid>> {
    for &commit in commits {
        if let Some(span) = change.span
            && has_effect(session.loaded.objects(), commit, span)?
        {
            return Ok(Some(commit));
        }
    }
    Ok(None)
}

/// Returns the commits that have one parent, each with that parent.
fn steps(objects: &Objects, commits: &[Oid]) -> Result<Vec<Carried>> {
    let mut steps = Vec::new();
    for &to in commits {
        if let [from] = *objects.parents(to)? {
            steps.push(Carried { from, to });
        }
    }
    Ok(steps)
}

/// Returns the latest commit that a run of commits was built on, or has merged.
pub(crate) fn base_of(objects: &Objects, run: &[Oid]) -> Result<Option<Oid>> {
    Ok(parents_outside(objects, run)?.pop())
}

/// Returns the commits that a run was built on, or has merged, in the order of the run.
fn parents_outside(objects: &Objects, run: &[Oid]) -> Result<Vec<Oid>> {
    let inside = BTreeSet::from_iter(run);
    let mut parents = Vec::new();
    for &commit in run {
        parents.extend(objects.parents(commit)?);
    }
    parents.retain(|it| !inside.contains(it));
    Ok(parents)
}

fn has_all(session: &Session, commit: Oid, ancestors: &[Oid]) -> Result<bool> {
    for &ancestor in ancestors {
        if !session.has_ancestor(commit, ancestor)? {
            return Ok(false);
        }
    }
    Ok(true)
}
