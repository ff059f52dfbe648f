//! Runs the jobs that the planner asks for, each in a thread, and collects their results.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_team::changes::hazards::guards::why_merge_is_unsafe;
use git_quorum_team::changes::reviewing::check::CheckOutcome;
use git_quorum_team::runtime::events::{Event, EventKind};
use git_quorum_team::runtime::jobs::{Alarm, Job, describe_run, outcome_text};
use git_quorum_team::session::Session;
use git_quorum_team::{Clock, Error, Result};

use super::main_branch::run_on;
use super::planner::{JobId, JobResult, Load, NewJob, Priority, ReviewKind, Work};
use super::runner::Shared;
use super::survey::date;
use super::test_run::TestRun;
use super::testers::Testers;
use crate::reviewer::program::Program;
use crate::reviewer::prompt::Assignment;
use crate::reviewer::reading::Reading;
use crate::service::forge::requests::LiveProposal;
use crate::service::state::RunningJob;
use crate::service::state::memory::Memory;

/// A program for each reviewer.
pub(super) type Programs = BTreeMap<MemberName, Arc<Program>>;

/// The programs of a panel, and their running jobs.
pub(super) struct Jobs {
    programs: Programs,
    stand_ins: Programs,
    testers: Testers,
    running: BTreeMap<JobId, Running>,
    /// What the planner has not taken yet.
    results: Vec<JobResult>,
}

struct Running {
    work: Work,
    job: Job<JobResult>,
    description: RunningJob,
}

/// What jobs read and write in the thread of their panel.
pub(super) struct Surroundings<'a> {
    pub session: &'a Session,
    /// The forge proposals that may be reviewed and checked.
    pub live: &'a BTreeMap<EntryId, LiveProposal>,
    pub memory: &'a mut Memory,
    pub clock: &'a dyn Clock,
    pub alarm: Alarm,
    pub events: Vec<Event>,
}

/// Counts a job in the load of the process until it is dropped.
pub(super) struct Permit {
    load: Shared<Load>,
    priority: Priority,
}

impl Permit {
    /// Adds a job to `locked`, which is the value of `load`.
    pub(crate) fn new(load: &Shared<Load>, locked: &mut Load, job: &NewJob) -> Self {
        locked.add(job.priority);
        Self {
            load: load.clone(),
            priority: job.priority,
        }
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.load.lock().remove(self.priority);
    }
}

/// The part of a job that runs in its thread.
type Task = Box<dyn FnOnce(&AtomicBool) -> JobResult + Send>;

impl Jobs {
    pub(crate) fn new(programs: Programs, stand_ins: Programs, testers: Testers) -> Self {
        Self {
            programs,
            stand_ins,
            testers,
            running: BTreeMap::new(),
            results: Vec::new(),
        }
    }

    pub(crate) fn descriptions(&self) -> Vec<RunningJob> {
        let running = self.running.values();
        running.map(|it| it.description.clone()).collect()
    }

    /// Returns how many reviews run.
    pub(crate) fn reviews(&self) -> usize {
        self.running
            .keys()
            .filter(|id| matches!(id, JobId::Review(_)))
            .count()
    }

    /// Ends a job, and waits until its files are gone.
    pub(crate) fn end(&mut self, id: &JobId) {
        self.running.remove(id);
    }

    /// Starts a job. If that fails, the failure is its result.
    pub(crate) fn start(&mut self, work: Work, permit: Permit, around: &mut Surroundings<'_>) {
        match self.prepare(&work, around) {
            Ok((task, description)) => {
                let job = Job::start_with_alarm(around.alarm.clone(), move |stop| {
                    let _permit = permit;
                    Ok(task(stop))
                });
                let running = Running {
                    work,
                    job,
                    description,
                };
                self.running.insert(running.work.id(), running);
            }
            Err(error) => {
                self.finish(&work, Err(error), around);
                (around.alarm)();
            }
        }
    }

    fn prepare(&self, work: &Work, around: &mut Surroundings<'_>) -> Result<(Task, RunningJob)> {
        let session = around.session;
        match work.clone() {
            Work::Review {
                id,
                change,
                author,
                earlier,
                kind,
            } => {
                let (programs, stands_in_for) = match kind {
                    ReviewKind::StandIn => (&self.stand_ins, Some(id.reviewer.clone())),
                    _ => (&self.programs, None),
                };
                let Some(mut program) = programs.get(&id.reviewer).cloned() else {
                    return Err(Error::internal("A review has no program."));
                };
                if around.may_be_from_fork(change) {
                    program = Arc::new(program.without_shell());
                }
                let remembered = |key| around.memory.record(key, &id.reviewer).reading();
                let assignment = match &kind {
                    ReviewKind::Dispute(dispute) => {
                        Assignment::of_dispute(session, change, dispute)?
                    }
                    _ => Assignment::of(session, (change, &earlier), &id.reviewer, remembered)?,
                };
                let today = date(around.clock);
                around
                    .memory
                    .count_run(&author, (&id.reviewer, change), today)?;
                let record = around.memory.record(id.content, &id.reviewer);
                around.report(EventKind::Reviewing, &id.reviewer, change, String::new());
                let description = around.describe(&id.reviewer, Some(change), None);
                let task = move |stop: &AtomicBool| {
                    let result = program.review(&assignment, &record.0, stop);
                    let result = result.map(|it| Reading {
                        stands_in_for,
                        ..it
                    });
                    if let Ok(reading) = &result
                        && let Err(error) = record.save(reading)
                    {
                        tracing::warn!(%error, "a verdict was not saved");
                    }
                    JobResult::Review(id, result)
                };
                Ok((Box::new(task), description))
            }
            Work::Check(id) => {
                if let Some(text) = why_merge_is_unsafe(session, id.proposal)? {
                    let description = around.describe(&id.member, Some(id.proposal), None);
                    let outcome = CheckOutcome {
                        is_early_success: false,
                        passed: false,
                        log: Digest::of(text.as_bytes()),
                        text,
                    };
                    let task = move |_: &AtomicBool| JobResult::Check(id, Ok(outcome));
                    return Ok((Box::new(task), description));
                }
                let head = around.live.get(&id.proposal).map(|it| it.checked);
                let mut run = self.testers.on_proposal(session, &id, head)?;
                let text = describe_run(&id.check, run.check.log.path());
                around.report(EventKind::Checking, &id.member, id.proposal, text);
                let description = around.describe(&id.member, Some(id.proposal), Some(&run));
                let task = move |stop: &AtomicBool| {
                    JobResult::Check(id, run.run(stop).map(|it| it.outcome))
                };
                Ok((Box::new(task), description))
            }
            Work::Main {
                check,
                tester,
                branch,
                must_run,
            } => {
                let names = (&tester, &check);
                let run = self.testers.on_main(session, names, &branch, must_run)?;
                let description = around.describe(&tester, None, Some(&run));
                let logs = self.testers.logs.clone();
                let task = move |stop: &AtomicBool| {
                    JobResult::Main(check, run_on(&branch, run, &logs, stop))
                };
                Ok((Box::new(task), description))
            }
        }
    }

    /// Keeps and reports the results of the jobs that have ended. Returns the reviews among them.
    pub(crate) fn collect(&mut self, around: &mut Surroundings<'_>) -> Vec<RunningJob> {
        let mut reviews = Vec::new();
        for (id, mut running) in std::mem::take(&mut self.running) {
            if let Some(result) = running.job.take() {
                self.finish(&running.work, result, around);
                if let JobId::Review(_) = id {
                    reviews.push(running.description);
                }
            } else {
                self.running.insert(id, running);
            }
        }
        reviews
    }

    pub(crate) fn take_results(&mut self) -> Vec<JobResult> {
        std::mem::take(&mut self.results)
    }

    fn finish(&mut self, work: &Work, ended: Result<JobResult>, around: &mut Surroundings<'_>) {
        let result = ended.unwrap_or_else(|error| work.failed(error));
        match (work, &result) {
            (Work::Review { change, .. }, JobResult::Review(id, result)) => {
                let (kind, text, usage) = match result {
                    Ok(it) => (
                        EventKind::Reviewed,
                        it.verdict.as_str().to_owned(),
                        &it.usage,
                    ),
                    Err(why) => (EventKind::Unreviewed, why.to_string(), &why.usage),
                };
                let (run, today) = ((&id.reviewer, *change), date(around.clock));
                if let Some(usage) = usage
                    && let Err(error) = around.memory.count_usage(run, usage, today)
                {
                    tracing::warn!(%error, "the usage was not saved");
                }
                around.report(kind, &id.reviewer, *change, text);
            }
            (_, JobResult::Check(id, Ok(outcome))) => {
                let text = outcome_text(&self.testers.logs, &id.check, outcome);
                around.report(EventKind::Checked, &id.member, id.proposal, text);
            }
            (_, JobResult::Check(id, Err(error))) => {
                let text = format!("{}: {}", id.check, error.message);
                around.report(EventKind::Unchecked, &id.member, id.proposal, text);
            }
            // The planner reports a result on the main branch if that is news.
            _ => {}
        }
        self.results.push(result);
    }
}

impl Surroundings<'_> {
    /// Returns whether a proposal is for a pull request that is not known to be from this repository.
    fn may_be_from_fork(&self, id: EntryId) -> bool {
        self.session.loaded.tally.named_request(id).is_some()
            && self.live.get(&id).is_none_or(|live| live.is_from_fork)
    }

    fn report(&mut self, kind: EventKind, member: &MemberName, id: EntryId, reason: String) {
        let event = Event::of_proposal(self.session, id, kind, reason);
        self.events.push(event.by(Some(member)));
    }

    /// Describes a job that starts now: a check, or else a review.
    fn describe(
        &self,
        member: &MemberName,
        proposal: Option<EntryId>,
        run: Option<&TestRun>,
    ) -> RunningJob {
        RunningJob {
            member: member.clone(),
            check: run.map(|it| it.check.name.clone()),
            change: proposal.map(|id| self.session.change_id(id)),
            since: u64::try_from(self.clock.now() / 1000).unwrap_or(0),
            log: run.and_then(|it| it.check.log.path()).map(Path::to_owned),
        }
    }
}
