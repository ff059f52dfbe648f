//! Chooses what each push of the ledger carries, so that a commit which the forge refuses holds
//! nothing else back (`ledger-spec/steps.md`, "Refused commits").
//!
//! A forge need not say why it refuses a push. So the proposed commits of a refused push become
//! suspects, and get pushes of their own, in ever smaller groups.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use super::condition::{ForgeResult, MirrorCondition};
use super::publication::{Offer, Publication, Selection};
use super::schedule::Schedule;
use crate::backoff::time_left;
use crate::id::EntryId;
use crate::quote;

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
    pub fn of_push(pushed: ForgeResult<()>, proposals: BTreeSet<EntryId>) -> Self {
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

/// How far the ledger is on its way to the forge.
#[derive(Default)]
pub(crate) struct Publishing {
    publication: Publication,
    /// Since when the forge lacks a part of it that is not held back.
    lacking_since: Option<i64>,
    /// The groups that wait for a push of their own.
    suspects: VecDeque<BTreeSet<EntryId>>,
    /// The proposals whose commit the forge has refused in a push of its own, each with its words.
    refused: VecDeque<(EntryId, String)>,
    /// Whether the last offer was without held-back commits, and the forge took it. Only then does
    /// a refusal point to a commit.
    is_trial_next: bool,
}

impl Publishing {
    pub fn set(&mut self, publication: &Publication, now: i64) {
        if self.publication != *publication {
            self.publication = publication.clone();
            self.lacking_since.get_or_insert(now);
        }
    }

    /// Returns the time until a push is due, if new entries wait for `delay`. `None` if the forge
    /// has everything.
    pub fn pause(&self, schedule: &Schedule, delay: Duration, now: i64) -> Option<Duration> {
        let mut pauses = Vec::new();
        if self.lacking_since.is_some() {
            pauses.push(time_left(self.lacking_since, delay, now));
        }
        if !self.suspects.is_empty() {
            pauses.push(Duration::ZERO);
        }
        if !self.refused.is_empty() {
            pauses.push(schedule.until_refused_commit(now));
        }
        let pause = pauses.into_iter().min()?;
        Some(pause.max(schedule.until_publishing(now)))
    }

    /// Returns what a visit that begins now offers.
    pub fn offer(&self, schedule: &Schedule, now: i64) -> Offer {
        let may_push = schedule.until_publishing(now).is_zero();
        let selection = match self.due_trial(schedule, now) {
            Some(group) if self.is_trial_next && may_push => Selection::Only(group),
            _ => {
                let suspects = self.suspects.iter().flatten().copied();
                Selection::Except(suspects.chain(self.refused_proposals()).collect())
            }
        };
        Offer {
            publication: self.publication.clone(),
            selection,
            may_push,
        }
    }

    fn due_trial(&self, schedule: &Schedule, now: i64) -> Option<BTreeSet<EntryId>> {
        if let Some(group) = self.suspects.front() {
            return Some(group.clone());
        }
        let first = self.refused_proposals().next()?;
        let is_due = schedule.until_refused_commit(now).is_zero();
        is_due.then(|| BTreeSet::from([first]))
    }

    pub fn record(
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
            (Reception::CommitsRefused { proposals, .. }, Selection::Except(_)) => {
                self.suspects.push_back(proposals);
            }
            (Reception::CommitsRefused { proposals, words }, Selection::Only(group)) => {
                self.release(group);
                let all = Vec::from_iter(proposals);
                if let [only] = all[..] {
                    self.refused.push_back((only, words));
                    schedule.refuse_commit(now);
                } else {
                    let halves = all.chunks(all.len().div_ceil(2));
                    self.suspects
                        .extend(halves.map(|half| half.iter().copied().collect()));
                }
            }
            (Reception::Incomplete, _) => {
                self.lacking_since.get_or_insert(now);
            }
            (Reception::Failed(_), _) => schedule.refuse(now),
        }
    }

    fn release(&mut self, group: &BTreeSet<EntryId>) {
        self.suspects.retain(|it| it != group);
        self.refused.retain(|(id, _)| !group.contains(id));
    }

    fn refused_proposals(&self) -> impl Iterator<Item = EntryId> {
        self.refused.iter().map(|(id, _)| *id)
    }

    /// Says which commits the forge refuses. Its untrusted words follow the first line.
    pub fn describe_refused(&self) -> Option<String> {
        let (_, words) = self.refused.back()?;
        let ids = quote::first_few(self.refused.iter().map(|(id, _)| id.short()), NAMED);
        Some(format!(
            "Other clones cannot verify {ids}, because the forge refuses the reviewed commit. Let \
             the panel's account push it. The panel keeps trying, and publishes all else.\n{words}"
        ))
    }
}
