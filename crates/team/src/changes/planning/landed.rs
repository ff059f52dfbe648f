//! Reads what a branch has of the changes that have landed without it (`ledger-spec/duties.md`,
//! "Landed changes").
//!
//! Git does not know that a rebased or amended commit has landed. So a merge would keep whatever its
//! author has taken out since.

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::store::has_effect;

use super::branch::is_decided_within;
use super::branch_change::BRANCHES;
use super::change_commits::{ChangeCommits, StandIns};
use super::compared::Compared;
use super::own_commits::is_by_another;
use super::plan::{Landed, Traces};
use super::survey::Survey;
use crate::changes::refs::renewable::next_move;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::workspace::rewrites::DECISIONS_SEARCHED;
use crate::changes::workspace::same_work::{Kinship, Likeness, Work};
use crate::changes::workspace::stack_files::StackFiles;
use crate::{Result, Session};

impl Survey<'_> {
    /// Returns the changes that a ref has and the branch lacks, the earliest first.
    pub(super) fn landed_without_branch(&self, name: &RefName) -> Result<Vec<EntryId>> {
        let session = self.session;
        let tally = &session.loaded.tally;
        let now = session.ref_value(name.as_str())?;
        let next = next_move(tally, name, now).and_then(|it| it.from);
        let Some(value) = next.or(now) else {
            return Ok(Vec::new());
        };
        if self.commits.is_empty() || session.has_ancestor(self.head.tip, value)? {
            return Ok(Vec::new());
        }
        let mut ids = Vec::new();
        let decisions = tally.decisions_back(&Subject::Ref(name.clone()));
        for decision in decisions.into_iter().flatten().take(DECISIONS_SEARCHED) {
            let Some(change) = tally.ref_change(decision.id) else {
                continue;
            };
            if change.rewrite || is_decided_within(session, decision.id, self.head.tip) {
                break;
            }
            if change.carries.is_empty() {
                ids.push(tally.first_version(decision.id));
            }
            let parts = change.carries.iter().rev();
            ids.extend(parts.map(|it| tally.first_version(*it)));
        }
        // Her own may be older than that, or a forge may have merged them.
        for &id in &self.proposed_here {
            if !ids.contains(&id)
                && is_decided_within(session, id, value)
                && !is_decided_within(session, id, self.head.tip)
            {
                ids.push(id);
            }
        }
        ids.reverse();
        Ok(ids)
    }

    /// Compares these landed changes with `commits`. Leaves out those that have nothing to do with the
    /// branch, and those that it is built on.
    pub(crate) fn read_landed(&self, ids: &[EntryId], commits: &[Oid]) -> Result<Vec<Landed>> {
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        let session = self.session;
        let objects = session.loaded.objects();
        let stand_ins = StandIns::read(session)?;
        let branch = Compared::read(objects, commits)?;
        let stack = self.last_stack()?;
        let mut found = Vec::new();
        for &id in ids {
            let Some(change) = ChangeCommits::read(session, id, &stand_ins)? else {
                continue;
            };
            let is_in_stack = stack.contains(&id) && self.proposed_here.contains(&id);
            let mut traces = if is_in_stack {
                self.traces_in_stack(&change, &branch)?
            } else {
                self.traces_of_other(&change, &branch, &stand_ins)?
            };
            if let Some(span) = change.span
                && (is_in_stack || !traces.partners().is_empty())
                && !self.has_in_history(&change)?
            {
                if has_earlier_version(session, &change, &branch, &stand_ins)? {
                    traces = Traces::default();
                }
                found.push(Landed {
                    id,
                    is_in_stack,
                    traces,
                    is_held_by_tip: has_effect(objects, self.whole_tip(), span)?,
                });
            }
        }
        Ok(found)
    }

    /// Returns the change that was last proposed from this branch, and all below it, even decided ones.
    fn last_stack(&self) -> Result<Vec<EntryId>> {
        let files = StackFiles::of(self.session);
        let mut stack = Vec::new();
        let mut next = self.last_change;
        while let Some(id) = next
            && stack.len() < DECISIONS_SEARCHED
        {
            stack.push(files.present_id(id)?);
            next = match files.get(id)? {
                Some(private) => Some(private.lower.id),
                None => self.session.loaded.tally.lower_change(id),
            };
        }
        Ok(stack)
    }

    fn traces_in_stack(&self, change: &ChangeCommits, branch: &Compared<'_>) -> Result<Traces> {
        let session = self.session;
        let mut traces = branch.traces_of(change, Likeness::Probable)?;
        // A script gives all its commits one header, and many the subject "Fix".
        branch.keep_partners(change, &mut traces, |_, work, _| match change.span {
            Some(span) => work.edits_file_of(session.loaded.objects(), span),
            None => Ok(false),
        })?;
        if let Some(proposal) = session.loaded.tally.ref_change(change.id) {
            traces.kin = branch.kin_of(change, &proposal.title, self.request.title.as_deref())?;
        }
        for &commit in &change.own {
            // She has dropped its last commits, and the others have landed as they are.
            if traces.kin.is_empty() && session.has_ancestor(self.head.tip, commit)? {
                traces.kin.push((0, Kinship::Part));
            }
        }
        Ok(traces)
    }

    /// Agents can share a header, so an edited partner needs more evidence.
    fn traces_of_other(
        &self,
        change: &ChangeCommits,
        branch: &Compared<'_>,
        stand_ins: &StandIns,
    ) -> Result<Traces> {
        let mut traces = branch.traces_of(change, Likeness::Certain)?;
        branch.keep_partners(change, &mut traces, |original, work, likeness| {
            Ok(likeness >= Likeness::Unchanged
                || (!is_other_change(self.session, stand_ins, work.commit, change.id)
                    && self.has_edited(change.id, original, work)?))
        })?;
        Ok(traces)
    }

    /// Returns whether she has made `work` of a commit whose header and subject it has.
    fn has_edited(&self, id: EntryId, original: Oid, work: &Work) -> Result<bool> {
        let session = self.session;
        let objects = session.loaded.objects();
        let old = Work::of(objects, original)?;
        if is_by_another(&session.loaded.tally, id, self.member) {
            // With the same committer, it is a part of what the other member has squashed.
            return Ok(old.committer != work.committer && old.shares_an_edit(objects, work)?);
        }
        if old.shares_an_edit(objects, work)? {
            return Ok(true);
        }
        // She has rewritten it on the branch that proposed it, and has gone on under another name.
        for record in StackFiles::of(session).branches()? {
            if record.change == id
                && record.is_from(&session.repo)
                && record.name.starts_with(BRANCHES)
                && let Some(tip) = session.repo.read(&record.name)?
                && session.has_ancestor(tip, work.commit)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Returns whether a commit was proposed, and not as a revision of the `landed` change.
fn is_other_change(session: &Session, stand_ins: &StandIns, commit: Oid, landed: EntryId) -> bool {
    let mut proposals = stand_ins.proposals(session, commit).into_iter();
    proposals.any(|id| replaced_changes(&session.loaded.tally, id).all(|it| it != landed))
}

/// Returns whether the branch has stayed at a version that the change has replaced. Its author has
/// taken nothing out then, and the rules for abandoned commits decide.
fn has_earlier_version(
    session: &Session,
    change: &ChangeCommits,
    branch: &Compared<'_>,
    stand_ins: &StandIns,
) -> Result<bool> {
    if branch.has_copies_of(change)? {
        return Ok(false);
    }
    for old in replaced_changes(&session.loaded.tally, change.id) {
        if let Some(old) = ChangeCommits::read(session, old, stand_ins)?
            && branch.has_copies_of(&old)?
        {
            return Ok(true);
        }
    }
    Ok(false)
}
