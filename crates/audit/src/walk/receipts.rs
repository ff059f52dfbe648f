//! Step 2 of the walk: checks the receipts of one proposal.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Period, Signed, Tally};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{Receipt, RefProposal, Tip, limits};
use git_quorum_repository::repo::{Objects, RepoError};
use git_quorum_repository::store::{
    BindingError, MergedOnto, check_binding, lists_authors, merged_onto,
};
use serde::{Deserialize, Serialize};

use super::absent::{Absent, Reach};
use super::line::{Line, PositionsRead};
use super::model::ReceiptCode;
use super::vetoes::Vetoes;

/// The most ranges that a member may name for one proposal.
const RANGES: usize = 4;

/// How the objects of a receipt compare. No later entry or commit changes that.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Comparison {
    ProposalDiffers,
    TreeDiffers,
    Exact,
}

/// A receipt, and what the walk has found out about it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct CheckedReceipt {
    pub receipt: Receipt,
    pub code: ReceiptCode,
    /// `None` unless the receipt fits because of this follow-up.
    pub follow_up: Option<EntryId>,
    pub is_on_checked_tree: bool,
    /// `None` if the objects were not compared yet, or some are missing.
    pub comparison: Option<Comparison>,
}

/// The receipts of one proposal, and what their codes rest on.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct CheckedProposal {
    /// The different receipts, sorted.
    pub receipts: Vec<CheckedReceipt>,
    pub positions: PositionsRead,
    pub absent: Vec<Absent>,
}

impl CheckedProposal {
    pub(crate) fn find(&self, receipt: &Receipt) -> Option<&CheckedReceipt> {
        let found = self.receipts.binary_search_by(|it| it.receipt.cmp(receipt));
        self.receipts.get(found.ok()?)
    }
}

/// Everything that the check of a receipt reads.
pub(super) struct Checker<'a> {
    pub tally: &'a Tally,
    pub objects: &'a Objects,
    pub period: &'a Period,
    pub line: &'a Line,
    /// The positions that this ledger answers for.
    pub bounds: &'a RangeInclusive<usize>,
    pub vetoes: &'a Vetoes,
    pub reach: &'a Reach<'a>,
}

/// A receipt that meets conditions 1 to 6, which need no trees.
struct Timely<'a> {
    change: &'a RefProposal,
    after: usize,
    early_tips: Vec<Signed<'a, Tip>>,
}

impl<'a> Checker<'a> {
    /// Checks all receipts of a proposal. Repeats no merge that `earlier` has made.
    pub(crate) fn check(
        &self,
        id: EntryId,
        earlier: &CheckedProposal,
    ) -> Result<CheckedProposal, RepoError> {
        let signed = self.tally.receipts_for(id);
        let mut checked = CheckedProposal {
            positions: self.positions_named(id),
            ..CheckedProposal::default()
        };
        for (receipt, is_read) in self.receipts_to_read(&signed) {
            let mut found = CheckedReceipt {
                receipt,
                code: ReceiptCode::Ignored,
                follow_up: None,
                is_on_checked_tree: false,
                comparison: earlier.find(&receipt).and_then(|it| it.comparison),
            };
            if is_read {
                found.code = match self.check_statements(receipt)? {
                    Ok(timely) => self.check_trees(&mut found, timely, &mut checked.absent)?,
                    Err(code) => code,
                };
            }
            checked.receipts.push(found);
        }
        // A walk keeps one of these for each merge, and most have a single receipt.
        checked.receipts.shrink_to_fit();
        Ok(checked)
    }

    /// Returns the different receipts, each with whether the walk reads it.
    fn receipts_to_read(&self, signed: &[Signed<'_, Receipt>]) -> BTreeMap<Receipt, bool> {
        let mut by_member: BTreeMap<&MemberName, BTreeSet<&Receipt>> = BTreeMap::new();
        for it in signed {
            by_member.entry(it.member).or_default().insert(it.statement);
        }
        let mut receipts = BTreeMap::new();
        for it in signed {
            let keeps_limit = by_member
                .get(it.member)
                .is_some_and(|all| all.len() <= RANGES);
            let is_read = receipts.entry(*it.statement).or_insert(false);
            *is_read |= keeps_limit || self.clearance_with(*it).is_some();
        }
        receipts
    }

    /// Returns the clearance in whose entry a receipt stands, if there is one.
    fn clearance_with(&self, receipt: Signed<'_, Receipt>) -> Option<EntryId> {
        let id = self.tally.dag().entry(receipt.place.entry).id;
        (self.tally.is_for_forge(id) && self.tally.is_decided(id)).then_some(id)
    }

    /// Returns the positions of the commits that a proposal and the statements about it name.
    fn positions_named(&self, id: EntryId) -> PositionsRead {
        let tally = self.tally;
        let mut commits = Vec::from_iter(tally.ref_change(id).and_then(|change| change.from));
        commits.extend(tally.tips_for(id).iter().map(|it| it.statement.commit));
        commits.extend(tally.revocations(id).iter().map(|it| it.statement.commit));
        for receipt in tally.receipts_for(id) {
            commits.extend([receipt.statement.before, receipt.statement.after]);
        }
        commits.sort();
        let mut positions = PositionsRead::default();
        for commit in commits {
            positions.add(self.line, commit);
        }
        positions
    }

    /// Checks conditions 1 to 6. The inner error is the code of the first one that fails.
    fn check_statements(
        &self,
        receipt: Receipt,
    ) -> Result<Result<Timely<'a>, ReceiptCode>, RepoError> {
        let tally = self.tally;
        let id = receipt.proposal;
        let (before, after) = match self.line.range(receipt.before, receipt.after) {
            Some((b, a)) if self.bounds.contains(&b) && self.bounds.contains(&a) => (b, a),
            _ => return Ok(Err(ReceiptCode::NotOnBranch)),
        };
        let change = match tally.ref_change(id) {
            Some(change) if tally.is_decided(id) => change,
            _ => return Ok(Err(ReceiptCode::NotCleared)),
        };
        let is_early = |commit| self.line.position(commit).is_some_and(|it| it <= before);
        let mut early_tips = tally.tips_for(id);
        early_tips.retain(|tip| is_early(tip.statement.commit));
        if !tally.are_from_quorum(early_tips.iter().copied()) {
            return Ok(Err(ReceiptCode::ClearedLate));
        }
        let listing = self.tips_that_list(&early_tips, self.line.between(before, after))?;
        if !tally.are_from_quorum(listing.iter().copied()) {
            return Ok(Err(ReceiptCode::OtherCommits));
        }
        if self.is_revoked(id, listing, after) {
            return Ok(Err(ReceiptCode::Revoked));
        }
        if !change.from.is_some_and(is_early) {
            return Ok(Err(ReceiptCode::WrongFrom));
        }
        Ok(Ok(Timely {
            change,
            after,
            early_tips,
        }))
    }

    /// Returns the tips that list a range. No tip counts if a seen commit is inside the range.
    fn tips_that_list(
        &self,
        tips: &[Signed<'a, Tip>],
        range: &[Oid],
    ) -> Result<Vec<Signed<'a, Tip>>, RepoError> {
        let mut listing = tips.to_vec();
        let inside = match range {
            [] | [_] => return Ok(listing),
            [inside @ .., _] => inside,
        };
        let is_seen = |commit: &Oid| self.tally.is_seen(self.period, *commit);
        // No tip can list a longer range, so the limit only saves work.
        if range.len() > limits::AUTHORS || inside.iter().any(is_seen) {
            return Ok(Vec::new());
        }
        let mut authors: Vec<Digest> = Vec::new();
        for commit in range {
            match self.objects.outline(*commit)?.author {
                Some(author) => authors.push(author),
                None => return Ok(Vec::new()),
            }
        }
        authors.sort();
        listing.retain(|tip| lists_authors(tip.statement, &authors));
        Ok(listing)
    }

    fn is_revoked(&self, id: EntryId, mut tips: Vec<Signed<'_, Tip>>, after: usize) -> bool {
        let tally = self.tally;
        for veto in self.vetoes.applying(tally, id, after) {
            tips.retain(|tip| tally.knows_answer(tip.place, id, veto));
        }
        let is_too_late = |commit| self.line.position(commit).is_some_and(|it| it >= after);
        let mut revocations = tally.revocations(id);
        revocations.retain(|it| !is_too_late(it.statement.commit));
        !tally.are_from_quorum(tips) || tally.are_from_least_quorum(revocations)
    }

    /// Checks conditions 7 and 8, and returns the code. Completes the other fields of `found`.
    fn check_trees(
        &self,
        found: &mut CheckedReceipt,
        mut timely: Timely<'_>,
        absent: &mut Vec<Absent>,
    ) -> Result<ReceiptCode, RepoError> {
        let tree = self.objects.outline(found.receipt.after)?.tree;
        if found.comparison.is_none() {
            match self.compare(found.receipt, timely.change, tree) {
                Ok(comparison) => found.comparison = Some(comparison),
                Err(error) => absent.push(self.reach.excuse(error, timely.change.to)?),
            }
        }
        match found.comparison {
            None | Some(Comparison::ProposalDiffers) => Ok(ReceiptCode::ProposalDiffers),
            Some(Comparison::Exact) => {
                let has_tree = |tip: &Tip| tip.head.as_ref().is_some_and(|it| it.tree == tree);
                timely.early_tips.retain(|tip| has_tree(tip.statement));
                found.is_on_checked_tree = self.tally.are_from_quorum(timely.early_tips);
                Ok(ReceiptCode::Fits)
            }
            Some(Comparison::TreeDiffers) => {
                found.follow_up = self.follow_up(found.receipt, timely.after, tree, absent)?;
                match found.follow_up {
                    Some(_) => Ok(ReceiptCode::Fits),
                    None => Ok(ReceiptCode::TreeDiffers),
                }
            }
        }
    }

    fn compare(
        &self,
        receipt: Receipt,
        change: &RefProposal,
        tree: Oid,
    ) -> Result<Comparison, RepoError> {
        if !self.matches_objects(receipt.proposal)? {
            return Ok(Comparison::ProposalDiffers);
        }
        if merged_onto(self.objects, change, receipt.before)? == MergedOnto::Tree(tree) {
            Ok(Comparison::Exact)
        } else {
            Ok(Comparison::TreeDiffers)
        }
    }

    fn matches_objects(&self, id: EntryId) -> Result<bool, RepoError> {
        match check_binding(self.tally, self.objects, id) {
            Ok(()) => Ok(true),
            Err(BindingError::Objects(error)) if !error.is_about_content() => Err(error),
            Err(_) => Ok(false),
        }
    }

    /// Returns the cleared follow-up of a receipt, or the one with the lowest id. `after` and
    /// `tree` are the position and the tree of the receipt's `after`.
    fn follow_up(
        &self,
        receipt: Receipt,
        after: usize,
        tree: Oid,
        absent: &mut Vec<Absent>,
    ) -> Result<Option<EntryId>, RepoError> {
        let tally = self.tally;
        let candidates: BTreeSet<_> = tally
            .receipts_for(receipt.proposal)
            .into_iter()
            .filter(|signed| *signed.statement == receipt)
            .filter_map(|signed| self.clearance_with(signed))
            .collect();
        for id in candidates {
            let Some(RefProposal {
                from, to: Some(to), ..
            }) = tally.ref_change(id)
            else {
                continue;
            };
            let stopping = self.vetoes.stopping(tally, id, after);
            let is_stopped = stopping
                .iter()
                .any(|veto| tally.owners_answers(id, *veto).is_empty());
            if is_stopped
                || *from != Some(receipt.before)
                || tally.period_of(id).as_ref() != Some(self.period)
            {
                continue;
            }
            match self.matches_objects(id) {
                Ok(true) if self.objects.tree_of(*to)? == tree => return Ok(Some(id)),
                Ok(_) => {}
                Err(error) => absent.push(self.reach.excuse(error, Some(*to))?),
            }
        }
        Ok(None)
    }
}
