//! Reads and judges the results that a check names.

use git_quorum_core::charter::{CI_BRANCHES, CiName, CiNames, RefName};
use git_quorum_core::id::Oid;
use git_quorum_forge::ci::error_excerpt;
use git_quorum_forge::{self as api, CheckState, Forge, Run};
use git_quorum_team::Result;
use git_quorum_team::runtime::jobs::ci::{CiFailure, CiPass, CiReader, CiReading, CiState};

use super::failed_read::failed_read;

/// How much of the end of a job's log is read, in bytes. The clean-up follows the error.
const TAIL_BYTES: usize = 1 << 20;

pub(super) struct ForgeCi(pub Box<dyn Forge>);

/// The latest result with a name.
struct Found<'a> {
    name: &'a CiName,
    state: CheckState,
    link: Option<String>,
    /// `None` for a status.
    run: Option<Run>,
}

impl CiReader for ForgeCi {
    fn read(&self, names: &CiNames, branch: &str, commit: Oid) -> Result<CiReading> {
        let names = Vec::from_iter(names.iter());
        self.checked(|| {
            let found = self.latest(&names, commit, |pushed| pushed == branch)?;
            Ok(CiReading {
                has_runs: found.iter().any(|it| it.run.is_some()),
                state: self.judge(&names, &found)?,
            })
        })
    }

    fn known_failure(
        &self,
        name: &CiName,
        target: &RefName,
        commit: Oid,
    ) -> Result<Option<String>> {
        let counts = |pushed: &str| pushed == target.short() || pushed.starts_with(CI_BRANCHES);
        let found = self.checked(|| self.latest(&[name], commit, counts))?;
        let failed = found.into_iter().find(|it| it.state == CheckState::Failure);
        Ok(failed.map(|it| it.link.unwrap_or_else(|| commit.short())))
    }
}

impl ForgeCi {
    fn checked<T>(&self, calls: impl FnOnce() -> api::Result<T>) -> Result<T> {
        calls().map_err(|error| failed_read(self.0.address().kind, &error))
    }

    /// Returns the results that exist. A run counts only if it is from a push to a branch that `counts`.
    fn latest<'a>(
        &self,
        names: &[&'a CiName],
        commit: Oid,
        counts: impl Fn(&str) -> bool,
    ) -> api::Result<Vec<Found<'a>>> {
        let commit = commit.to_string();
        let is_workflow = |name: &&CiName| matches!(name, CiName::Workflow(_));
        // A token needs only the permissions for what the check names.
        let mut runs = Vec::new();
        if names.iter().any(is_workflow) {
            runs = self.0.push_runs(&commit)?.ok_or(api::Error::NotFound)?;
            runs.retain(|it| counts(&it.branch));
        }
        let mut statuses = Vec::new();
        if !names.iter().all(is_workflow) {
            statuses = self.0.statuses(&commit)?;
        }
        let mut found = Vec::new();
        for &name in names {
            if is_workflow(&name) {
                let own = runs.iter().filter(|it| it.run.workflow == name.as_str());
                let newest = own.map(|it| &it.run).max_by_key(|it| (it.id, it.attempt));
                found.extend(newest.map(|run| Found {
                    name,
                    state: run.state,
                    link: Some(run.url.clone()),
                    run: Some(run.clone()),
                }));
            } else if let Some(status) = statuses.iter().find(|it| it.context == name.as_str()) {
                found.push(Found {
                    name,
                    state: status.state,
                    link: status.url.clone(),
                    run: None,
                });
            }
        }
        Ok(found)
    }

    fn judge(&self, names: &[&CiName], found: &[Found<'_>]) -> api::Result<CiState> {
        // A real failure explains more than the cancellations and skips that follow from it.
        for state in [
            CheckState::Failure,
            CheckState::Cancelled,
            CheckState::Skipped,
        ] {
            if let Some(failed) = found.iter().find(|it| it.state == state) {
                return self.failure(failed, state).map(CiState::Failed);
            }
        }
        let text = |name: &CiName| name.as_str().to_owned();
        let is_missing = |name: &&CiName| found.iter().all(|it| it.name != *name);
        let missing = Vec::from_iter(names.iter().copied().filter(is_missing).map(text));
        if !missing.is_empty() {
            return Ok(CiState::Missing(missing));
        }
        let unfinished = found.iter().filter(|it| it.state != CheckState::Success);
        let running = Vec::from_iter(unfinished.map(|it| text(it.name)));
        if !running.is_empty() {
            return Ok(CiState::Running(running));
        }
        self.judge_jobs(found)
    }

    /// Looks into runs that the forge calls a success.
    fn judge_jobs(&self, found: &[Found<'_>]) -> api::Result<CiState> {
        let mut pass = CiPass::default();
        for result in found {
            pass.links.extend(result.link.clone());
            let Some(run) = &result.run else { continue };
            let jobs = self.0.jobs(run)?;
            let skipped = Vec::from_iter(jobs.iter().filter(|it| it.state == CheckState::Skipped));
            if !jobs.is_empty() && skipped.len() == jobs.len() {
                return Ok(CiState::Failed(self.failure(result, CheckState::Skipped)?));
            }
            for job in skipped {
                let name = format!("{} in {}", job.name, run.workflow);
                pass.skipped_jobs.push(name);
            }
        }
        Ok(CiState::Passed(pass))
    }

    fn failure(&self, found: &Found<'_>, state: CheckState) -> api::Result<CiFailure> {
        let job = match &found.run {
            Some(run) if state == CheckState::Failure => self.failed_job(run)?,
            _ => None,
        };
        let ending = match (state, &job) {
            (CheckState::Cancelled, _) => "was cancelled".to_owned(),
            (CheckState::Skipped, _) => "was skipped".to_owned(),
            (_, Some(log)) => format!("failed in the job {}", log.job),
            (_, None) => "failed".to_owned(),
        };
        Ok(CiFailure {
            name: found.name.clone(),
            ending,
            link: found.link.clone(),
            log: job.map_or(String::new(), |it| error_excerpt(&it.tail, TAIL_BYTES)),
        })
    }

    fn failed_job(&self, run: &Run) -> api::Result<Option<api::JobLog>> {
        match self.0.failure_log(run, TAIL_BYTES) {
            Err(error @ api::Error::RateLimited { .. }) => Err(error),
            // GitHub keeps logs on another host, which a firewall may block. The report has the link.
            result => Ok(result.unwrap_or_default()),
        }
    }
}
