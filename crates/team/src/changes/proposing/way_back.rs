//! The way back into a stack after a lower change was revised or given up (`ledger-spec/stacks.md`,
//! section 6). One rebase moves all changes of an author, and one `propose` signs them again.

use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Ancestry, Objects};

use crate::change_step::ChangeStep;
use crate::changes::landing::renewable::next_move;
use crate::changes::state::origins::Origins;
use crate::changes::state::proposal::ProposalView;
use crate::{Result, Session};

/// Among how many of an author's next proposals the change above hers is looked for.
const PROPOSALS_SEARCHED: usize = 256;

impl Session {
    /// Returns the rebase that takes a stacked proposal off a change that will never land. `None` if
    /// there is no such change, or if another member or working tree must act first.
    pub(crate) fn way_back(&self, view: &ProposalView) -> Result<Option<ChangeStep>> {
        let tally = &self.loaded.tally;
        let Some(gone) = view.status.stack.as_ref().and_then(|it| it.gone) else {
            return Ok(None);
        };
        let origins = Origins::of(self)?;
        let mut bottom = view.change_id;
        for lower in tally.changes_below(bottom).take_while(|it| *it != gone) {
            if tally.proposal(lower).map(|it| &it.author) != Some(&view.proposer)
                || !origins.are_together(lower, bottom)
            {
                return Ok(None);
            }
            bottom = lower;
        }
        match self.new_base(bottom)? {
            Some(onto) => self.rebase_of_stack(&origins, bottom, onto),
            None => Ok(None),
        }
    }

    /// Returns the commit of the nearest change below `bottom` that can land, or of its revision. If
    /// there is none, returns the value of the ref. `None` while a change waits for its author.
    fn new_base(&self, bottom: EntryId) -> Result<Option<Oid>> {
        let tally = &self.loaded.tally;
        for lower in tally.undecided_below(bottom) {
            let mut view = self.view_without_rivals(self.latest_version(lower))?;
            // A revision can have lost too, and have been repeated. Each step leads to a later entry.
            while let Some(new) = self.revision(view.change_id, view.state) {
                view = self.view_without_rivals(self.latest_version(new))?;
            }
            if view.is_done() {
                break;
            }
            if view.is_under_way() {
                return Ok(self.commits_of(view.change_id)?.first().copied());
            }
            if view.state.is_lost() && !view.status.is_closed {
                return Ok(None);
            }
        }
        let Some(change) = tally.ref_change(bottom) else {
            return Ok(None);
        };
        let value = self.ref_value(change.name.as_str())?;
        Ok(next_move(tally, &change.name, value).and_then(|it| it.from))
    }

    /// Returns the step that moves a stacked change and its author's changes above it onto a commit.
    /// `None` if their commits are not here.
    pub(super) fn rebase_of_stack(
        &self,
        origins: &Origins,
        bottom: EntryId,
        onto: Oid,
    ) -> Result<Option<ChangeStep>> {
        let tally = &self.loaded.tally;
        let (Some(first), Some(lower)) = (tally.proposal(bottom), tally.lower_change(bottom))
        else {
            return Ok(None);
        };
        let top = top_of(tally, origins, first);
        let proposed = tally.ref_change(top).and_then(|it| it.to);
        let head = self.repo.resolve("HEAD")?;
        let mut tips = self.commits_of(top)?;
        tips.sort_by_key(|it| Some(*it) != head);
        for commit in tips {
            // A rebase would copy the commits that she has merged, and the proposed commit lacks them.
            if self.last_commit_in(bottom, commit)?.is_some()
                && let Some(after) = self.last_commit_in(lower, commit)?
                && (Some(commit) == proposed || !has_merge(self.loaded.objects(), after, commit)?)
            {
                return Ok(Some(ChangeStep::Rebase {
                    commit,
                    place: self.repo.workplace(commit),
                    after,
                    onto,
                    replaces: Some(top),
                }));
            }
        }
        Ok(None)
    }

    /// Returns the last commit in the history of `tip` that stands for a change.
    pub(super) fn last_commit_in(&self, change: EntryId, tip: Oid) -> Result<Option<Oid>> {
        let mut last = None;
        for commit in self.commits_of(change)? {
            let is_later = match last {
                Some(other) => self.has_ancestor(commit, other)?,
                None => true,
            };
            if is_later && self.has_ancestor(tip, commit)? {
                last = Some(commit);
            }
        }
        Ok(last)
    }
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

pub(super) fn has_merge(objects: &Objects, after: Oid, tip: Oid) -> Result<bool> {
    let (commits, _) = Ancestry::new(objects).latest_new(tip, Some(after), usize::MAX)?;
    for commit in commits {
        if objects.parents(commit)?.len() > 1 {
            return Ok(true);
        }
    }
    Ok(false)
}
