//! What the ledgers say about each ref: when it was protected, where it stood, and its decisions.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{MemberName, RefName, RefPattern};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{LastDecision, Succession};
use git_quorum_repository::repo::{Ancestry, Objects};

use super::dates::date_of;
use super::moves::Decisions;
use super::notices::include_honest_member;
use super::starts::{StartValue, Starts, Values};
use crate::arrivals::{DecidedMove, latest_first};

/// One ledger.
pub struct Book<'a> {
    pub tally: &'a Tally,
    pub starts: Starts<'a>,
    /// What its genesis says about the ledger before it.
    pub succession: Option<Succession>,
}

impl Book<'_> {
    pub(crate) fn handover(&self, name: &RefName) -> Option<&LastDecision> {
        self.succession
            .as_ref()?
            .decided
            .iter()
            .find(|it| it.name == *name)
    }

    /// Returns the commits that the confirming starts lack. A value
    /// that cannot be read proves nothing.
    pub(super) fn confirmed_new(
        &self,
        ancestry: &mut Ancestry<'_>,
        root: EntryId,
        seen: &[StartValue],
        commits: &BTreeSet<Oid>,
    ) -> BTreeSet<Oid> {
        let confirm = |members: &[&MemberName]| include_honest_member(self.tally, root, members);
        if !confirm(&Vec::from_iter(seen.iter().map(|it| &it.source))) {
            return BTreeSet::new();
        }
        let mut witnesses: BTreeMap<Oid, Vec<&MemberName>> = BTreeMap::new();
        for start in seen {
            let mut lacking = commits.clone();
            if start
                .value
                .is_none_or(|it| ancestry.take_new(&mut lacking, it, None).is_ok())
            {
                for commit in lacking {
                    witnesses.entry(commit).or_default().push(&start.source);
                }
            }
        }
        witnesses.retain(|_, members| confirm(members));
        witnesses.into_keys().collect()
    }
}

/// How a run of charters treats a ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    NotYetProtected,
    /// A ledger that is missing has handed the ref over at this value.
    Lost(Option<Oid>),
    Unprotected,
    Direct,
    /// A forge merges the branch, from this commit on.
    Forge(Oid),
}

/// A longest run of charters with one mode.
pub(super) struct Span<'a> {
    pub mode: Mode,
    pub tally: &'a Tally,
    /// The first charter.
    pub root: EntryId,
    /// How many charters of all ledgers come before it.
    pub depth: usize,
    pub start: Option<StartValue>,
}

impl Span<'_> {
    pub(crate) fn is_protected(&self) -> bool {
        matches!(self.mode, Mode::Direct | Mode::Forge(_))
    }

    pub(crate) fn starts_at_commit(&self) -> bool {
        matches!(self.mode, Mode::Forge(_))
            || self.start.as_ref().is_some_and(|it| it.value.is_some())
    }
}

/// A ledger with those that it continues.
pub struct Books<'a> {
    /// The earliest first.
    pub ledgers: Vec<Book<'a>>,
    pub objects: &'a Objects,
    /// The present values of the refs that are or were protected.
    pub values: Values,
}

impl<'a> Books<'a> {
    /// Returns the refs that have an account. Each inherits only from those before it.
    pub fn names(&self) -> Vec<RefName> {
        let mut names = BTreeSet::from_iter(self.values.keys().cloned());
        for Book { tally, starts, .. } in &self.ledgers {
            names.extend(tally.proposed_refs().chain(starts.names()).cloned());
            for (_, node) in tally.dag().lineage(tally.charter_in_force()) {
                names.extend(
                    node.charter
                        .protected()
                        .iter()
                        .filter_map(RefPattern::exact),
                );
            }
        }
        // A single ref needs no rank, which saves a pass over its decisions.
        let is_alone = names.len() == 1;
        let mut ranked = Vec::new();
        for name in names {
            let Some(first) = self.spans(&name).into_iter().find(Span::is_protected) else {
                continue;
            };
            let decided = if is_alone {
                None
            } else {
                self.decisions(&name).last()
            };
            let date = decided.and_then(|it| date_of(it.tally, it.proposal.id));
            let is_branch = name.as_str().starts_with("refs/heads/");
            let existed = first.starts_at_commit()
                || (first.start.is_none() && decided.is_none_or(|it| it.change.from.is_some()));
            ranked.push((
                (!is_branch, first.depth, !existed, date.unwrap_or(u64::MAX)),
                name,
            ));
        }
        ranked.sort();
        ranked.into_iter().map(|(_, name)| name).collect()
    }

    pub(super) fn spans(&self, name: &RefName) -> Vec<Span<'a>> {
        let mut spans: Vec<Span<'a>> = Vec::new();
        let mut depth = 0;
        for book in &self.ledgers {
            let tally = book.tally;
            let charters = Vec::from_iter(tally.dag().lineage(tally.charter_in_force()));
            for (root, node) in charters.into_iter().rev() {
                let mode = match node.charter.forge().branch(name) {
                    Some(branch) => Mode::Forge(branch.start),
                    None if node.charter.protects(name) => Mode::Direct,
                    None => Mode::Unprotected,
                };
                if spans.is_empty() {
                    let mode = match book.handover(name) {
                        Some(last) if mode == Mode::Direct => Mode::Lost(last.value),
                        _ => Mode::NotYetProtected,
                    };
                    spans.push(Span {
                        mode,
                        tally,
                        root,
                        depth,
                        start: None,
                    });
                }
                let goes_on = spans.last().is_some_and(|last| match mode {
                    Mode::Unprotected => !last.is_protected(),
                    _ => last.mode == mode && node.base.is_some(),
                });
                if !goes_on {
                    let start = book.starts.of(self.objects, root, name);
                    spans.push(Span {
                        mode,
                        tally,
                        root,
                        depth,
                        start,
                    });
                }
                depth += 1;
            }
        }
        spans
    }

    /// Returns the commits that only look older than a protection: more than f voters saw the ref
    /// without them after it began. Its creator has then signed a false start, or none.
    pub(super) fn refuted(
        &self,
        ancestry: &mut Ancestry<'_>,
        name: &RefName,
        span: &Span<'_>,
        commits: &BTreeSet<Oid>,
    ) -> BTreeSet<Oid> {
        let Some(book) = self
            .ledgers
            .iter()
            .find(|it| it.tally.dag().ledger() == span.root)
        else {
            return BTreeSet::new();
        };
        let start = span.start.as_ref().and_then(|it| it.value);
        let mut seen = book.starts.seen(span.root, name);
        // The creator may push her branch only after others have joined.
        seen.retain(|it| it.value.is_some() && it.value != start);
        book.confirmed_new(ancestry, span.root, &seen, commits)
    }

    /// Returns a value whose ancestors are all `before-ledger` in the account of a ref, if its own
    /// commit is. `first` has the first account. `None` if dates take the place of the start.
    pub(super) fn floor(&self, name: &RefName, first: &RefName) -> Option<Oid> {
        let span = self.spans(name).into_iter().find(Span::is_protected)?;
        if let Mode::Forge(start) = span.mode {
            return Some(start);
        }
        let start = span.start.filter(|it| it.is_timely)?;
        let may_inherit = name != first && (span.depth > 0 || start.value.is_none());
        if may_inherit {
            self.floor(first, first)
        } else {
            start.value
        }
    }

    pub fn protects(&self, name: &RefName) -> bool {
        self.spans(name).last().is_some_and(Span::is_protected)
    }

    /// Returns the start of each protection of a ref, the earliest first.
    pub fn starts(&self, name: &RefName) -> Vec<Option<StartValue>> {
        let protected = self.spans(name).into_iter().filter(Span::is_protected);
        protected.map(|it| it.start).collect()
    }

    /// Returns when the first protection of a ref began, as members claim.
    pub fn protected_since(&self, name: &RefName) -> Option<u64> {
        let first = self.spans(name).into_iter().find(Span::is_protected)?;
        date_of(first.tally, first.root)
    }

    /// Returns the decisions about a ref, without those that came after a handover.
    pub(super) fn decisions(&self, name: &RefName) -> Decisions<'a> {
        let mut all: Decisions<'a> = Box::new(std::iter::empty());
        for (index, book) in self.ledgers.iter().enumerate() {
            let tally = book.tally;
            let mut own: Decisions<'a> = Box::new(latest_first(tally, name));
            let is_broken = tally.broken_slots().next().is_some();
            if is_broken {
                // A chain ends before a slot with two decisions, but the ref may have gone on.
                let mut sorted = Vec::from_iter(own);
                sorted.sort_by_key(DecidedMove::position);
                own = Box::new(sorted.into_iter().rev());
            }
            if let Some(successor) = self.ledgers.get(index + 1)
                && tally.period(name).is_none()
            {
                let last = successor.handover(name).map(|it| it.decision);
                let root = tally.ref_progress(name, None).map(|it| it.root);
                own = Box::new(own.skip_while(move |it| match last {
                    Some(last) => tally.is_decided(last) && it.proposal.id != last,
                    None => Some(it.proposal.root) == root,
                }));
                // Stolen keys may have continued what is left of the chain.
                if let Some(handover) = successor.handover(name)
                    && (is_broken || !tally.is_decided(handover.decision))
                {
                    own = self.contained_in(own, handover.value);
                }
            }
            all = Box::new(own.chain(all));
        }
        all
    }

    /// Keeps the decisions whose commits a value is known to contain.
    fn contained_in(&self, decisions: Decisions<'a>, value: Option<Oid>) -> Decisions<'a> {
        let mut ancestry = Ancestry::new(self.objects);
        let commits = BTreeSet::from_iter(ancestry.history(value, |_| false));
        Box::new(decisions.filter(move |it| {
            it.change
                .to
                .is_some_and(|to| commits.contains(&ancestry.peel(to).unwrap_or(to)))
        }))
    }

    /// Returns the last decision that gives a ref this value.
    pub fn decision_for(&self, name: &RefName, value: Oid) -> Option<EntryId> {
        let decided = self
            .decisions(name)
            .find(|it| it.change.to == Some(value))?;
        Some(decided.proposal.id)
    }

    /// Returns whether the last decision about a ref gives it this value.
    pub fn is_last_decided(&self, name: &RefName, value: Oid) -> bool {
        self.decisions(name)
            .next()
            .is_some_and(|it| it.change.to == Some(value))
    }

    /// Returns whether the latest ledger vouches for a decided value: it has the decision, or the
    /// handover of the ledger that has it contains the value. Stolen keys can change neither.
    pub fn vouches_for(&self, name: &RefName, decision: EntryId, value: Oid) -> bool {
        let successor = self
            .ledgers
            .iter()
            .skip_while(|it| !it.tally.is_decided(decision))
            .nth(1);
        successor.is_none_or(|book| {
            let last = book.handover(name).and_then(|it| it.value);
            last.is_some_and(|it| matches!(self.objects.is_ancestor(value, it), Ok(true)))
        })
    }

    /// An annotated tag stands for its commit, and a value that is gone for itself.
    pub fn commit_of(&self, value: Oid) -> Oid {
        self.objects.peel(value).unwrap_or(value)
    }

    /// Returns the ledger that has a proposal.
    pub fn ledger_with(&self, proposal: EntryId) -> Option<&'a Tally> {
        self.ledgers
            .iter()
            .map(|it| it.tally)
            .find(|it| it.proposal(proposal).is_some())
    }

    /// Returns the first value that a ref is known to have had after a ledger.
    pub fn value_after(&self, ledger: EntryId, name: &RefName) -> Option<Oid> {
        let later = self
            .decisions(name)
            .take_while(|it| it.tally.dag().ledger() != ledger);
        later
            .last()
            .map_or_else(|| self.value(name), |first| first.change.from)
    }

    /// Returns whether a decision had to start at a value that was decided before.
    pub(super) fn has_predecessor(&self, decided: DecidedMove<'_>) -> bool {
        decided.proposal.height > 0
            || self.ledgers.iter().any(|book| {
                book.tally.dag().ledger() == decided.change.base
                    && book.handover(&decided.change.name).is_some()
            })
    }

    /// Returns the value of a ref's account: the present one, or where its protection ended.
    pub fn value(&self, name: &RefName) -> Option<Oid> {
        let end = match self.spans(name).as_slice() {
            [.., last, end] if last.mode == Mode::Direct && !end.is_protected() => {
                end.start.as_ref().and_then(|it| it.value)
            }
            _ => return self.values.get(name).copied(),
        };
        let last_decision = self.decisions(name).next();
        if last_decision.is_some_and(|it| it.change.to.is_none()) && !self.values.contains_key(name)
        {
            // A quorum has deleted it, so no other ref continues it.
            return None;
        }
        let decided = Vec::from_iter(self.decisions(name).filter_map(|it| it.change.to));
        if end == decided.first().copied() {
            return end;
        }
        // A ref that is gone may have been renamed.
        let holders = match self.values.get(name) {
            Some(own) => vec![own],
            None => self.values.values().collect(),
        };
        let mut ancestry = Ancestry::new(self.objects);
        let mut unheld = BTreeSet::from_iter(decided.iter().copied());
        for value in holders {
            unheld.remove(value);
            // A history that cannot be read shows no landing.
            let _ = ancestry.take_new(&mut unheld, *value, None);
        }
        let last = decided.into_iter().find(|it| !unheld.contains(it));
        match (last, end) {
            (Some(last), Some(end)) if matches!(ancestry.contains(last, end), Ok(false)) => {
                Some(end)
            }
            _ => last.or(end),
        }
    }
}
