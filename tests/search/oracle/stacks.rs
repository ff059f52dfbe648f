//! The oracle's reading of sections 1 and 2 of `ledger-spec/stacks.md`, and the search for a change
//! that lands twice, or before a change below it.

use std::collections::BTreeSet;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{RefProposal, Statement};

use super::{Oracle, Place, Vote, decisions};

impl Oracle {
    /// Returns the parts of a batch, or else the proposal itself.
    pub(super) fn brought_by(&self, decided: EntryId) -> Vec<EntryId> {
        match self.change(decided) {
            Some(change) if !change.carries.is_empty() => change.carries.clone(),
            _ => vec![decided],
        }
    }

    fn brings(&self, decided: EntryId, first: EntryId) -> bool {
        let changes = self.brought_by(decided);
        changes.iter().any(|it| self.first_version(*it) == first)
    }

    /// Section 1. Returns the base of the ground, or `None` if `p` is no valid stacked proposal.
    /// Assumes that its base is a valid, known proposal of the same chain, and is not decided.
    pub(super) fn ground(
        &self,
        charter: EntryId,
        p: &RefProposal,
        votes: &[Vote],
    ) -> Option<EntryId> {
        let is_own_move = |it: &RefProposal| {
            it.name.as_str().starts_with("refs/heads/")
                && it.from.is_some()
                && it.to.is_some()
                && !it.rewrite
                && it.renews.is_none()
                && it.carries.is_empty()
        };
        let lower = self.change(p.base).unwrap();
        let is_allowed = self.version(charter) >= 5 && self.charter(charter).rules().carry_over;
        if !is_allowed || !is_own_move(p) || !is_own_move(lower) || p.from != lower.to {
            return None;
        }
        let quorums = self.quorums(votes, true);
        let decided = BTreeSet::from_iter(quorums.into_iter().map(|(_, _, id)| id));
        let mut below = vec![];
        let mut base = p.base;
        let ground = loop {
            if Some(base) == self.root(charter, &p.name) || decided.contains(&base) {
                break base;
            }
            if let Some(lowest) = decided.iter().find(|it| self.brings(**it, base)) {
                break *lowest;
            }
            below.push(base);
            base = self.change(base).unwrap().base;
        };
        (below.len() <= 16).then_some(ground)
    }

    /// Records the ground of the statement, if it is a valid stacked proposal.
    pub(super) fn record_ground(&mut self, at: Place) {
        let (Statement::Propose(p), Ok(())) = (self.statement(at), self.verdicts[&at]) else {
            return;
        };
        let charter = self.said[&at.0].charter;
        let votes = self.valid_votes(&self.known(at));
        if Some(p.base) != self.root(charter, &p.name) && !self.is_decided(p.base, &votes) {
            let ground = self.ground(charter, p, &votes).unwrap();
            self.grounds.insert(at.0, ground);
        }
    }

    /// Returns a base and those before it, the latest first. The last one is the root.
    fn way_back(&self, base: EntryId) -> Vec<EntryId> {
        std::iter::successors(Some(base), |it| Some(self.change(*it)?.base)).collect()
    }

    /// Section 2. Returns whether a renewal or batch on `base` can bring a stacked proposal.
    pub(super) fn can_bring_stacked(&self, first: EntryId, base: EntryId) -> bool {
        let way = self.way_back(base);
        let Some(distance) = way.iter().position(|it| *it == self.grounds[&first]) else {
            return false;
        };
        let lower = self.change(first).unwrap().base;
        distance <= 256
            && !way[..distance].iter().any(|it| self.brings(*it, first))
            && way[..=distance].iter().any(|it| self.brings(*it, lower))
    }
}

/// Returns a decision of the tally that brings a change a second time, or before a change that it
/// builds on. Follows `base` alone, and knows nothing of grounds.
pub(super) fn decision_out_of_order(tally: &Tally, oracle: &Oracle) -> Option<EntryId> {
    decisions(tally).into_keys().find(|id| {
        let Some(decided) = oracle.change(*id) else {
            return false;
        };
        let mut landed = oracle.way_back(decided.base);
        for earlier in landed.clone() {
            let changes = oracle.brought_by(earlier).into_iter();
            landed.extend(changes.map(|it| oracle.first_version(it)));
        }
        oracle.brought_by(*id).into_iter().any(|change| {
            let first = oracle.first_version(change);
            let below = oracle.way_back(oracle.change(first).unwrap().base);
            landed.contains(&first) || !below.iter().all(|it| landed.contains(it))
        })
    })
}

/// What the random ledgers must show.
pub const CASES: [&str; 9] = [
    "a stacked change that a renewal brings",
    "a stacked change that a batch brings",
    "the third level of a stack lands",
    "a ground whose base brings the lower change",
    "a stack on a change from before the upgrade",
    "a stack that is too high",
    "a vote for a stacked proposal",
    "a renewal or batch before the lower change",
    "a renewal or batch of a stacked change that has landed",
];

/// Returns the cases that occur in a ledger.
pub(super) fn cases(tally: &Tally, oracle: &Oracle) -> BTreeSet<&'static str> {
    let is_stacked = |id: &EntryId| oracle.grounds.contains_key(id);
    let votes = Vec::from_iter(oracle.verdicts.keys().filter_map(|at| oracle.vote(*at)));
    let proposals = oracle.verdicts.keys().filter(|at| at.1 == 0);
    let proposals = Vec::from_iter(proposals.filter_map(|at| Some((at.0, oracle.change(at.0)?))));
    let mut found = BTreeSet::new();
    for (id, ground) in &oracle.grounds {
        let lower = oracle.change(*id).unwrap().base;
        let mut occurring = vec![
            (
                "a ground whose base brings the lower change",
                oracle.brings(*ground, lower),
            ),
            (
                "a stack on a change from before the upgrade",
                oracle.version(oracle.said[&lower].charter) < 5,
            ),
            (
                "a vote for a stacked proposal",
                votes.iter().any(|it| it.proposal == *id),
            ),
        ];
        for (other, change) in &proposals {
            let is_valid = oracle.verdicts[&(*other, 0)].is_ok();
            let brings = other != id && oracle.brings(*other, *id);
            let lands = brings && tally.is_decided(*other);
            let follows = |first| {
                let mut way = oracle.way_back(change.base).into_iter();
                way.any(|it| oracle.brings(it, first))
            };
            occurring.extend([
                (
                    "a stacked change that a renewal brings",
                    lands && change.renews.is_some(),
                ),
                (
                    "a stacked change that a batch brings",
                    lands && change.renews.is_none(),
                ),
                (
                    "the third level of a stack lands",
                    lands && is_stacked(&lower),
                ),
                (
                    "a stack that is too high",
                    !is_valid && change.base == *id && tally.undecided_below(*id).count() == 16,
                ),
                (
                    "a renewal or batch before the lower change",
                    brings && !follows(lower),
                ),
                (
                    "a renewal or batch of a stacked change that has landed",
                    brings && follows(*id),
                ),
            ]);
        }
        found.extend(occurring.into_iter().filter(|it| it.1).map(|it| it.0));
    }
    found
}
