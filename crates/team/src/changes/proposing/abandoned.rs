//! Stops a proposal that would bring back the commits of a change that was withdrawn, replaced or
//! dropped by a rewrite (`ledger-spec/duties.md`, "Abandoned commits").

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::Proposal;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;

use crate::change_step::ChangeStep;
use crate::changes::planning::branch::Branch;
use crate::changes::planning::own_commits::is_by_another;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::workspace::rewrites::commits_before_rewrites;
use crate::changes::workspace::stack_files::{Lower, StackFiles, Stage, stacked_id};
use crate::{Code, Error, Result, Session};

impl Branch {
    /// Returns the same branch as one member proposes it: without others' copies of her commits, and
    /// with what became of the withdrawn changes.
    pub(super) fn proposed_by(
        mut self,
        session: &Session,
        member: &MemberName,
        name: &RefName,
    ) -> Result<Self> {
        self.forget_copies(session, member)?;
        self.add_withdrawn_stacked(session, member, name)?;
        self.await_revisions(session, name)?;
        self.sort_changes();
        Ok(self)
    }

    /// Makes the branch wait for the rejected and conflicting changes below it, like for open ones.
    /// Otherwise their commits would become part of a change that other members approve. One of the
    /// `revised` changes may have them already.
    pub(super) fn stay_above_lost(
        &mut self,
        session: &Session,
        member: &MemberName,
        revised: &[EntryId],
    ) -> Result<()> {
        let tally = &session.loaded.tally;
        for lost in std::mem::take(&mut self.lost) {
            let is_foreign = is_by_another(tally, lost.id, member);
            if lost.commit == self.tip
                || (tally.is_for_forge(lost.id) && !is_foreign)
                || any_brings(session, revised, &lost)?
            {
                continue;
            }
            if revision_of(session, lost.id)?.is_none() {
                self.open.push(lost);
            } else if is_foreign {
                self.withdrawn.push(lost);
            }
        }
        self.sort_changes();
        Ok(())
    }

    /// Adds the member's stacked changes that she has withdrawn or replaced.
    fn add_withdrawn_stacked(
        &mut self,
        session: &Session,
        member: &MemberName,
        name: &RefName,
    ) -> Result<()> {
        let files = StackFiles::of(session);
        for &commit in &self.commits {
            let id = stacked_id(member, name, commit);
            if let Some(record) = files.get(id)?
                && matches!(record.stage, Stage::Withdrawn | Stage::Replaced(_))
            {
                self.withdrawn.push(Lower { id, commit });
            }
        }
        Ok(())
    }

    /// Makes the branch wait for the open changes in which the author of a withdrawn one has gone on
    /// from its commits. Otherwise the branch would bring those commits without her fixes.
    fn await_revisions(&mut self, session: &Session, name: &RefName) -> Result<()> {
        let tally = &session.loaded.tally;
        for old in &self.withdrawn {
            let Lower { id, commit } = *old;
            if commit == self.tip || self.waits_with(session, old, &[])? {
                continue;
            }
            let author = tally.proposal(id).map(|it| &it.author);
            let mut revisions = open_changes_with(session, name, old)?.into_iter();
            if let Some(&Proposal { id, .. }) = revisions.find(|it| Some(&it.author) == author) {
                self.open.push(Lower { id, commit });
            }
        }
        Ok(())
    }

    /// Returns whether an open change of the branch would bring the commits of a withdrawn one. The
    /// changes that the author `replaces` do not count.
    fn waits_with(&self, session: &Session, old: &Lower, replaces: &[EntryId]) -> Result<bool> {
        for open in &self.open {
            if !replaces.contains(&open.id) && brings(session, open.id, open.commit, old)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the latest commit that the ref had before a rewrite. `None` if the branch has none.
    pub(crate) fn purged_commit(&self, session: &Session, name: &RefName) -> Result<Option<Oid>> {
        let mut former = commits_before_rewrites(session, name, self.tip)?;
        former.extend(&self.dropped);
        for &commit in &self.commits {
            if former.contains(&commit) && !is_on_another_branch(session, name, commit)? {
                return Ok(Some(commit));
            }
        }
        Ok(None)
    }
}

/// A branch that a member is about to propose.
pub(super) struct Candidate<'a> {
    pub session: &'a Session,
    pub member: &'a MemberName,
    /// The protected ref.
    pub name: &'a RefName,
    pub branch: &'a Branch,
    /// The changes that it takes the place of.
    pub replaces: &'a [EntryId],
    /// Those, and the other changes that it goes on with.
    pub revises: Vec<EntryId>,
}

impl Candidate<'_> {
    /// Fails if the branch has abandoned commits. `from` is the value that the ref will have.
    pub(crate) fn check_not_abandoned(&self, from: Oid) -> Result<()> {
        if let Some(commit) = self.branch.purged_commit(self.session, self.name)? {
            let message = format!(
                "Your branch has {}, which a rewrite has dropped from {}. Nothing was proposed. To \
                 bring it back with its history, add --revive.",
                commit.short(),
                quote::line(self.name.short())
            );
            return Err(self.refusal(message, commit, from));
        }
        for old in &self.branch.withdrawn {
            let revision = revision_of(self.session, old.id)?;
            if self.is_abandoned(old, revision.as_ref())? {
                let onto = self.new_base(old, revision.as_ref())?.unwrap_or(from);
                let message = self.message(old, revision.as_ref());
                return Err(self.refusal(message, old.commit, onto));
            }
        }
        Ok(())
    }

    fn refusal(&self, message: String, after: Oid, onto: Oid) -> Error {
        Error::new(Code::NotDescendant, message).with_step(ChangeStep::Rebase {
            commit: self.branch.tip,
            place: self.session.repo.workplace(self.branch.tip),
            after,
            onto,
            replaces: None,
        })
    }

    fn is_abandoned(&self, old: &Lower, revision: Option<&ProposalView>) -> Result<bool> {
        if is_on_another_branch(self.session, self.name, old.commit)?
            || self.branch.waits_with(self.session, old, self.replaces)?
        {
            return Ok(false);
        }
        if let Some(revision) = revision {
            if self.has_revision(old, revision)? {
                return Ok(false);
            }
            if self.replaces.contains(&revision.change_id) && !revision.is_done() {
                return Ok(false);
            }
            // Nobody revises that change any more.
            if revision.is_done() {
                return Ok(true);
            }
        }
        Ok(!self.is_asked_for(old)? && !self.is_in_open_change(old)?)
    }

    /// Returns whether the branch has the revision of a withdrawn change too.
    ///
    /// One that only drops the last commits is in every branch that has the old version. That counts
    /// only where it was proposed, because its author may be splitting her change.
    fn has_revision(&self, old: &Lower, revision: &ProposalView) -> Result<bool> {
        let session = self.session;
        let id = revision.change_id;
        for commit in session.commits_of(id)? {
            if !self.branch.commits.contains(&commit) {
                continue;
            }
            let only_drops = commit != old.commit && session.has_ancestor(old.commit, commit)?;
            let is_own = !is_by_another(&session.loaded.tally, id, self.member);
            if !only_drops || (is_own && !Origins::of(session)?.is_elsewhere(id)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns whether the author has named a withdrawn commit, or revises a change that had it.
    fn is_asked_for(&self, old: &Lower) -> Result<bool> {
        let tally = &self.session.loaded.tally;
        let withdrawn = self.branch.withdrawn.iter();
        let named = withdrawn.filter(|it| it.commit == self.branch.tip);
        let asked = Vec::from_iter(self.revises.iter().copied().chain(named.map(|it| it.id)));
        let has_replaced_it = |id: &EntryId| replaced_changes(tally, *id).any(|it| it == old.id);
        Ok(asked.iter().any(has_replaced_it) || any_brings(self.session, &asked, old)?)
    }

    /// Another member's copy does not take back the author's own withdrawal.
    fn is_in_open_change(&self, old: &Lower) -> Result<bool> {
        let tally = &self.session.loaded.tally;
        let is_own = |id| !is_by_another(tally, id, self.member);
        let open = open_changes_with(self.session, self.name, old)?;
        Ok(open.iter().any(|it| is_own(it.id) || !is_own(old.id)))
    }

    /// Returns the commit of the open change that the rest of the branch belongs on, if there is one.
    fn new_base(&self, old: &Lower, revision: Option<&ProposalView>) -> Result<Option<Oid>> {
        if let Some(revision) = revision
            && (revision.is_under_way() || revision.state.is_lost())
            && let Some(&commit) = self.session.commits_of(revision.change_id)?.first()
            && self.session.loaded.objects().contains(commit)?
        {
            return Ok(Some(commit));
        }
        for open in &self.branch.open {
            if self.session.has_ancestor(old.commit, open.commit)? {
                return Ok(Some(open.commit));
            }
        }
        Ok(None)
    }

    fn message(&self, old: &Lower, revision: Option<&ProposalView>) -> String {
        let id = old.id.short();
        let cause = match revision {
            Some(new) if new.is_done() => {
                format!("an old version of {id}, whose revision has landed")
            }
            Some(new) => format!("{id}, which was replaced by {}", new.change_id.short()),
            None => format!("{id}, which was withdrawn"),
        };
        let is_own = !is_by_another(&self.session.loaded.tally, old.id, self.member);
        let other_way = if is_own && revision.is_none() && self.replaces.is_empty() {
            format!("If your commits revise it, add --replaces {id}.")
        } else {
            "To propose its commits too, add --revive.".to_owned()
        };
        format!("Your branch is built on {cause}. Nothing was proposed. {other_way}")
    }
}

/// Returns whether a change that ends at `commit` would bring the commits of a withdrawn one. A stacked
/// proposal never brings those below it, in any of their versions.
fn brings(session: &Session, change: EntryId, commit: Oid, old: &Lower) -> Result<bool> {
    let tally = &session.loaded.tally;
    let has_it = |lower| lower == old.id || replaced_changes(tally, lower).any(|it| it == old.id);
    let is_below = tally.changes_below(change).any(has_it);
    Ok(!is_below && session.has_ancestor(commit, old.commit)?)
}

/// Returns whether one of these changes is the old one, or brings its commits.
fn any_brings(session: &Session, changes: &[EntryId], old: &Lower) -> Result<bool> {
    if changes.contains(&old.id) {
        return Ok(true);
    }
    // A private stacked change has only its own commits, and waits for those below.
    let is_public = |id: &&EntryId| session.loaded.tally.proposal(**id).is_some();
    for &id in changes.iter().filter(is_public) {
        for commit in session.commits_of(id)? {
            if brings(session, id, commit, old)? {
                return Ok(true);
            }
        }
    }
    Ok(false)
}

/// Returns the change that has replaced or repeated a proposal or a stacked change.
fn revision_of(session: &Session, id: EntryId) -> Result<Option<ProposalView>> {
    let new = match StackFiles::of(session).get(id)?.map(|it| it.stage) {
        Some(Stage::Replaced(new)) => Some(new),
        _ if session.loaded.tally.is_withdrawn(id) => session.successor(id),
        _ => session.change_view(id)?.status.replaced_by,
    };
    new.map(|it| session.change_view(it)).transpose()
}

/// Returns the open proposals of a ref that would bring the commits of a withdrawn change. Leaves out
/// those whose commits are not here.
fn open_changes_with<'a>(
    session: &'a Session,
    name: &RefName,
    old: &Lower,
) -> Result<Vec<&'a Proposal>> {
    let tally = &session.loaded.tally;
    let mut found = Vec::new();
    for proposal in tally.unsettled() {
        if let Some(change) = tally.ref_change(proposal.id)
            && change.name == *name
            && !change.is_renewal_or_batch()
            && let Some(to) = change.to
            && brings(session, proposal.id, to, old)?
            && !tally.is_withdrawn(proposal.id)
            && session.change_view(proposal.id)?.is_under_way()
        {
            found.push(proposal);
        }
    }
    Ok(found)
}

/// Returns whether a protected branch other than `name` has a commit.
fn is_on_another_branch(session: &Session, name: &RefName, commit: Oid) -> Result<bool> {
    for (other, value) in session.protected_branches()? {
        if other != *name && session.loaded.objects().is_ancestor(commit, value)? {
            return Ok(true);
        }
    }
    Ok(false)
}
