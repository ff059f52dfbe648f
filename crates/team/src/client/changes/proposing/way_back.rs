//! The way back into a stack after a lower change was revised or given up (`ledger-spec/stacks.md`,
//! section 6). One rebase moves all changes of an author, and one `propose` signs them again.

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::objects::history::CommitText;
use git_quorum_repository::repo::{Ancestry, Objects};

use super::stack_files::Lower;
use crate::client::changes::landing::renewable::next_move;
use crate::client::changes::state::origins::Origins;
use crate::client::changes::state::proposal::ProposalView;
use crate::client::changes::state::stacks::{is_below, withdrawn_below};
use crate::client::{NextStep, Result, Session};

/// Among how many of an author's next proposals the change above hers is looked for.
const PROPOSALS_SEARCHED: usize = 256;

impl Session {
    /// Returns the rebase that takes a stacked proposal off a change that will never land. `None` if
    /// there is no such change, or if another member must act first.
    pub(crate) fn way_back(&self, view: &ProposalView) -> Result<Option<NextStep>> {
        let tally = &self.loaded.tally;
        let Some(gone) = view.status.stack.as_ref().and_then(|it| it.gone) else {
            return Ok(None);
        };
        let mut bottom = view.change_id;
        for lower in tally.changes_below(bottom).take_while(|it| *it != gone) {
            if tally.proposal(lower).map(|it| &it.author) != Some(&view.proposer) {
                return Ok(None);
            }
            bottom = lower;
        }
        match self.new_base(bottom)? {
            Some(onto) => self.rebase_of_stack(bottom, onto),
            None => Ok(None),
        }
    }

    /// Returns the commit of the nearest change below `bottom` that can land, or of its revision. If
    /// there is none, returns the value of the ref. `None` while a change waits for its author.
    fn new_base(&self, bottom: EntryId) -> Result<Option<Oid>> {
        let tally = &self.loaded.tally;
        for lower in tally.undecided_below(bottom) {
            let mut view = self.view_without_rivals(self.latest_version(lower))?;
            if let Some(new) = self.revision(lower, view.state) {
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
    pub(super) fn rebase_of_stack(&self, bottom: EntryId, onto: Oid) -> Result<Option<NextStep>> {
        let tally = &self.loaded.tally;
        let (Some(first), Some(lower)) = (tally.proposal(bottom), tally.lower_change(bottom))
        else {
            return Ok(None);
        };
        let top = top_of(tally, first);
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
                return Ok(Some(NextStep::Rebase {
                    commit,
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

/// Returns the highest change of the same author that is built on a proposal. Where her stack
/// branches, follows her later change.
fn top_of<'a>(tally: &'a Tally, mut top: &'a Proposal) -> EntryId {
    loop {
        let seq = tally.dag().entry(top.place.entry).seq;
        let upper = tally
            .proposals_by(&top.author, seq + 1)
            .take(PROPOSALS_SEARCHED)
            .filter(|it| it.is_stacked() && tally.lower_change(it.id) == Some(top.id))
            .filter(|it| !tally.is_withdrawn(it.id))
            .last();
        match upper {
            Some(upper) => top = upper,
            None => return top.id,
        }
    }
}

fn has_merge(objects: &Objects, after: Oid, tip: Oid) -> Result<bool> {
    let (commits, _) = Ancestry::new(objects).latest_new(tip, Some(after), usize::MAX)?;
    for commit in commits {
        if objects.parents(commit)?.len() > 1 {
            return Ok(true);
        }
    }
    Ok(false)
}

/// A branch that may have rebased changes of a stack below its tip.
pub(super) struct RebasedStack<'a> {
    pub session: &'a Session,
    pub member: &'a MemberName,
    /// The protected ref.
    pub name: &'a RefName,
    pub tip: Oid,
    /// The change that the tip replaces.
    pub replaces: Option<EntryId>,
}

impl RebasedStack<'_> {
    /// Returns the highest change that must be proposed again before the tip, with its new last commit.
    /// Otherwise the tip would take its edits along, and the stack would become one change.
    pub fn change_to_repeat(&self) -> Result<Option<Lower>> {
        let session = self.session;
        let changes = self.candidates()?;
        if changes.is_empty() {
            return Ok(None);
        }
        let landed = Vec::from_iter(session.protected_branches()?.into_values());
        let commits = session.repo.commits_between(&landed, self.tip)?;
        let mut found = Vec::new();
        for id in changes {
            let old = session.commits_of(id)?;
            let position = match commits.iter().position(|it| old.contains(it)) {
                None => position_of_copy(session.loaded.objects(), &commits, &old)?,
                // The revision of the lower change may have kept its commits.
                kept if withdrawn_below(&session.loaded.tally, id).is_some() => kept,
                Some(_) => None,
            };
            if let Some(position @ 1..) = position
                && let Some(&commit) = commits.get(position)
            {
                found.push((position, Lower { id, commit }));
            }
        }
        Ok(found.into_iter().min_by_key(|it| it.0).map(|it| it.1))
    }

    /// Returns the member's changes below the replaced one, and those that have lost a lower change.
    fn candidates(&self) -> Result<Vec<EntryId>> {
        let tally = &self.session.loaded.tally;
        let is_candidate = |id| match self.replaces {
            Some(old) if id == old || is_below(tally, old, id) => false,
            Some(old) if is_below(tally, id, old) => true,
            _ => withdrawn_below(tally, id).is_some(),
        };
        let mut changes = Vec::new();
        for proposal in tally.unsettled() {
            let id = proposal.id;
            if proposal.author == *self.member
                && proposal.slot.subject.ref_name() == Some(self.name)
                && tally.first_version(id) == id
                && !tally.is_withdrawn(id)
                && is_candidate(id)
            {
                changes.push(id);
            }
        }
        if !changes.is_empty() {
            let origins = Origins::of(self.session)?;
            changes.retain(|id| !origins.is_elsewhere(*id));
        }
        Ok(changes)
    }
}

/// Returns the position of the first commit that a rebase or an amendment has made of one of the
/// `originals`. Both keep the `author` header with its date, and usually the subject.
fn position_of_copy(
    objects: &Objects,
    commits: &[Oid],
    originals: &[Oid],
) -> Result<Option<usize>> {
    let mut marks = Vec::new();
    for &original in originals {
        if objects.contains(original)? {
            marks.push(author_and_subject(objects, original)?);
        }
    }
    for (position, &commit) in commits.iter().enumerate() {
        if marks.contains(&author_and_subject(objects, commit)?) {
            return Ok(Some(position));
        }
    }
    Ok(None)
}

fn author_and_subject(objects: &Objects, commit: Oid) -> Result<[String; 2]> {
    let text = CommitText::read(objects, commit)?;
    let parts = [text.header("author"), text.message.lines().next()];
    Ok(parts.map(|it| it.unwrap_or_default().to_owned()))
}
