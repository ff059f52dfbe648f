//! Reads and judges the results that a check names.

use git_quorum_core::charter::{CiName, CiNames, RefName};
use git_quorum_core::id::Oid;
use git_quorum_forge::ci::{Blame, error_excerpt};
use git_quorum_forge::{self as api, CheckState, Forge, Job, Run, Status};
use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;
use git_quorum_team::ci_change::CiChange;
use git_quorum_team::runtime::jobs::ci::{CiFailure, CiPass, CiReader, CiReading, CiState};

use super::failed_read::failed_read;
use super::obstacles::refuse_obstacles;
use crate::workflows::{Jobs, Workflows, read_workflows};

/// How much of the end of a job's log is read, in bytes. The clean-up follows the error.
const TAIL_BYTES: usize = 1 << 20;

pub(super) struct ForgeCi {
    pub forge: Box<dyn Forge>,
    pub repo: Repo,
}

/// The latest result with a name.
struct Found<'a> {
    name: &'a CiName,
    state: CheckState,
    link: Option<String>,
    /// `None` for a status.
    run: Option<Run>,
}

impl CiReader for ForgeCi {
    fn examine(&self, change: &CiChange) -> Result<()> {
        refuse_obstacles(&self.repo.objects()?, self.forge.address().kind, change)
    }

    fn read(&self, names: &CiNames, branch: &str, commit: Oid) -> Result<CiReading> {
        let names = Vec::from_iter(names.iter());
        let found = self.latest(&names, commit, branch)?;
        Ok(CiReading {
            has_runs: found.iter().any(|it| it.run.is_some()),
            state: self.judge(&names, &found, commit)?,
        })
    }

    fn known_failure(
        &self,
        name: &CiName,
        target: &RefName,
        commit: Oid,
    ) -> Result<Option<String>> {
        for found in self.latest(&[name], commit, target.short())? {
            if found.state == CheckState::Failure
                && let CiState::Failed(failure) = self.judge_failure(&found, commit)?
            {
                return Ok(Some(failure.link.unwrap_or_else(|| commit.short())));
            }
        }
        Ok(None)
    }
}

impl ForgeCi {
    fn checked<T>(&self, result: api::Result<T>) -> Result<T> {
        result.map_err(|error| failed_read(self.forge.address().kind, &error))
    }

    fn workflows_of(&self, commit: Oid) -> Result<Workflows> {
        read_workflows(&self.repo.objects()?, self.forge.address().kind, commit)
    }

    fn declared_jobs(&self, name: &CiName, commit: Oid) -> Result<Jobs> {
        let workflows = self.workflows_of(commit)?;
        let path = workflows.path_of(name.as_str());
        Ok(path.map(|path| workflows.jobs_of(path)).unwrap_or_default())
    }

    /// A forge does not know a stand-in before its push. It says the same to a token that may not read,
    /// so the proposed commit must tell the two apart.
    fn statuses_of(&self, commit: Oid) -> Result<Vec<Status>> {
        let result = self.forge.statuses(&commit.to_string());
        if matches!(
            result,
            Err(api::Error::NotFound | api::Error::Refused { .. })
        ) && let Some(proposed) = self.repo.objects()?.parents(commit)?.last()
        {
            self.checked(self.forge.statuses(&proposed.to_string()))?;
            return Ok(Vec::new());
        }
        self.checked(result)
    }

    /// Returns the results that exist. A run counts only if it is from a push to `branch`.
    fn latest<'a>(
        &self,
        names: &[&'a CiName],
        commit: Oid,
        branch: &str,
    ) -> Result<Vec<Found<'a>>> {
        let id = commit.to_string();
        // A token needs only the permissions for what the check names.
        let mut runs = Vec::new();
        if names.iter().any(|it| is_workflow(it)) {
            let visible = self.forge.push_runs(&id);
            runs = self.checked(visible.and_then(|it| it.ok_or(api::Error::NotFound)))?;
            runs.retain(|it| it.branch == branch);
        }
        let mut statuses = Vec::new();
        if !names.iter().all(|it| is_workflow(it)) {
            statuses = self.statuses_of(commit)?;
        }
        let workflows = self.workflows_of(commit)?;
        let mut found = Vec::new();
        for &name in names {
            if is_workflow(name) {
                let path = workflows.path_of(name.as_str());
                let own = runs.iter().filter(|it| Some(it.path.as_str()) == path);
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

    fn judge(&self, names: &[&CiName], found: &[Found<'_>], commit: Oid) -> Result<CiState> {
        let mut without_result = None;
        for result in found {
            let state = match result.state {
                CheckState::Failure | CheckState::Cancelled => {
                    self.judge_failure(result, commit)?
                }
                CheckState::Skipped => CiState::NoResult(ending(result, "was skipped")),
                _ => continue,
            };
            // A real failure explains more than the cancellations and skips that follow from it.
            if matches!(state, CiState::Failed(_)) {
                return Ok(state);
            }
            without_result = without_result.or(Some(state));
        }
        if let Some(state) = without_result {
            return Ok(state);
        }
        let missing = names
            .iter()
            .filter(|name| found.iter().all(|it| it.name != **name));
        let missing = Vec::from_iter(missing.map(|it| it.as_str().to_owned()));
        if !missing.is_empty() {
            return Ok(CiState::Missing(missing));
        }
        let unfinished = found.iter().filter(|it| it.state != CheckState::Success);
        let running = Vec::from_iter(unfinished.map(|it| it.name.as_str().to_owned()));
        if !running.is_empty() {
            return Ok(CiState::Running(running));
        }
        self.judge_successes(found)
    }

    /// Looks into runs that the forge calls a success.
    fn judge_successes(&self, found: &[Found<'_>]) -> Result<CiState> {
        let mut pass = CiPass::default();
        for result in found {
            pass.links.extend(result.link.clone());
            let Some(run) = &result.run else { continue };
            let jobs = self.checked(self.forge.jobs(run))?;
            let skipped = Vec::from_iter(jobs.iter().filter(|it| it.state == CheckState::Skipped));
            if !jobs.is_empty() && skipped.len() == jobs.len() {
                return Ok(CiState::NoResult(ending(result, "was skipped")));
            }
            for job in skipped {
                let name = format!("{} in {}", job.name, run.workflow);
                pass.skipped_jobs.push(name);
            }
        }
        Ok(CiState::Passed(pass))
    }

    /// Looks into a result that has failed or was cancelled.
    fn judge_failure(&self, found: &Found<'_>, commit: Oid) -> Result<CiState> {
        let Some(run) = &found.run else {
            return Ok(match found.state {
                CheckState::Failure => CiState::Failed(ending(found, "failed")),
                _ => CiState::NoResult(ending(found, "was cancelled")),
            });
        };
        let declared = self.declared_jobs(found.name, commit)?;
        let is_edited = match self.repo.objects()?.parents(commit)?.first() {
            Some(before) => self.declared_jobs(found.name, *before)? != declared,
            None => true,
        };
        let jobs = self.checked(self.forge.jobs(run))?;
        let blame = Blame::of(&jobs, |job| declared.rules_of(job), is_edited);
        let mut failure = ending(found, &blame.words());
        if !blame.is_of_author() {
            return Ok(CiState::NoResult(failure));
        }
        if let Some(job) = blame.job() {
            failure.log = self.error_in_log(job)?;
        }
        Ok(CiState::Failed(failure))
    }

    fn error_in_log(&self, job: &Job) -> Result<String> {
        match self.forge.job_log(job, TAIL_BYTES) {
            Ok(Some(tail)) => Ok(error_excerpt(&tail, TAIL_BYTES)),
            Err(error @ api::Error::RateLimited { .. }) => self.checked(Err(error)),
            // GitHub keeps logs on another host, which a firewall may block. The report has the link.
            Ok(None) | Err(_) => Ok(String::new()),
        }
    }
}

fn is_workflow(name: &CiName) -> bool {
    matches!(name, CiName::Workflow(_))
}

fn ending(found: &Found<'_>, words: &str) -> CiFailure {
    CiFailure {
        name: found.name.clone(),
        ending: words.to_owned(),
        link: found.link.clone(),
        log: String::new(),
    }
}
