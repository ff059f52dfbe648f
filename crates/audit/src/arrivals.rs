//! Finds the decision that let a commit into a protected ref. Reads entries and objects, no refs.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::panic::resume_unwind;
use std::sync::mpsc;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Proposal, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::repo::{Ancestry, CommitGraph, Objects, RepoError};

use super::cherry_picks::cherry_picks;

/// How many decisions the reading thread may be ahead of the search.
const STEPS_AHEAD: usize = 1024;

/// How a commit came into a protected ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Arrival {
    /// This decision let the commit in. The value before it does not contain the commit.
    Decided(EntryId),
    /// The ref had the commit before this decision, which is the first one of its chain. So nothing
    /// was decided about the commit.
    OlderThan(EntryId),
    /// This decision starts at a value that contains the commit, and the decision before it does
    /// not lead there. So somebody moved the ref without a decision.
    Unexplained(EntryId),
}

/// How commits came into a protected ref.
#[derive(Debug, Default)]
pub struct Arrivals {
    /// The commits that a decided value contains. If a commit came in several times, the last time
    /// counts.
    pub found: BTreeMap<Oid, Arrival>,
    /// Why some commits could not be read. `None` if all that were needed could. After a rewrite or
    /// a deletion, old commits may be gone.
    pub unread: Option<RepoError>,
    /// Whether any decision about the ref names a commit.
    pub has_decisions: bool,
}

/// The history of a ref: its decisions, the latest first, and the commits that they name.
pub struct RefHistory<'a> {
    tally: &'a Tally,
    name: RefName,
    ancestry: Ancestry<'a>,
    /// The decisions that were read ahead.
    latest: Vec<DecidedMove<'a>>,
    earlier: Box<dyn Iterator<Item = DecidedMove<'a>> + Send + 'a>,
}

impl<'a> RefHistory<'a> {
    /// Creates the history of a ref. Decisions and commits are read on demand.
    pub fn new(tally: &'a Tally, objects: &'a Objects, name: &RefName) -> Self {
        Self {
            tally,
            name: name.clone(),
            ancestry: Ancestry::new(objects),
            latest: Vec::new(),
            earlier: Box::new(latest_first(tally, name)),
        }
    }

    /// Returns the commits that were read ahead.
    pub fn into_ancestry(self) -> Ancestry<'a> {
        self.ancestry
    }

    /// Reads the latest decisions and their commits until `is_enough`.
    pub fn read_ahead(&mut self, is_enough: impl Fn() -> bool) {
        while !is_enough()
            && let Some(step) = self.earlier.next()
        {
            if let (Some(from), Some(to)) = (step.change.from, step.change.to) {
                // This only reads ahead. The search reports an unreadable commit if it needs it.
                let _ = self.ancestry.contains(to, from);
            }
            self.latest.push(step);
        }
    }
}

/// Finds out how these commits came into a ref.
///
/// Looks up the decisions that name the commits. For the others it begins with the latest decision,
/// and ends when all are found. So the time it takes depends on the age of the commits, not on the
/// length of the history.
pub fn arrivals(history: RefHistory<'_>, commits: impl IntoIterator<Item = Oid>) -> Arrivals {
    let mut search = Search {
        ancestry: history.ancestry,
        wanted: commits.into_iter().collect(),
        arrivals: Arrivals::default(),
    };
    search.look_up(history.tally, &history.name);
    if search.wanted.is_empty() {
        return search.arrivals;
    }
    let (latest, mut earlier) = (history.latest, history.earlier);
    // One thread reads decisions, and this one reads commits.
    std::thread::scope(|scope| {
        let (sender, receiver) = mpsc::sync_channel(STEPS_AHEAD);
        let reader = scope.spawn(move || {
            // Sending fails when the search has ended.
            let _ = earlier.try_for_each(|step| sender.send(step));
        });
        let arrivals = search.through(latest.into_iter().chain(receiver));
        // A damaged snapshot unwinds the stack with a value that the caller has to see.
        reader.join().unwrap_or_else(|cause| resume_unwind(cause));
        arrivals
    })
}

/// A decided move of a ref.
#[derive(Clone, Copy)]
pub(super) struct DecidedMove<'a> {
    pub tally: &'a Tally,
    pub proposal: &'a Proposal,
    pub change: &'a RefProposal,
}

impl DecidedMove<'_> {
    pub(crate) fn position(&self) -> impl Ord + use<> {
        position(self.tally, self.proposal)
    }
}

/// Returns the decisions about a ref, the latest first: those of the present chain, and then all
/// others. Looks each one up only when it is needed.
pub(super) fn latest_first<'a>(
    tally: &'a Tally,
    name: &RefName,
) -> impl Iterator<Item = DecidedMove<'a>> + use<'a> {
    let subject = Subject::Ref(name.clone());
    let mut present = tally.decisions_back(&subject).into_iter().flatten();
    let mut passed = HashSet::new();
    let mut others = None;
    let proposals = std::iter::from_fn(move || {
        if let Some(proposal) = present.next() {
            passed.insert(proposal.id);
            return Some(proposal);
        }
        let others = others.get_or_insert_with(|| {
            let decided = tally.decided_about(&subject);
            in_order(tally, decided.filter(|id| !passed.contains(id)))
        });
        others.pop()
    });
    proposals.filter_map(move |proposal| {
        Some(DecidedMove {
            tally,
            proposal,
            change: tally.content(proposal).as_ref_change()?,
        })
    })
}

/// A search for commits that are not found yet.
struct Search<'a> {
    ancestry: Ancestry<'a>,
    wanted: BTreeSet<Oid>,
    arrivals: Arrivals,
}

impl Search<'_> {
    /// Looks at the decisions that are known to bring a wanted commit.
    fn look_up(&mut self, tally: &Tally, name: &RefName) {
        for commit in self.wanted.clone() {
            let decided = tally.decision_with(name, commit).map(|found| found.id);
            if let Some(id) = decided
                && !tally.is_for_forge(id)
                && let Some(change) = tally.ref_change(id)
            {
                self.arrivals.has_decisions = true;
                self.note_arrivals(change.to, change.from, Arrival::Decided(id));
            }
        }
    }

    /// Looks for the wanted commits in these decisions, the latest of which comes first.
    fn through<'a>(mut self, steps: impl Iterator<Item = DecidedMove<'a>>) -> Arrivals {
        let mut steps = steps.peekable();
        while let Some(step) = steps.next() {
            self.arrivals.has_decisions |= step.change.from.or(step.change.to).is_some();
            if self.wanted.is_empty() {
                break;
            }
            let id = step.proposal.id;
            self.note_arrivals(step.change.to, step.change.from, Arrival::Decided(id));
            let (arrival, value) = match steps.peek() {
                Some(before) if before.proposal.root == step.proposal.root => {
                    (Arrival::Unexplained(id), before.change.to)
                }
                _ => (Arrival::OlderThan(id), None),
            };
            if step.change.from != value {
                self.note_arrivals(step.change.from, value, arrival);
            }
        }
        self.arrivals
    }

    /// Notes the arrival of all wanted commits that `value` contains and `before` does not.
    fn note_arrivals(&mut self, value: Option<Oid>, before: Option<Oid>, arrival: Arrival) {
        if self.wanted.is_empty() {
            return;
        }
        let Some(value) = value else {
            return;
        };
        match self.ancestry.new_among(&self.wanted, value, before) {
            Ok(new) => {
                for commit in new {
                    self.wanted.remove(&commit);
                    self.arrivals.found.insert(commit, arrival);
                }
            }
            Err(error) => {
                self.arrivals.unread.get_or_insert(error);
                // This counts unless an earlier decision let the commit in. So it stays wanted.
                let contained = self.ancestry.new_among(&self.wanted, value, None);
                for commit in contained.into_iter().flatten() {
                    self.arrivals.found.entry(commit).or_insert(arrival);
                }
            }
        }
    }
}

/// Returns how many commits each decision let into its ref. Leaves out decisions that let none in.
/// Counts the commits of a batch for its parts. Only the merges between them count for the batch.
///
/// Reads each commit once, however many refs have it. Leaves out commits that cannot be read.
pub fn commits_let_in(tally: &Tally, objects: &Objects) -> BTreeMap<EntryId, usize> {
    let (mut counts, mut graph) = (BTreeMap::<_, usize>::new(), CommitGraph::default());
    let refs = tally.subjects().filter(|it| it.ref_name().is_some());
    for subject in refs {
        graph.start_series();
        for id in decisions_about(tally, subject) {
            let Some(change) = tally.ref_change(id) else {
                continue;
            };
            if let Some(from) = change.from {
                graph.count_new(objects, from);
            }
            let picks = cherry_picks(tally, objects, id);
            for brought in tally.parts(id).iter().chain([&id]) {
                let mut to = tally.ref_change(*brought).and_then(|change| change.to);
                if let Some(pick) = picks.get(brought) {
                    *counts.entry(id).or_default() += graph.count_new(objects, pick.onto);
                    to = Some(pick.commit);
                }
                if let Some(to) = to {
                    *counts.entry(*brought).or_default() += graph.count_new(objects, to);
                }
            }
        }
    }
    counts.retain(|_, count| *count > 0);
    counts
}

/// Returns every decided proposal about a subject, also of chains that have ended. Leaves out
/// clearances, because they move no ref.
///
/// A chain ends when the charter no longer protects its ref. Earlier chains come first, and each
/// decision comes after the one that it builds on.
pub fn decisions_about(tally: &Tally, subject: &Subject) -> Vec<EntryId> {
    let sorted = in_order(tally, tally.decided_about(subject));
    sorted.into_iter().map(|proposal| proposal.id).collect()
}

/// Looks up decided proposals, and sorts them as [`decisions_about`] says.
fn in_order(tally: &Tally, ids: impl Iterator<Item = EntryId>) -> Vec<&Proposal> {
    let mut sorted: Vec<_> = ids.filter_map(|id| tally.proposal(id)).collect();
    sorted.retain(|proposal| !proposal.is_for_forge());
    sorted.sort_by_cached_key(|proposal| position(tally, proposal));
    sorted
}

fn position(tally: &Tally, proposal: &Proposal) -> impl Ord + use<> {
    let depth = tally
        .dag()
        .charter(proposal.root)
        .map_or(0, |node| node.depth);
    (depth, proposal.height, proposal.id)
}
