//! Runs the steps of a walk in order, and repeats only the work that has become stale.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Objects, RepoError};
use serde::{Deserialize, Serialize};

use super::absent::{Absent, Reach, may_any_have_arrived};
use super::choice::{choose, gap_positions, only_extend};
use super::coverage::{Coverage, acknowledgements_to_read, describe};
use super::handover::{Handover, Inherited};
use super::line::{Line, Removed};
use super::model::{Acknowledgement, Merge, ReceiptCode};
use super::news::{EntriesRead, News};
use super::receipts::{CheckedProposal, CheckedReceipt, Checker, Comparison};
use super::rewrite::Losses;
use super::vetoes::{PlacedVeto, Vetoes};
use crate::in_parts;

/// How many items are looked up in a long ledger before the memory for them is freed.
const AT_ONCE: usize = 512;

/// What a walk reads, apart from the value of the branch.
#[derive(Clone, Copy)]
pub(super) struct Sources<'a> {
    pub tally: &'a Tally,
    pub objects: &'a Objects,
    pub period: &'a Period,
}

/// The findings of a walk, and what they rest on.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct State {
    /// `None` before the first walk.
    pub entries: Option<EntriesRead>,
    pub line: Line,
    /// The highest position that this ledger answers for. Only an old ledger has such a limit.
    limit: Option<usize>,
    pub proposals: BTreeMap<EntryId, CheckedProposal>,
    vetoes: BTreeSet<PlacedVeto>,
    /// The commits that tips name, and that have no position.
    unplaced_tips: BTreeSet<Oid>,
    inherited: Option<Inherited>,
    /// The chosen receipts, oldest first.
    pub merges: Vec<Merge>,
    coverage: Coverage,
    pub losses: Losses,
}

impl State {
    /// Returns the state from which a first walk starts.
    pub(crate) fn new(period: &Period) -> Self {
        Self {
            entries: None,
            line: Line::empty(period.start),
            limit: None,
            proposals: BTreeMap::new(),
            vetoes: BTreeSet::new(),
            unplaced_tips: BTreeSet::new(),
            inherited: None,
            merges: Vec::new(),
            coverage: Coverage::default(),
            losses: Losses::default(),
        }
    }

    /// Walks the branch from this value. Returns `false` if nothing had to be checked again. After
    /// an error, the state must be dropped.
    pub(crate) fn update(
        &mut self,
        sources: Sources<'_>,
        value: Option<Oid>,
    ) -> Result<bool, RepoError> {
        let Sources {
            tally,
            objects,
            period,
        } = sources;
        let earlier = self.entries.replace(EntriesRead::of(tally));
        let mut news = earlier.and_then(|it| it.news(tally, period, value));
        if news.as_ref().is_some_and(News::is_empty)
            && self.line.value() == value
            && !self.absent().any(|it| it.may_have_arrived(objects))
        {
            return Ok(false);
        }

        let removed = self.line.move_to(objects, value)?;
        let bounds = self.bounds();
        let has_new_inherited = self.update_inherited(sources, &removed)?;
        if self.bounds() != bounds {
            news = None;
        }
        let has_only_grown = news.is_some() && removed.commits.is_empty() && !has_new_inherited;
        let vetoes = Vetoes::of(tally, period, &self.line);
        let stale = match news {
            Some(news) => {
                let named = news.tip_commits.iter().chain(&removed.commits);
                self.unplaced_tips.extend(named);
                self.stale_proposals(objects, news, &removed, &vetoes)
            }
            None => {
                self.unplaced_tips = tally.commits_of_tips(period).collect();
                let all = proposals_with_receipts(sources)?;
                self.proposals.retain(|id, _| all.contains(id));
                all
            }
        };
        self.unplaced_tips.retain(|commit| {
            self.line.position(*commit).is_none() && !tally.tips_at(period, *commit).is_empty()
        });
        let ledger = tally.dag().ledger();
        let fitted = has_only_grown.then(|| self.fitting(&stale, ledger));
        self.check_receipts(sources, &stale, &vetoes)?;
        self.vetoes = vetoes.placed;
        match fitted.and_then(|old| added_to(&old, self.fitting(&stale, ledger))) {
            Some(added) if only_extend(&self.merges, &added) => {
                self.merges.extend(choose(added, self.line.last()));
            }
            _ => self.choose_receipts(ledger),
        }
        self.read_acknowledgements(sources)?;
        Ok(true)
    }

    /// Returns everything that the walk looked for and did not find.
    pub(crate) fn absent(&self) -> impl Iterator<Item = &Absent> {
        let own = self.proposals.values().flat_map(|it| &it.absent);
        own.chain(self.inherited.iter().flat_map(|it| &it.absent))
    }

    /// Returns the acknowledgement that covers a gap.
    pub(crate) fn cover_of(&self, commit: Oid) -> Option<&Acknowledgement> {
        let inherited = self.inherited.iter().flat_map(|it| &it.coverages);
        inherited
            .chain([&self.coverage])
            .find_map(|coverage| coverage.cover_of(commit))
    }

    /// Returns the positions within which the receipts of this ledger must lie.
    fn bounds(&self) -> RangeInclusive<usize> {
        let handover = self.inherited.as_ref().and_then(|it| it.position);
        handover.unwrap_or(0)..=self.limit.unwrap_or(usize::MAX)
    }

    /// Returns whether the old ledger was walked again.
    fn update_inherited(
        &mut self,
        sources: Sources<'_>,
        removed: &Removed,
    ) -> Result<bool, RepoError> {
        let Some(handover) = Handover::of(sources.tally, sources.objects, sources.period)? else {
            return Ok(false);
        };
        let is_current = self.inherited.as_ref().is_some_and(|it| {
            !it.positions.have_changed(&self.line, removed)
                && !may_any_have_arrived(&it.absent, sources.objects)
        });
        if !is_current {
            self.inherited = Some(self.walk_inherited(sources, &handover)?);
        }
        Ok(!is_current)
    }

    fn walk_inherited(
        &self,
        Sources {
            objects, period, ..
        }: Sources<'_>,
        handover: &Handover,
    ) -> Result<Inherited, RepoError> {
        let mut inherited = Inherited {
            position: handover.position(&self.line),
            ..Inherited::default()
        };
        if let Some(value) = handover.value {
            inherited.positions.add(&self.line, value);
        }
        // The refs are listed first, so that entries which arrive meanwhile count as new.
        let absent = Absent::entries_of(objects, handover.ledger)?;
        let Some(tally) = handover.read_entries(objects)? else {
            inherited.absent.push(absent);
            return Ok(inherited);
        };
        let old_period = match tally.period(&period.name) {
            Some(old) if old.start == period.start => old,
            _ => return Ok(inherited),
        };
        let limit = inherited.position.unwrap_or(0);
        let mut old = Self {
            line: self.line.clone(),
            limit: Some(limit.min(*self.bounds().end())),
            ..Self::new(&old_period)
        };
        let sources = Sources {
            tally: &tally,
            objects,
            period: &old_period,
        };
        old.update(sources, self.line.value())?;

        inherited.absent = old.absent().cloned().collect();
        inherited.add_positions(&tally, &self.line);
        inherited.positions.add(&self.line, period.start);
        for checked in old.proposals.into_values() {
            inherited.positions.extend(checked.positions);
        }
        if let Some(older) = old.inherited {
            inherited.positions.extend(older.positions);
            inherited.coverages = older.coverages;
        }
        inherited.coverages.push(old.coverage);
        inherited.merges = old.merges;
        inherited.losses = Some(old.losses);
        Ok(inherited)
    }

    /// Returns the proposals whose receipts may have other codes than in the last walk.
    fn stale_proposals(
        &self,
        objects: &Objects,
        news: News,
        removed: &Removed,
        vetoes: &Vetoes,
    ) -> BTreeSet<EntryId> {
        let line = &self.line;
        let commits = news.tip_commits.iter();
        let newly_seen: BTreeSet<_> = commits.filter_map(|it| line.position(*it)).collect();
        // A veto without a position is the earliest one, because `None` is less than any position.
        let changed_vetoes = self.vetoes.symmetric_difference(&vetoes.placed);
        let earliest_veto = changed_vetoes.map(|(_, position)| *position).min();
        let is_affected = |checked: &CheckedReceipt| {
            let Some((before, after)) = line.range(checked.receipt.before, checked.receipt.after)
            else {
                return false;
            };
            // A veto can stop a follow-up however late it is.
            let needs_follow_up = checked.comparison == Some(Comparison::TreeDiffers);
            earliest_veto.is_some_and(|veto| needs_follow_up || veto < Some(after))
                || newly_seen.range(before + 1..after).next().is_some()
        };
        let may_be_affected = earliest_veto.is_some() || !newly_seen.is_empty();
        let mut stale = news.proposals;
        for (id, checked) in &self.proposals {
            if checked.positions.have_changed(line, removed)
                || (may_be_affected && checked.receipts.iter().any(is_affected))
                || may_any_have_arrived(&checked.absent, objects)
            {
                stale.insert(*id);
            }
        }
        stale
    }

    fn check_receipts(
        &mut self,
        sources: Sources<'_>,
        stale: &BTreeSet<EntryId>,
        vetoes: &Vetoes,
    ) -> Result<(), RepoError> {
        let bounds = self.bounds();
        let reach = Reach::of(sources.objects, self.line.value());
        let ids = Vec::from_iter(stale.iter().copied());
        in_parts(sources.tally, &ids, AT_ONCE, |tally, part| {
            let checker = Checker {
                tally,
                objects: sources.objects,
                period: sources.period,
                line: &self.line,
                bounds: &bounds,
                vetoes,
                reach: &reach,
            };
            for id in part {
                let checked = self.proposals.entry(*id).or_default();
                *checked = checker.check(*id, checked)?;
            }
            Ok(())
        })
    }

    /// Returns the receipts of these proposals that fit, in the order of the proposals.
    fn fitting<'a>(
        &self,
        ids: impl IntoIterator<Item = &'a EntryId>,
        ledger: EntryId,
    ) -> Vec<Merge> {
        let mut fitting = Vec::new();
        let proposals = ids.into_iter().filter_map(|id| self.proposals.get(id));
        for checked in proposals.flat_map(|it| &it.receipts) {
            let receipt = checked.receipt;
            if checked.code == ReceiptCode::Fits
                && let Some((before, after)) = self.line.range(receipt.before, receipt.after)
            {
                fitting.push(Merge {
                    receipt,
                    before,
                    after,
                    follow_up: checked.follow_up,
                    is_on_checked_tree: checked.is_on_checked_tree,
                    ledger,
                });
            }
        }
        fitting
    }

    fn choose_receipts(&mut self, ledger: EntryId) {
        let fitting = self.fitting(self.proposals.keys(), ledger);
        // No range reaches across the handover, so each ledger can choose on its own.
        let inherited = self.inherited.iter().flat_map(|it| &it.merges).cloned();
        self.merges = inherited.chain(choose(fitting, self.line.last())).collect();
    }

    /// Finds the covers of the gaps, and looks for a rewrite.
    fn read_acknowledgements(&mut self, sources: Sources<'_>) -> Result<(), RepoError> {
        let Sources {
            tally,
            objects,
            period,
        } = sources;
        let line = &self.line;
        let read = acknowledgements_to_read(tally, period, line);
        let described = read.iter().map(|it| describe(tally, *it)).collect();
        let last = line.last().min(*self.bounds().end());
        let gaps = gap_positions(&self.merges, last).into_iter();
        self.coverage.update(objects, line, described, gaps)?;
        self.losses = Losses::find(tally, period, line, &self.unplaced_tips, &read);
        if let Some(inherited) = &self.inherited {
            inherited.add_losses_to(&mut self.losses);
        }
        Ok(())
    }
}

/// Returns what `new` has in addition. `None` unless it has all of `old`, in the same order.
fn added_to(old: &[Merge], new: Vec<Merge>) -> Option<Vec<Merge>> {
    let mut unmatched = old;
    let mut added = Vec::new();
    for merge in new {
        match unmatched {
            [first, rest @ ..] if *first == merge => unmatched = rest,
            _ => added.push(merge),
        }
    }
    unmatched.is_empty().then_some(added)
}

fn proposals_with_receipts(sources: Sources<'_>) -> Result<BTreeSet<EntryId>, RepoError> {
    let ends = Vec::from_iter(sources.tally.commits_of_receipts(sources.period));
    let mut proposals = BTreeSet::new();
    in_parts(sources.tally, &ends, AT_ONCE, |tally, part| {
        for after in part {
            let receipts = tally.receipts_at(sources.period, *after);
            proposals.extend(receipts.iter().map(|it| it.statement.proposal));
        }
        Ok(())
    })
    .map(|()| proposals)
}
