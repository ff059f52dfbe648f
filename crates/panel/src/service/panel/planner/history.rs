//! The rejected changes that came before a change. They make loops of revisions end.

use std::collections::BTreeSet;

use git_quorum_core::consensus::{Opinion, Tally};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::Verdict;
use git_quorum_team::changes::versions::replacements::{replaced_changes, successor};
use git_quorum_team::changes::versions::request_versions::{
    last_equal_proposal, rejected_proposals, rejections_of_version, standing_reviews,
};

use super::situation::Situation;
use crate::service::state::memory::Rejection;

/// How many other recent rejections a prompt quotes.
const RELATED: usize = 4;

/// What came before a change.
pub(crate) struct History {
    /// The rejected versions of the same work, the newest first.
    pub(super) versions: Vec<EntryId>,
    /// Other recently rejected changes that share a file with it, and whose work has not landed.
    related: Vec<EntryId>,
    /// How many of the versions were only rebased later. Each counts with its successor as one.
    rebased: usize,
}

impl History {
    /// A version is a change that this one replaces. So is a recent one of the same author, with the
    /// same title and a common file, and one with the same fingerprint. So neither a new branch nor
    /// leaving out `--replaces` starts a new count.
    pub(crate) fn of(
        tally: &Tally,
        change: EntryId,
        (paths, fingerprint): (&BTreeSet<String>, Option<Digest>),
        (rejections, now): (&[&Rejection], i64),
    ) -> Self {
        let is_request = tally.named_request(change).is_some();
        let mut versions = rejected_before(tally, change);
        if is_request {
            add_versions_of_twins(tally, change, rejections, &mut versions);
        }
        let mut related = Vec::new();
        for old in rejections {
            let is_listed = versions.iter().chain(&related).chain([&change]).any(|it| {
                *it == old.change || (is_request && tally.is_same_change(*it, old.change))
            });
            if is_listed
                || old.paths.is_disjoint(paths)
                || !old.is_recent(now)
                || has_landed(tally, old.change)
            {
                continue;
            }
            // The hearing of a request can have retracted the rejection.
            if is_request
                && rejections_of_version(tally, last_equal_proposal(tally, old.change)).is_empty()
            {
                continue;
            }
            let is_repeated = fingerprint.is_some() && old.fingerprint == fingerprint;
            if is_repeated || is_same_work(tally, old.change, change) {
                versions.push(old.change);
            } else if related.len() < RELATED {
                related.push(old.change);
            }
        }
        let all = std::iter::once(&change).chain(&versions);
        let all = Vec::from_iter(all.filter_map(|it| tally.ref_change(*it)));
        let pairs = all.iter().zip(all.iter().skip(1));
        let rebased = pairs
            .filter(|(new, old)| new.change == old.change && new.from != old.from)
            .count();
        Self {
            versions,
            related,
            rebased,
        }
    }

    pub(super) fn rejected_versions(&self) -> usize {
        self.versions.len() - self.rebased
    }

    /// Returns the changes whose findings a reviewer gets.
    pub(crate) fn earlier(&self) -> Vec<EntryId> {
        [&self.versions[..], &self.related].concat()
    }
}

/// Returns the rejected versions that the ledger links to a change, the newest first.
fn rejected_before(tally: &Tally, change: EntryId) -> Vec<EntryId> {
    if tally.named_request(change).is_some() {
        let rejected = rejected_proposals(tally, change).into_iter();
        return rejected.filter(|it| *it != change).collect();
    }
    replaced_changes(tally, change)
        .filter(|old| rejecters(tally, *old).next().is_some())
        .collect()
}

/// Adds the earlier versions of other requests with this very change. Otherwise a new request would
/// shed the findings that the panel has kept.
fn add_versions_of_twins(
    tally: &Tally,
    change: EntryId,
    rejections: &[&Rejection],
    versions: &mut Vec<EntryId>,
) {
    let twins = rejections
        .iter()
        .filter(|it| tally.is_same_change(it.change, change));
    for earlier in twins.flat_map(|it| rejected_before(tally, it.change)) {
        if !versions
            .iter()
            .chain([&change])
            .any(|it| tally.is_same_change(*it, earlier))
        {
            versions.push(earlier);
        }
    }
}

fn is_same_work(tally: &Tally, old: EntryId, new: EntryId) -> bool {
    let [old, new] = [old, new].map(|id| {
        let proposal = tally.proposal(id)?;
        let account = tally.named_request(id).map(|request| &request.account);
        Some((&proposal.author, account, tally.content(proposal).title()))
    });
    old == new
}

/// Returns whether the work of a rejected change was decided after all, in any later version.
fn has_landed(tally: &Tally, old: EntryId) -> bool {
    let last = successor(tally, old).unwrap_or(old);
    let Some(proposal) = tally.proposal(tally.first_version(last)) else {
        return false;
    };
    let seq = tally.dag().entry(proposal.place.entry).seq;
    tally.proposals_by(&proposal.author, seq).any(|later| {
        is_same_work(tally, proposal.id, later.id)
            && tally.is_decided(tally.current_version(later.id))
    })
}

/// Returns the latest reviews that reject a change, also on an equal proposal.
pub(super) fn rejecters(tally: &Tally, change: EntryId) -> impl Iterator<Item = Opinion> + use<> {
    let reviews = standing_reviews(tally, change).into_iter();
    let opinions = Vec::from_iter(reviews.map(|it| Opinion {
        member: it.entry.member.clone(),
        verdict: it.review.verdict,
        entry: it.entry.id,
    }));
    opinions
        .into_iter()
        .filter(|it| it.verdict == Verdict::Reject)
}

/// Returns whether an owner rejects this very change. No review can help it then.
pub(super) fn is_rejected_by_owner(situation: &Situation<'_>, change: EntryId) -> bool {
    rejecters(situation.tally, change).any(|it| situation.charter.is_owner(&it.member))
}
