//! Simulated reviewers and tests: how long a job takes, and how it ends.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::Verdict;
use git_quorum_team::Error;
use git_quorum_team::changes::discussion::finding_state::Mark;
use git_quorum_team::changes::reviewing::check::CheckOutcome;
use git_quorum_team::design::Design;
use git_quorum_team::runtime::jobs::CheckId;
use git_quorum_team::runtime::jobs::reruns::{self, Base, Candidate, Ended, Next};

use crate::reviewer::no_result::{NoResult, Reaction};
use crate::reviewer::prompt::review_key;
use crate::reviewer::reading::Reading;
use crate::service::panel::planner::{JobResult, ReviewKind, Work};

/// After how long a program that hangs is ended.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(900);

/// For how long a fixed directory trusts a pass on the base, in milliseconds.
const PASS_LASTS: i64 = 600_000;

/// Numbers that a seed determines. Each is a hash, so similar seeds give unrelated numbers.
pub(crate) struct Dice(Digest);

impl Dice {
    pub(crate) fn new(seed: u64) -> Self {
        Self(Digest::of(&seed.to_le_bytes()))
    }

    /// Returns a number from 0 to `n` - 1.
    pub(crate) fn below(&mut self, n: u64) -> u64 {
        self.0 = Digest::of(self.0.bytes());
        u64::from_le_bytes(self.0.bytes()[..8].try_into().unwrap()) % n
    }

    pub(crate) fn chance(&mut self, percent: u64) -> bool {
        self.below(100) < percent
    }

    pub(crate) fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len() as u64) as usize].clone()
    }
}

/// What a change is like.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Quality {
    Good,
    /// An honest reviewer rejects it.
    Buggy,
    FailsTests,
    /// The tests fail on files that have two such changes.
    Clashes,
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
pub(crate) enum Habit {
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
pub(crate) enum Suite {
    #[default]
    Sound,
    /// Each run fails with this probability in percent.
    Flaky(u64),
    /// The next run fails.
    FailsOnce,
    /// It fails on every commit.
    Red,
    CannotStart,
}

pub(crate) struct Programs {
    pub dice: Dice,
    pub habits: BTreeMap<MemberName, Habit>,
    pub stand_in: Habit,
    pub suite: Suite,
    /// How much longer than usual the tests take.
    pub slowness: Duration,
    /// By the digest of the change, or the key of the design decision.
    pub qualities: BTreeMap<Digest, Quality>,
    /// The heads of pull requests on which the tests fail.
    pub broken_heads: BTreeSet<Oid>,
    /// The text that a reviewer gives its next rejections, in place of one made-up finding.
    pub findings: BTreeMap<MemberName, String>,
    /// What reviewers add to each finding.
    pub remark: &'static str,
    /// How long one run of the command takes. With `None`, a whole job takes 10 to 20 seconds.
    pub run_time: Option<Duration>,
    /// How often the command was started. One job can take several runs.
    pub command_runs: u32,
    /// Whether the command has failed on files that are fine.
    pub has_failed_wrongly: bool,
    /// When the command last passed on some files. `None` without a fixed directory.
    pub passes: Option<BTreeMap<Files, i64>>,
}

/// The files of a commit, as the changes that it has.
pub(crate) type Files = BTreeSet<EntryId>;

/// Returns the files that a proposal gives its ref.
pub(crate) fn files_of(tally: &Tally, proposal: EntryId) -> Files {
    let mut files = Files::new();
    let mut latest = proposal;
    while let Some(change) = tally.ref_change(latest) {
        files.extend(tally.parts_or_itself(tally.first_version(latest)));
        latest = change.base;
    }
    files
}

impl Programs {
    /// Returns whether a proposal, or a part of it, has this quality.
    pub(crate) fn has(&self, tally: &Tally, id: EntryId, quality: Quality) -> bool {
        let mut all = tally.parts(id).iter().chain([&id]);
        all.any(|it| {
            let content = match tally.ref_change(*it) {
                Some(change) => change.change,
                None => review_key(tally, *it).unwrap(),
            };
            self.qualities.get(&content) == Some(&quality)
        })
    }

    /// Returns whether a proposal makes sound tests fail.
    pub(crate) fn is_broken(&self, tally: &Tally, id: EntryId) -> bool {
        let files = files_of(tally, id).into_iter();
        let clashing = files.filter(|it| self.has(tally, *it, Quality::Clashes));
        self.has(tally, id, Quality::FailsTests)
            || (self.has(tally, id, Quality::Clashes) && clashing.count() > 1)
    }

    /// Returns how long a job takes that starts `now`, and its result.
    pub(crate) fn run(&mut self, tally: &Tally, work: &Work, now: i64) -> (Duration, JobResult) {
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
                if let (Ok(reading), ReviewKind::Own) = (&mut result, kind)
                    && reading.rejects()
                    && let Some(text) = self.findings.get(&id.reviewer)
                {
                    reading.text.clone_from(text);
                }
                if let (Ok(reading), ReviewKind::StandIn) = (&mut result, kind) {
                    reading.stands_in_for = Some(id.reviewer.clone());
                }
                (takes, JobResult::Review(id.clone(), result))
            }
            Work::Check(id) if self.has(tally, id.proposal, Quality::BreaksSetup) => {
                (usual, work.failed(Error::internal("The setup fails.")))
            }
            Work::Check(id) => {
                let before = self.command_runs;
                let result = self.check(tally, id, now);
                let runs = self.command_runs - before;
                let mut takes = self.run_time.map_or(usual + self.slowness, |it| it * runs);
                if self.has(tally, id.proposal, Quality::SlowTests) {
                    takes += Duration::from_secs(600);
                }
                (takes, JobResult::Check(id.clone(), result))
            }
            Work::Main { .. } if self.suite == Suite::CannotStart => {
                (usual, work.failed(Error::internal("No such command.")))
            }
            Work::Main {
                check,
                branch,
                must_run,
                ..
            } => {
                let slot = tally.next_slot(&Subject::Ref(branch.name.clone())).unwrap();
                let files = files_of(tally, slot.base);
                let is_known = !must_run && self.last_pass(&files).is_some();
                let longest = self.run_time.unwrap_or(usual + self.slowness);
                let passed = is_known || self.run_command(files, false, now);
                let mut result = branch.result(check, passed, String::new());
                result.longest_run = Some(longest);
                let takes = if is_known { Duration::ZERO } else { longest };
                (takes, JobResult::Main(check.clone(), Ok(result)))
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
        let path = tally.ref_change(change).map_or("topic", |it| &it.text);
        let text = match (dispute, verdict) {
            (Some(it), Verdict::Reject) => Mark::Upheld.line(&it.findings[0].id, "It is so."),
            (Some(it), _) => Mark::Refuted.line(&it.findings[0].id, "It is not so."),
            (None, Verdict::Reject) => {
                format!("blocking: {path}:1: {change} is wrong.{}", self.remark)
            }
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
            design: Design::of(tally).digest(),
        })
    }

    fn last_pass(&self, files: &Files) -> Option<i64> {
        self.passes.as_ref()?.get(files).copied()
    }

    /// Runs the command once, and returns whether it passes.
    fn run_command(&mut self, files: Files, has_bug: bool, now: i64) -> bool {
        self.command_runs += 1;
        let passed = match self.suite {
            _ if has_bug => false,
            Suite::Sound => true,
            Suite::Flaky(percent) => !self.dice.chance(percent),
            Suite::FailsOnce => {
                self.suite = Suite::Sound;
                false
            }
            Suite::Red | Suite::CannotStart => false,
        };
        self.has_failed_wrongly |= !passed && !has_bug;
        if let Some(passes) = &mut self.passes {
            if passed {
                passes.insert(files, now);
            } else {
                passes.remove(&files);
            }
        }
        passed
    }

    /// Makes the runs of a job in a fixed directory.
    fn check(&mut self, tally: &Tally, id: &CheckId, now: i64) -> Result<CheckOutcome, Error> {
        if self.suite == Suite::CannotStart {
            return Err(Error::internal("No such command."));
        }
        let change = tally.ref_change(id.proposal).unwrap();
        let tested = change.to.unwrap();
        let last_pass = self.last_pass(&files_of(tally, change.base));
        let base = change.from.map(|commit| Base {
            commit,
            has_passed_lately: last_pass.is_some_and(|time| now - time < PASS_LASTS),
        });
        let is_broken = self.is_broken(tally, id.proposal)
            || id.head.is_some_and(|it| self.broken_heads.contains(&it));
        let candidate = Candidate::of(tally, id);
        let mut runs = Vec::new();
        loop {
            let run = match reruns::on_proposal(tested, candidate, base, &runs) {
                Next::Run(run) => run,
                Next::Done(result) => return result,
            };
            let is_tested = run.commit == tested;
            let files = files_of(tally, if is_tested { id.proposal } else { change.base });
            let outcome = CheckOutcome {
                is_early_success: false,
                passed: self.run_command(files, is_broken && is_tested, now),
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
