//! The versions of a change (`ledger-spec/view.md`, "Versions"): the revisions that its
//! author made, and the renewals of each. Every command that looks beyond one proposal asks here.

use std::cmp::Reverse;
use std::collections::VecDeque;

use git_quorum_audit::notice_kind::NoticeKind;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{RefProposal, Statement, Verdict};

use super::request_versions::closings_of_version;
use crate::session::Session;

/// How many replacements back earlier versions are looked for.
const REPLACEMENTS: usize = 32;

/// Returns the proposal that `git quorum propose --replaces` made in place of this one, in its
/// latest version. Returns `None` if the ledger does not say which one that is.
///
/// An entry that withdraws one proposal and makes another one replaces the first by the second.
/// A replacement can be replaced too.
pub fn successor(tally: &Tally, id: EntryId) -> Option<EntryId> {
    if !tally.is_withdrawn(id) {
        return None;
    }
    let mut latest = None;
    let mut old = tally.proposal(tally.first_version(id))?;
    loop {
        let first = old.id;
        let seq = tally.dag().entry(old.place.entry).seq;
        let end = last_seq_of_request(tally, first).unwrap_or(u64::MAX);
        let mut later = tally
            .proposals_by(&old.proposer, seq + 1)
            .take_while(|new| tally.dag().entry(new.place.entry).seq <= end);
        let replaces = later.find(|new| {
            tally.first_version(new.id) == new.id && replaced_by(tally, new).any(|it| it == first)
        });
        // A renewal replaces nothing. So each step leads to a later entry, and this ends.
        let Some(new) = replaces else {
            return latest;
        };
        latest = Some(tally.current_version(new.id));
        old = new;
    }
}

/// Returns where in its lane the last proposal for a request is. No later one replaces a version of
/// that request, so a search need not read the rest of the lane. `None` if `id` names no request.
fn last_seq_of_request(tally: &Tally, id: EntryId) -> Option<u64> {
    tally.named_request(id)?;
    let versions = tally.proposals_of_same_request(id).into_iter();
    versions
        .filter_map(|it| Some(tally.dag().entry(tally.proposal(it)?.place.entry).seq))
        .max()
}

/// Returns the changes that a proposal replaces: those of the same author that its entry withdraws.
/// There are several if she has folded changes into one.
///
/// Anybody can sign the withdrawal of another member's change, and that makes no version.
pub(crate) fn replaced_by(tally: &Tally, proposal: &Proposal) -> impl Iterator<Item = EntryId> {
    let entry = tally.dag().entry(proposal.place.entry);
    entry.statements.iter().filter_map(move |statement| {
        let Statement::Withdraw(withdraw) = statement else {
            return None;
        };
        let old = tally.proposal(tally.first_version(withdraw.proposal))?;
        (old.author == proposal.author && tally.is_withdrawn(old.id)).then_some(old.id)
    })
}

/// Returns the changes that a change replaces, directly or through others, the nearest first.
pub fn replaced_changes(tally: &Tally, change: EntryId) -> impl Iterator<Item = EntryId> {
    let mut queue = VecDeque::from([tally.first_version(change)]);
    let all = std::iter::from_fn(move || {
        let id = queue.pop_front()?;
        if let Some(proposal) = tally.proposal(id) {
            queue.extend(replaced_by(tally, proposal));
        }
        Some(id)
    });
    all.skip(1).take(REPLACEMENTS)
}

/// Returns those of the [replaced changes](replaced_changes) that are the same change.
pub(crate) fn replaced_unchanged(tally: &Tally, change: EntryId) -> impl Iterator<Item = EntryId> {
    let first = tally.first_version(change);
    replaced_changes(tally, first).filter(move |old| tally.is_same_change(*old, first))
}

/// Returns the changes that a first version replaces, and the earlier proposals for its request, the
/// newest first. A request that was reopened, or that another machine proposes, replaces nothing.
pub(crate) fn earlier_versions(tally: &Tally, first: EntryId) -> Vec<EntryId> {
    let dag = tally.dag();
    let mut versions = tally.proposals_of_same_request(first);
    versions.retain(|old| match (dag.find(first), dag.find(*old)) {
        (Some(new), Some(old)) => new != old && dag.reaches(old, new),
        _ => false,
    });
    versions.extend(replaced_changes(tally, first));
    versions.sort_by_key(|it| Reverse(dag.find(*it)));
    versions.dedup();
    versions
}

/// Returns every proposal of the same edits as `id`: its renewals, and the revisions before it that
/// differ only in their commits or their words, with their renewals.
pub(crate) fn versions_with_same_edits(
    tally: &Tally,
    id: EntryId,
) -> impl Iterator<Item = EntryId> {
    let first = tally.first_version(id);
    replaced_changes(tally, first)
        .filter(move |old| tally.is_same_change(*old, first))
        .chain([first])
        .flat_map(|change| tally.versions(change))
}

/// Returns the [replaced changes](replaced_changes) at which a reader's patch may start. They end before
/// a closed one, because all that it has was refused, and must be read again.
pub(crate) fn versions_to_compare(tally: &Tally, id: EntryId) -> impl Iterator<Item = EntryId> {
    replaced_changes(tally, id).take_while(|old| closings_of_version(tally, *old).is_empty())
}

/// Returns the last earlier version for the same ref that a member has approved or rejected. That is
/// the very proposal which she judged, so it can be a renewal. A member who abstains has read nothing.
pub(crate) fn judged_before(tally: &Tally, id: EntryId, member: &MemberName) -> Option<EntryId> {
    let new = tally.ref_change(id)?;
    versions_to_compare(tally, id)
        .filter(|old| {
            tally
                .ref_change(*old)
                .is_some_and(|old| are_comparable(old, new))
        })
        .find_map(|old| judged_version(tally, old, member))
}

/// Returns the last earlier version for the same ref on which a member has commented. Returns `None`
/// if she has judged that version or a later one. The notices of her tools do not count.
pub(crate) fn commented_before(tally: &Tally, id: EntryId, member: &MemberName) -> Option<EntryId> {
    let new = tally.ref_change(id)?;
    for old in versions_to_compare(tally, id) {
        if !tally
            .ref_change(old)
            .is_some_and(|it| are_comparable(it, new))
        {
            continue;
        }
        if judged_version(tally, old, member).is_some() {
            return None;
        }
        let own = tally
            .versions(old)
            .flat_map(|version| tally.comments(version))
            .filter(|(entry, it)| entry.member == *member && NoticeKind::of(&it.text).is_none())
            .max_by_key(|(entry, _)| entry.seq);
        if let Some((_, comment)) = own {
            return Some(comment.proposal);
        }
    }
    None
}

fn are_comparable(old: &RefProposal, new: &RefProposal) -> bool {
    // A version that only creates the ref may have had no patch.
    old.name == new.name && old.from.is_some() == new.from.is_some()
}

fn judged_version(tally: &Tally, change: EntryId, member: &MemberName) -> Option<EntryId> {
    let mut opinions = tally.opinions(change).into_iter();
    let own = opinions.find(|it| it.member == *member && it.verdict != Verdict::Abstain)?;
    let entry = tally.dag().entry(tally.dag().find(own.entry)?);
    entry
        .statements
        .iter()
        .find_map(|statement| match statement {
            Statement::Review(it) if tally.first_version(it.proposal) == change => {
                Some(it.proposal)
            }
            _ => None,
        })
}

/// Returns the changes that replace a change, directly or through others, the newest first.
pub fn revisions(tally: &Tally, change: EntryId) -> impl Iterator<Item = EntryId> {
    let last = tally.first_version(successor(tally, change).unwrap_or(change));
    let back = [last].into_iter().chain(replaced_changes(tally, last));
    back.take_while(move |id| *id != change).filter(move |id| {
        replaced_changes(tally, *id).any(|old| old == tally.first_version(change))
    })
}

impl Session {
    /// See [`successor`].
    pub(crate) fn successor(&self, id: EntryId) -> Option<EntryId> {
        successor(&self.loaded.tally, id)
    }
}
