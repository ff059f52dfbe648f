//! Reads what the forge reports about the CI of commits.
//!
//! A new status or run changes no request, so commits are read again: at each poll while a request
//! waits for their CI, and otherwise in turn.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::id::Oid;
use git_quorum_forge::ci::{self, Policy, Reports, Verdict};
use git_quorum_forge::{CheckState, Forge, Kind, Result, Run, Status};
use git_quorum_repository::backoff::time_between;

use super::settings::{RequestSettings, STATUS};
use super::view::{FailedRun, SeenCi};

/// How much of the end of a failed job's log is searched for the error, in bytes.
const LOG_BYTES: usize = 2 << 20;

/// How much of it a report has.
const EXCERPT_BYTES: usize = 4000;

/// Of how many jobs of a run the log is read. Only its workflow file says which one is the cause.
const LOGS: usize = 3;

/// How many calls one poll spends on CI that requests wait for. GitHub allows 900 a minute. Its
/// hourly limit does not count a conditional call that finds no news.
const AWAITED_CALLS: usize = 100;

/// How many calls each `poll_interval` spends on other commits. Somebody may have run their CI
/// again, or have posted a status under the panel's name.
const QUIET_CALLS: u64 = 48;

/// How much later than those a green one has its turn, in milliseconds.
const GREEN_LATER: i64 = 600_000;

/// For how long a token that may not read check runs does not try again. Refusals count against
/// GitHub's hourly limit.
const REFUSAL_LASTS: Duration = Duration::from_secs(3600);

/// Decides whose turn it is, and makes the calls.
#[derive(Debug, Clone, Default)]
pub(super) struct CiReader {
    /// The commits that the next poll need not read.
    pub fresh: BTreeSet<Oid>,
    /// The ids of the accounts of all machines.
    pub machines: BTreeSet<String>,
    check_runs_refused_at: Option<i64>,
}

impl CiReader {
    /// Has the next poll read again the commits whose turn it is. Polls are `interval` apart.
    pub(crate) fn expire(
        &mut self,
        known: &BTreeMap<Oid, SeenCi>,
        awaited: &BTreeSet<Oid>,
        settings: &RequestSettings,
        interval: Duration,
    ) {
        let reads_check_runs =
            settings.forge.kind == Kind::GitHub && self.check_runs_refused_at.is_none();
        let calls_each = if reads_check_runs { 3 } else { 2 };
        let mut urgent = BTreeSet::new();
        let mut quiet = BTreeSet::new();
        for (&commit, ci) in known
            .iter()
            .filter(|(commit, _)| self.fresh.contains(commit))
        {
            if awaited.contains(&commit) {
                let calls = if is_workflow_running(ci, settings) {
                    2
                } else {
                    calls_each
                };
                urgent.insert((ci.read_at, commit, calls));
            } else if ci.is_green() {
                quiet.insert((ci.read_at + GREEN_LATER, commit));
            } else {
                quiet.insert((ci.read_at, commit));
            }
        }
        let share = QUIET_CALLS
            .saturating_mul(interval.as_secs())
            .div_ceil(settings.poll_interval().as_secs()) as usize;
        let mut spent = 0;
        for (_, commit, calls) in urgent {
            spent += calls;
            if spent <= AWAITED_CALLS {
                self.fresh.remove(&commit);
            }
        }
        // Red commits must not use up a poll, because it is a green one that people can merge.
        let green = quiet
            .iter()
            .find(|(_, it)| known.get(it).is_some_and(SeenCi::is_green));
        for (_, commit) in quiet.iter().take(share.div_ceil(calls_each)).chain(green) {
            self.fresh.remove(commit);
        }
    }

    pub(crate) fn read(
        &mut self,
        forge: &dyn Forge,
        settings: &RequestSettings,
        commit: Oid,
        earlier: Option<&SeenCi>,
        is_awaited: bool,
        now: i64,
    ) -> Result<SeenCi> {
        let id = commit.to_string();
        let runs = forge.visible_runs(&id)?;
        let mut statuses = self.statuses(forge, &id)?;
        let status = statuses.iter().find(|it| it.context == STATUS).cloned();
        // While a workflow holds the request up anyway, check runs are not worth a call at each poll.
        let held_up = earlier.filter(|it| {
            is_awaited
                && runs.as_ref() == Some(&it.reports.runs)
                && is_workflow_running(it, settings)
        });
        let check_runs = match held_up {
            Some(it) => it.check_runs.clone(),
            None => self.check_runs(forge, &id, now)?,
        };
        statuses.extend_from_slice(&check_runs);
        statuses.retain(|it| it.context != STATUS);
        for other in &mut statuses {
            // A line about progress is no news, and must not put the timeout off.
            other.description.clear();
        }
        let mut ci = SeenCi {
            hides_runs: runs.is_none(),
            reports: Reports {
                runs: runs.unwrap_or_default(),
                statuses,
            },
            check_runs,
            failed: None,
            status,
            has_failed: earlier.is_some_and(|it| it.has_failed),
            read_at: now,
            since: now,
            names_since: now,
        };
        if let Some(earlier) = earlier {
            if earlier.reports == ci.reports {
                ci.since = earlier.since;
            }
            if earlier.reports.names(STATUS) == ci.reports.names(STATUS) {
                ci.names_since = earlier.names_since;
            }
        }
        ci.has_failed |= matches!(verdict(&ci.reports, settings), Verdict::Failed { .. });
        if let Some(run) = failed_run(&ci.reports, settings) {
            ci.failed = match earlier.and_then(|it| it.failed.as_ref()) {
                Some(known) if known.run == run => Some(known.clone()),
                _ => Some(read_failure(forge, run)?),
            };
        }
        self.fresh.insert(commit);
        Ok(ci)
    }

    /// Returns the newest status of each name. A machine's token must not make CI pass.
    fn statuses(&self, forge: &dyn Forge, commit: &str) -> Result<Vec<Status>> {
        if self.machines.is_empty() {
            return forge.statuses(commit);
        }
        let mut newest = BTreeMap::new();
        for (account, status) in forge.status_history(commit)? {
            if status.context == STATUS
                || status.state == CheckState::Failure
                || !self.machines.contains(&account.id)
            {
                newest.insert(status.context.clone(), status);
            }
        }
        Ok(newest.into_values().collect())
    }

    /// The list is empty if the token may not read them.
    fn check_runs(&mut self, forge: &dyn Forge, commit: &str, now: i64) -> Result<Vec<Status>> {
        if self
            .check_runs_refused_at
            .is_some_and(|at| time_between(at, now) < REFUSAL_LASTS)
        {
            return Ok(Vec::new());
        }
        let visible = forge.check_runs(commit)?;
        self.check_runs_refused_at = visible.is_none().then_some(now);
        Ok(visible.unwrap_or_default())
    }
}

/// Judges only what has appeared, because a poll does not know what is expected.
fn verdict(reports: &Reports, settings: &RequestSettings) -> Verdict {
    let policy = Policy {
        expected: &[],
        ignored: &settings.ignore,
        own_status: STATUS,
    };
    ci::judge(&policy, reports)
}

fn is_workflow_running(ci: &SeenCi, settings: &RequestSettings) -> bool {
    let only_runs = Reports {
        runs: ci.reports.runs.clone(),
        statuses: Vec::new(),
    };
    matches!(verdict(&only_runs, settings), Verdict::Pending { running, .. } if !running.is_empty())
}

fn failed_run(reports: &Reports, settings: &RequestSettings) -> Option<Run> {
    match verdict(reports, settings) {
        Verdict::Failed { run, .. } => run,
        Verdict::Passed { .. } | Verdict::Pending { .. } => None,
    }
}

fn read_failure(forge: &dyn Forge, run: Run) -> Result<FailedRun> {
    let jobs = forge.jobs(&run)?;
    let mut logs = BTreeMap::new();
    for job in ci::suspects(&jobs)
        .into_iter()
        .filter(|it| it.has_started)
        .take(LOGS)
    {
        // The failure counts even if its log cannot be read.
        if let Ok(Some(tail)) = forge.job_log(job, LOG_BYTES) {
            logs.insert(job.id, ci::error_excerpt(&tail, EXCERPT_BYTES));
        }
    }
    Ok(FailedRun { run, jobs, logs })
}
