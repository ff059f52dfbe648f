//! Tells an author's own commits from the copies that other members have proposed of them
//! (`ledger-spec/duties.md`, "Stacks").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};

use super::branch::Branch;
use crate::changes::discussion::former_members::present_name;
use crate::changes::workspace::stack_files::Lower;
use crate::{Result, Session};

/// How many lines of the reflog are read.
const REFLOG_LINES: usize = 1024;

impl Branch {
    /// Forgets the undecided and withdrawn changes of others that end at a commit of the member.
    pub(crate) fn forget_copies(&mut self, session: &Session, member: &MemberName) -> Result<()> {
        let tally = &session.loaded.tally;
        let marks = self.open.iter().chain(&self.lost).chain(&self.withdrawn);
        let of_others = Vec::from_iter(marks.filter(|it| is_by_another(tally, it.id, member)));
        if of_others.is_empty() {
            return Ok(());
        }
        // Others can take a commit from a pushed branch, before its author proposes it.
        let made_here = commits_made_here(session)?;
        let mut copies = Vec::new();
        for other in of_others {
            if made_here.contains(&other.commit) || has_proposed_first(session, member, other)? {
                copies.push(*other);
            }
        }
        self.open.retain(|it| !copies.contains(it));
        self.lost.retain(|it| !copies.contains(it));
        self.withdrawn.retain(|it| !copies.contains(it));
        Ok(())
    }
}

/// Returns the commits that this working tree has made recently.
pub(crate) fn commits_made_here(session: &Session) -> Result<Vec<Oid>> {
    Ok(session.repo.commits_made_here(REFLOG_LINES)?)
}

/// Returns whether a proposal is by another member. A stacked change never is.
pub(crate) fn is_by_another(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    let proposal = tally.proposal(id);
    proposal.is_some_and(|it| present_name(tally, &it.author) != Some(member))
}

/// Returns whether the member has proposed the commit of another change without knowing that change.
///
/// Why her knowledge counts: the other member chooses what his own entry builds on.
pub(super) fn has_proposed_first(
    session: &Session,
    member: &MemberName,
    other: &Lower,
) -> Result<bool> {
    let tally = &session.loaded.tally;
    let dag = tally.dag();
    let Some(theirs) = dag.find(other.id) else {
        return Ok(false);
    };
    let exact = tally.proposals_of(Some(other.commit));
    for own in exact.chain(tally.unsettled()) {
        if own.id != tally.first_version(own.id)
            || is_by_another(tally, own.id, member)
            || dag.reaches(theirs, own.place.entry)
        {
            continue;
        }
        for commit in session.commits_of(own.id)? {
            // A commit that is gone shows nothing.
            if let Ok(true) = session.loaded.objects().is_ancestor(other.commit, commit) {
                return Ok(true);
            }
        }
    }
    Ok(false)
}
