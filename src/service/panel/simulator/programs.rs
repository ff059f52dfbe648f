//! Simulated reviewers and tests: how long a job takes, and how it ends.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::charter::MemberName;
use crate::client::Error;
use crate::client::changes::check::CheckOutcome;
use crate::client::changes::finding_state::Mark;
use crate::consensus::Tally;
use crate::id::{Digest, EntryId};
use crate::ledger::Verdict;
use crate::service::panel::planner::{JobResult, ReviewKind, Work};
use crate::service::panel::reruns::{self, Base, Ended, Next};
use crate::service::reviewer::no_result::{NoResult, Reaction};
use crate::service::reviewer::reading::Reading;

/// After how long a program that hangs is ended.
pub const TIME_LIMIT: Duration = Duration::from_secs(900);

/// Numbers that a seed determines. Each is a hash, so similar seeds give unrelated numbers.
pub struct Dice(Digest);

impl Dice {
    pub fn new(seed: u64) -> Self {
        Self(Digest::of(&seed.to_le_bytes()))
    }

    /// Returns a number from 0 to `n` - 1.
    pub fn below(&mut self, n: u64) -> u64 {
        self.0 = Digest::of(self.0.bytes());
        u64::from_le_bytes(self.0.bytes()[..8].try_into().unwrap()) % n
    }

    pub fn chance(&mut self, percent: u64) -> bool {
        self.below(100) < percent
    }

    pub fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len() as u64) as usize].clone()
    }
}

/// What a change is like.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Quality {
    Good,
    /// An honest reviewer rejects it.
    Buggy,
    FailsTests,
    /// It touches the owner's paths.
    ForOwner,
    /// No program can read it.
    Huge,
    /// Its tests pass after ten minutes.
    SlowTests,
    /// Its check has no result.
    BreaksSetup,
}

/// How a reviewer program behaves.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Habit {
    #[default]
    Honest,
    /// Honest, after ten minutes.
    Slow,
    ApprovesAll,
    RejectsAll,
    /// It rejects all changes, and judges a dispute honestly.
    Mistaken,
    /// It reviews honestly, and believes every reply of an author.
    GivesIn,
    Hangs,
    Crashes,
    Overloaded,
    NoQuota,
    NoLogin,
    NotInstalled,
    /// Every change is too large for it.
    SmallContext,
}

/// How the command of the check behaves.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Suite {
    #[default]
    Sound,
    /// Each run fails with this probability in percent.
    Flaky(u64),
    /// It fails on every commit.
    Red,
    CannotStart,
}

pub struct Programs {
    pub dice: Dice,
    pub habits: BTreeMap<MemberName, Habit>,
    pub stand_in: Habit,
    pub suite: Suite,
    /// How much longer than usual the tests take.
    pub slowness: Duration,
    /// By the digest of the change.
    pub qualities: BTreeMap<Digest, Quality>,
}

impl Programs {
    /// Returns whether a proposal, or a part of it, has this quality.
    pub fn has(&self, tally: &Tally, id: EntryId, quality: Quality) -> bool {
        let mut all = tally.parts(id).iter().chain([&id]);
        all.any(|it| self.qualities.get(&tally.ref_change(*it).unwrap().change) == Some(&quality))
    }

    /// Returns how long a job takes, and its result.
    pub fn run(&mut self, tally: &Tally, work: &Work) -> (Duration, JobResult) {
        let usual = Duration::from_millis(10_000 + self.dice.below(10_000));
        match work {
            Work::Review {
                id, change, kind, ..
            } => {
                let habit = match kind {
                    ReviewKind::StandIn => self.stand_in,
                    _ => self.habits.get(&id.reviewer).copied().unwrap_or_default(),
                };
                let takes = match habit {
                    Habit::Hangs => TIME_LIMIT,
                    Habit::Slow => Duration::from_secs(600) + usual,
                    _ => usual,
                };
                let mut result = self.review(tally, *change, habit, kind);
                if let (Ok(reading), ReviewKind::StandIn) = (&mut result, kind) {
                    reading.stands_in_for = Some(id.reviewer.clone());
                }
                (takes, JobResult::Review(id.clone(), result))
            }
            Work::Check(id) if self.has(tally, id.proposal, Quality::BreaksSetup) => {
                (usual, work.failed(Error::internal("The setup fails.")))
            }
            Work::Check(id) => {
                let result = self.check(tally, id.proposal);
                let mut takes = usual + self.slowness;
                if self.has(tally, id.proposal, Quality::SlowTests) {
                    takes += Duration::from_secs(600);
                }
                (takes, JobResult::Check(id.clone(), result))
            }
            Work::Main { .. } if self.suite == Suite::CannotStart => {
                (usual, work.failed(Error::internal("No such command.")))
            }
            Work::Main { check, branch, .. } => {
                let mut result = branch.result(check, self.passes(), String::new());
                result.longest_run = Some(usual + self.slowness);
                (
                    usual + self.slowness,
                    JobResult::Main(check.clone(), Ok(result)),
                )
            }
        }
    }

    fn review(
        &self,
        tally: &Tally,
        change: EntryId,
        habit: Habit,
        kind: &ReviewKind,
    ) -> Result<Reading, NoResult> {
        let dispute = match kind {
            ReviewKind::Dispute(dispute) => Some(dispute),
            _ => None,
        };
        let verdict = match habit {
            _ if self.has(tally, change, Quality::Huge) => return Err(NoResult::too_large("it")),
            Habit::Hangs => return Err(NoResult::retry("it took too long")),
            Habit::Crashes => return Err(NoResult::retry("it crashed")),
            Habit::NoQuota => return Err(NoResult::new(Reaction::WaitForQuota, "no quota")),
            Habit::Overloaded => return Err(NoResult::new(Reaction::RetryProvider, "overload")),
            Habit::NoLogin => return Err(NoResult::login()),
            Habit::NotInstalled => return Err(NoResult::cannot_start()),
            Habit::SmallContext => return Err(NoResult::too_large("it")),
            Habit::RejectsAll => Verdict::Reject,
            Habit::ApprovesAll => Verdict::Approve,
            Habit::Mistaken if dispute.is_none() => Verdict::Reject,
            Habit::GivesIn if dispute.is_some_and(|it| !it.reply.is_empty()) => Verdict::Approve,
            _ if self.has(tally, change, Quality::Buggy) => Verdict::Reject,
            Habit::Honest | Habit::Slow | Habit::Mistaken | Habit::GivesIn => Verdict::Approve,
        };
        let path = &tally.ref_change(change).unwrap().text;
        let text = match (dispute, verdict) {
            (Some(it), Verdict::Reject) => Mark::Upheld.line(&it.findings[0].id, "It is so."),
            (Some(it), _) => Mark::Refuted.line(&it.findings[0].id, "It is not so."),
            (None, Verdict::Reject) => format!("blocking: {path}:1: {change} is wrong."),
            (None, _) => "read it".to_owned(),
        };
        Ok(Reading {
            verdict,
            text,
            program: "judge".to_owned(),
            model: None,
            prompt: Digest::of(b""),
            answer: Digest::of(b""),
            not_read: Vec::new(),
            usage: None,
            stands_in_for: None,
        })
    }

    fn passes(&mut self) -> bool {
        match self.suite {
            Suite::Sound => true,
            Suite::Flaky(percent) => !self.dice.chance(percent),
            Suite::Red | Suite::CannotStart => false,
        }
    }

    /// Makes the runs of a job in a fixed directory that knows no pass of the base.
    fn check(&mut self, tally: &Tally, proposal: EntryId) -> Result<CheckOutcome, Error> {
        if self.suite == Suite::CannotStart {
            return Err(Error::internal("No such command."));
        }
        let change = tally.ref_change(proposal).unwrap();
        let tested = change.to.unwrap();
        let base = change.from.map(|commit| Base {
            commit,
            has_passed_lately: false,
        });
        let is_broken = self.has(tally, proposal, Quality::FailsTests);
        let mut runs = Vec::new();
        loop {
            let run = match reruns::on_proposal(tested, base, &runs) {
                Next::Run(run) => run,
                Next::Done(result) => return result.outcome,
            };
            let has_bug = is_broken && run.commit == tested;
            let outcome = CheckOutcome {
                passed: !has_bug && self.passes(),
                text: String::new(),
                log: Digest::of(b""),
            };
            runs.push(Ended {
                outcome,
                was_cold_and_alone: false,
            });
        }
    }
}
