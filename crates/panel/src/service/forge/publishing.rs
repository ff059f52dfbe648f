//! Chooses what each push of the ledger carries, so that a commit which the forge refuses holds
//! nothing else back (`ledger-spec/steps.md`, "Refused commits").
//!
//! A forge need not say why it refuses a push. So the proposed commits of a refused push become
//! suspects, and get pushes of their own, in ever smaller groups.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use git_quorum_core::id::EntryId;
use git_quorum_repository::backoff::time_left;
use git_quorum_repository::quote;

use super::condition::{ForgeResult, MirrorCondition};
use super::publication::{Offer, Publication, Selection};
use super::schedule::Schedule;

/// How many refused commits a message names.
const NAMED: usize = 5;

/// What the forge has done with an [`Offer`].
pub(crate) enum Reception {
    /// It has all of it.
    Complete,
    /// It lacks something, and nothing is known against another push.
    Incomplete,
    /// It has refused a push that brought the commits of these proposals.
    CommitsRefused {
        proposals: BTreeSet<EntryId>,
        words: String,
    },
    /// The push has failed, and no proposed commit is the cause.
    Failed(MirrorCondition),
}

impl Reception {
    /// Judges a push that brought the commits of `proposals`.
    pub(crate) fn of_push(pushed: ForgeResult<()>, proposals: BTreeSet<EntryId>) -> Self {
        match pushed {
            Ok(()) => Self::Complete,
            Err(MirrorCondition::Pending) => Self::Incomplete,
            Err(MirrorCondition::Refused { words }) if !proposals.is_empty() => {
                Self::CommitsRefused { proposals, words }
            }
            Err(condition) => Self::Failed(condition),
        }
    }
}

/// Why a single proposal is held back.
enum Hold {
    /// The forge refuses its commit, with these words.
    Refused(String),
    /// The forge has its commit under `proposal/`, and has not been offered its link since.
    Unlinked,
    /// The forge refuses only its link. A writer may delete its ref, so that is checked next.
    LinkRefused,
}

/// How far the ledger is on its way to the forge.
#[derive(Default)]
pub(crate) struct Publishing {
    publication: Publication,
    /// Since when the forge lacks a part of it that is not held back.
    lacking_since: Option<i64>,
    /// The groups that wait for a push of their own.
    suspects: VecDeque<BTreeSet<EntryId>>,
    /// The single proposals that are held back. They take turns, with growing pauses.
    held: VecDeque<(EntryId, Hold)>,
    /// Whether the last offer was without held-back commits, and the forge took it. Only then does
    /// a refusal point to a commit.
    is_trial_next: bool,
}

impl Publishing {
    pub(crate) fn set(&mut self, publication: &Publication, now: i64) {
        if self.publication != *publication {
            self.publication = publication.clone();
            self.lacking_since.get_or_insert(now);
        }
    }

    /// Returns the time until a push is due, if new entries wait for `delay`. `None` if the forge
    /// has everything.
    pub(crate) fn pause(&self, schedule: &Schedule, delay: Duration, now: i64) -> Option<Duration> {
        let mut pauses = Vec::new();
        if self.lacking_since.is_some() {
            pauses.push(time_left(self.lacking_since, delay, now));
        }
        if !self.suspects.is_empty() {
            pauses.push(Duration::ZERO);
        }
        if !self.held.is_empty() {
            pauses.push(schedule.until_refused_commit(now));
        }
        let pause = pauses.into_iter().min()?;
        Some(pause.max(schedule.until_publishing(now)))
    }

    /// Keeps held-back commits out of the next offer, because its push must not be refused for them.
    pub(crate) fn put_trial_off(&mut self) {
        self.is_trial_next = false;
    }

    /// Returns what a visit that begins now offers.
    pub(crate) fn offer(&self, schedule: &Schedule, now: i64) -> Offer {
        let may_push = schedule.until_publishing(now).is_zero();
        let selection = match self.due_trial(schedule, now) {
            Some(trial) if self.is_trial_next && may_push => trial,
            _ => {
                let suspects = self.suspects.iter().flatten().copied();
                Selection::Except(
                    suspects
                        .chain(self.held.iter().map(|(id, _)| *id))
                        .collect(),
                )
            }
        };
        Offer {
            publication: self.publication.clone(),
            selection,
            may_push,
        }
    }

    fn due_trial(&self, schedule: &Schedule, now: i64) -> Option<Selection> {
        match self.suspects.front() {
            Some(group) if group.len() > 1 => return Some(Selection::Only(group.clone())),
            Some(group) => return group.first().copied().map(Selection::Unlinked),
            None if !schedule.until_refused_commit(now).is_zero() => return None,
            None => {}
        }
        Some(match self.held.front()? {
            (id, Hold::Unlinked) => Selection::Only(BTreeSet::from([*id])),
            (id, Hold::Refused(_) | Hold::LinkRefused) => Selection::Unlinked(*id),
        })
    }

    pub(crate) fn record(
        &mut self,
        offer: &Offer,
        reception: Reception,
        schedule: &mut Schedule,
        now: i64,
    ) {
        self.is_trial_next = false;
        match (reception, &offer.selection) {
            (Reception::Complete, Selection::Except(_)) => {
                schedule.forget_refusals();
                self.is_trial_next = true;
                self.lacking_since = (offer.publication != self.publication).then_some(now);
            }
            (Reception::Complete, Selection::Only(group)) => {
                schedule.forget_refused_commits();
                self.release(group);
            }
            (Reception::Complete, Selection::Unlinked(id)) => self.hold(*id, Hold::Unlinked),
            (Reception::CommitsRefused { proposals, .. }, Selection::Except(_)) => {
                // A new proof does not wait for the search among old ones.
                self.suspects.push_front(proposals);
            }
            (Reception::CommitsRefused { .. }, Selection::Only(group)) => {
                let all = Vec::from_iter(group.iter().copied());
                if let [only] = all[..] {
                    self.hold(only, Hold::LinkRefused);
                    schedule.refuse_commit(now);
                } else {
                    self.release(group);
                    for half in all.chunks(all.len().div_ceil(2)) {
                        self.suspects.push_back(half.iter().copied().collect());
                    }
                }
            }
            (Reception::CommitsRefused { words, .. }, Selection::Unlinked(id)) => {
                self.hold(*id, Hold::Refused(words));
                schedule.refuse_commit(now);
            }
            (Reception::Incomplete, _) => {
                self.lacking_since.get_or_insert(now);
            }
            (Reception::Failed(MirrorCondition::Unreachable { .. }), _) => schedule.lose_push(now),
            (Reception::Failed(_), _) => schedule.refuse(now),
        }
    }

    fn release(&mut self, group: &BTreeSet<EntryId>) {
        self.suspects.retain(|it| it != group);
        self.held.retain(|(id, _)| !group.contains(id));
    }

    fn hold(&mut self, id: EntryId, hold: Hold) {
        self.release(&BTreeSet::from([id]));
        self.held.push_back((id, hold));
    }

    /// Says which commits the forge refuses. Its untrusted words follow the first line.
    pub(crate) fn describe_refused(&self) -> Option<String> {
        let mut refused = BTreeMap::new();
        for (id, hold) in &self.held {
            if let Hold::Refused(words) = hold {
                refused.insert(id.short(), words);
            }
        }
        let words = *refused.values().next()?;
        let ids = quote::first_few(refused.into_keys(), NAMED);
        Some(format!(
            "Other clones cannot verify {ids}, because the forge refuses the reviewed commit. Let \
             the panel's account push it. The panel keeps trying, and publishes all else.\n{words}"
        ))
    }
}
