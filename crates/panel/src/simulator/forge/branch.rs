//! The walk of the simulated branch (`ledger-spec/pull-requests.md`, section 7), as a [`History`].

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::walk::ReceiptCode;
use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Head, Receipt, limits};
use git_quorum_forge::Request;
use git_quorum_forge_ci::workflows::{Expectation, Occasion, Versions, Workflows};
use git_quorum_repository::store::lists_authors;
use git_quorum_team::{Error, Result};

use super::git::{Git, tree_id};
use super::site::Site;
use crate::service::forge::requests::RequestSettings;
use crate::service::forge::requests::reconciler::{HeadFacts, History};
use crate::simulator::panel::{Ledger, OWNER, name};

/// The text of a line that makes its tree too odd to be merged.
pub(crate) const MALFORMED: &str = "malformed";

pub(crate) const LOCK_FILE: &str = "Cargo.lock";

/// The branch at one value.
pub(crate) struct Branch<'a> {
    site: &'a Site,
    ledger: &'a Ledger,
    /// The heads that the panel's clone has.
    fetched: &'a BTreeSet<Oid>,
    period: &'a Period,
    tally: &'a Tally,
    git: &'a Git,
    value: Oid,
    line: Vec<Oid>,
    pub codes: BTreeMap<Receipt, ReceiptCode>,
    /// The chosen receipts, the newest first.
    pub chosen: Vec<Receipt>,
}

impl<'a> Branch<'a> {
    pub(crate) fn walk(
        site: &'a Site,
        ledger: &'a Ledger,
        fetched: &'a BTreeSet<Oid>,
        period: &'a Period,
        value: Oid,
    ) -> Self {
        let tally = &ledger.tally;
        let mut branch = Self {
            site,
            ledger,
            fetched,
            period,
            tally,
            git: &site.git,
            value,
            line: site.git.line(value),
            codes: BTreeMap::new(),
            chosen: Vec::new(),
        };
        for after in tally.commits_of_receipts(period) {
            for receipt in tally.receipts_at(period, after) {
                if !branch.codes.contains_key(receipt.statement) {
                    let code = branch.check(receipt.statement);
                    branch.codes.insert(*receipt.statement, code);
                }
            }
        }
        // No schedule makes ranges for which the longest one is the wrong choice.
        let mut fitting = Vec::from_iter(branch.codes.keys().copied());
        fitting.retain(|it| branch.codes[it] == ReceiptCode::Fits);
        fitting.sort_by_key(|it| std::cmp::Reverse(branch.position(it.before)));
        fitting.sort_by_key(|it| branch.position(it.after));
        let mut unexplained = branch.position(value);
        for receipt in fitting.into_iter().rev() {
            if branch.position(receipt.after) <= unexplained {
                unexplained = branch.position(receipt.before);
                branch.chosen.push(receipt);
            }
        }
        branch
    }

    fn check(&self, receipt: &Receipt) -> ReceiptCode {
        let tally = self.tally;
        let id = receipt.proposal;
        let (b, a) = match (self.position(receipt.before), self.position(receipt.after)) {
            (Some(b), Some(a)) if b < a => (b, a),
            _ => return ReceiptCode::NotOnBranch,
        };
        if !tally.is_decided(id) {
            return ReceiptCode::NotCleared;
        }
        let is_early = |commit| self.position(commit).is_some_and(|it| it <= b);
        let is_too_late = |commit| self.position(commit) >= Some(a);
        let mut tips = tally.tips_for(id);
        tips.retain(|tip| is_early(tip.statement.commit));
        if !tally.are_from_quorum(tips.clone()) {
            return ReceiptCode::ClearedLate;
        }
        if a > b + 1 {
            let range = self.line[b + 1..=a].iter();
            let mut authors = Vec::from_iter(range.map(|it| self.git.commits[it].author));
            authors.sort();
            let mut inside = self.line[b + 1..a].iter();
            let has_seen = inside.any(|it| tally.is_seen(self.period, *it));
            tips.retain(|tip| !has_seen && lists_authors(tip.statement, &authors));
        }
        if !tally.are_from_quorum(tips.clone()) {
            return ReceiptCode::OtherCommits;
        }
        for veto in tally.vetoes(self.period) {
            if tally.is_veto_about(veto.statement, id) && !is_too_late(veto.statement.commit) {
                tips.retain(|tip| tally.knows_answer(tip.place, id, veto.place));
            }
        }
        let mut revocations = tally.revocations(id);
        revocations.retain(|it| !is_too_late(it.statement.commit));
        if !tally.are_from_quorum(tips) || tally.are_from_least_quorum(revocations) {
            return ReceiptCode::Revoked;
        }
        if !is_early(self.ledger.commits_of(id).0) {
            return ReceiptCode::WrongFrom;
        }
        self.check_trees(receipt)
    }

    fn check_trees(&self, receipt: &Receipt) -> ReceiptCode {
        let tally = self.tally;
        let id = receipt.proposal;
        if !self.matches(id).unwrap_or(false) {
            return ReceiptCode::ProposalDiffers;
        }
        let tree = self.git.tree(receipt.after);
        let mut equal = tally.receipts_for(id);
        equal.retain(|it| it.statement == receipt);
        let mut entries = equal.iter().map(|it| tally.dag().entry(it.place.entry).id);
        let has_follow_up = entries.any(|it| {
            tally.is_follow_up(it) && tally.is_decided(it) && {
                let (from, to) = self.ledger.commits_of(it);
                from == receipt.before && self.git.tree(to) == tree
            }
        });
        if has_follow_up || self.merged_onto(id, receipt.before).unwrap() == Some(tree) {
            ReceiptCode::Fits
        } else {
            ReceiptCode::TreeDiffers
        }
    }

    pub(crate) fn open_gaps(&self) -> Vec<Oid> {
        let mut ranges = Vec::from_iter(self.chosen.iter().map(|it| (it.before, it.after)));
        for it in self.tally.acknowledgements(self.period) {
            ranges.extend(it.statement.from.zip(it.statement.to));
        }
        let mut gaps = self.line[1..].to_vec();
        for (before, after) in ranges {
            let covered = self.position(before)..self.position(after);
            gaps.retain(|gap| !covered.contains(&self.position(*gap).map(|it| it - 1)));
        }
        gaps
    }
}

impl History for Branch<'_> {
    fn position(&self, commit: Oid) -> Option<usize> {
        self.line.iter().position(|it| *it == commit)
    }

    fn ends_range(&self, commit: Oid) -> bool {
        self.chosen.iter().any(|it| it.after == commit)
    }

    fn merged_at(&self, proposal: EntryId) -> Option<usize> {
        let receipt = self.chosen.iter().find(|it| it.proposal == proposal)?;
        self.position(receipt.after)
    }

    fn needs_follow_up(&self, receipt: &Receipt) -> bool {
        self.codes.get(receipt) == Some(&ReceiptCode::TreeDiffers)
            && self.open_gaps().contains(&receipt.after)
    }

    fn newest_gaps(&self, count: usize) -> Vec<Oid> {
        self.open_gaps().into_iter().rev().take(count).collect()
    }

    fn pauses_merges(&self) -> Result<bool> {
        Ok(self.open_gaps().into_iter().any(|gap| {
            let parent = self.git.commits[&gap].parents[0];
            let rules = (self.ledger.charter(), self.period);
            self.git.touched(rules, parent, gap).contains(&name(OWNER))
        }))
    }

    fn head(&self, commit: Oid) -> Result<Option<HeadFacts>> {
        if !self.fetched.contains(&commit) {
            return Ok(None);
        }
        let merge_base = self.git.merge_base(commit, self.value);
        let own = self.git.between(merge_base.unwrap_or(commit), commit);
        let own = own.iter().map(|it| &self.git.commits[it]);
        let (merges, plain): (Vec<_>, Vec<_>) = own.partition(|it| it.parents.len() > 1);
        let mut authors = Vec::from_iter(plain.iter().map(|it| it.author));
        authors.sort();
        if authors.len() > limits::AUTHORS {
            authors.clear();
        }
        Ok(Some(HeadFacts {
            head: Head {
                authors,
                commit,
                tree: self.git.tree(commit),
            },
            merge_base,
            brings_merge: !merges.is_empty(),
        }))
    }

    fn tree_of(&self, commit: Oid) -> Result<Oid> {
        let found = self.git.commits.get(&commit).map(|it| it.tree);
        found.ok_or_else(|| Error::internal("A commit is missing."))
    }

    fn expected_ci(
        &self,
        settings: &RequestSettings,
        request: &Request,
        commits: Versions<Oid>,
    ) -> Result<Expectation> {
        let workflows = |commit| {
            let mut all = Workflows::default();
            for (path, text) in self.git.files(commit) {
                if let Some(file) = path.strip_prefix(".github/workflows/") {
                    all.add(settings.forge.kind, file, text);
                }
            }
            all
        };
        let versions = Versions {
            target: &workflows(commits.target),
            base: &workflows(commits.base),
            head: &workflows(commits.head),
        };
        let changed = self.git.changed_paths(commits.base, commits.head);
        let paths = Vec::from_iter(changed.into_iter().map(str::to_owned));
        Ok(Expectation::of(
            versions,
            &Occasion::of(request, &paths),
            &settings.ci_choice(),
        ))
    }

    fn matches(&self, proposal: EntryId) -> Result<bool> {
        let (from, to) = self.ledger.commits_of(proposal);
        self.tree_of(to)?;
        let claimed = self.tally.ref_change(proposal).unwrap().change;
        Ok(self.git.commits[&to].parents == [from] && claimed == self.git.change(from, to))
    }

    fn merged_onto(&self, proposal: EntryId, commit: Oid) -> Result<Option<Oid>> {
        let change = self.ledger.commits_of(proposal);
        self.tree_of(change.1)?;
        if self.git.adds(change, MALFORMED) {
            return Ok(None);
        }
        Ok(self.git.merge(change, commit).as_ref().map(tree_id))
    }

    fn before_merge(&self, _: EntryId, after: Oid) -> Result<Option<Oid>> {
        let mut merges = self.site.merges.iter();
        Ok(match merges.find(|it| it.after == after) {
            Some(merge) => Some(merge.before),
            None => self.git.commits[&after].parents.first().copied(),
        })
    }

    fn unsafe_merges(&self, base: Oid, head: Oid) -> Result<Vec<String>> {
        let changes_it = |tip| self.git.changed_paths(base, tip).contains(LOCK_FILE);
        if changes_it(head) && changes_it(self.value) {
            return Ok(vec![LOCK_FILE.to_owned()]);
        }
        Ok(Vec::new())
    }

    fn paths_of(&self, proposal: EntryId) -> Result<Vec<String>> {
        let (from, to) = self.ledger.commits_of(proposal);
        Ok(self
            .git
            .changed_paths(from, to)
            .into_iter()
            .map(str::to_owned)
            .collect())
    }

    fn adds_packages(&self, proposal: EntryId) -> Result<bool> {
        let (from, to) = self.ledger.commits_of(proposal);
        Ok(self.git.changed_paths(from, to).contains(LOCK_FILE))
    }
}
