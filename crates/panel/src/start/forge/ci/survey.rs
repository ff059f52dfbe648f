//! Reads which CI a project has. What has run only informs the owner, and never chooses a name.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;
use git_quorum_forge::ci::Reports;
use git_quorum_forge::{self as api, Forge, Kind};
use git_quorum_forge_ci::workflows::{Applies, Workflows, read_workflows};
use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;

use crate::service::forge::requests::STATUS;

/// How many requests are sampled.
const REQUESTS: usize = 5;

/// The CI of a project. All names are untrusted text.
#[derive(Debug, Default)]
pub struct CiSurvey {
    pub(super) branch: String,
    pub(super) workflows: Workflows,
    /// `None` if the forge was not asked.
    pub(super) sample: Option<api::Result<Sample>>,
    /// The workflows for requests that are switched off. `None` if the forge has not told.
    pub(super) disabled: Option<Vec<String>>,
}

/// What has reported on recent requests, and on the last commit of the branch.
#[derive(Debug, Default)]
pub(super) struct Sample {
    /// All names that an option could mean.
    pub names: BTreeSet<String>,
    /// The statuses that come from no workflow.
    pub outside: BTreeSet<String>,
    /// Those of them that a request had. The others may belong to a deployment.
    pub outside_of_requests: BTreeSet<String>,
    pub hides_runs: bool,
    pub hides_check_runs: bool,
}

impl CiSurvey {
    /// Reads the workflow files. `branch` is a short name, and `tip` is its value.
    pub(crate) fn of_files(repo: &Repo, kind: Kind, branch: &str, tip: Oid) -> Result<Self> {
        Ok(Self {
            branch: branch.to_owned(),
            workflows: read_workflows(&repo.objects()?, kind, tip)?,
            sample: None,
            disabled: None,
        })
    }

    /// Also asks the forge what has run. A failure of the forge is part of the result.
    pub(crate) fn of_forge(repo: &Repo, forge: &dyn Forge, branch: &str, tip: Oid) -> Result<Self> {
        Ok(Self {
            sample: Some(Sample::read(forge, branch, tip)),
            ..Self::of_files(repo, forge.address().kind, branch, tip)?.with_states(forge)
        })
    }

    /// Asks the forge which workflows are switched off.
    pub(crate) fn with_states(mut self, forge: &dyn Forge) -> Self {
        let mut files = self.files();
        files.retain(|_, applies| *applies != Applies::Never);
        if files.is_empty() {
            self.disabled = Some(Vec::new());
            return self;
        }
        match forge.disabled_workflows() {
            Ok(all) => {
                self.disabled = Some(files.into_keys().filter(|it| all.contains(it)).collect())
            }
            // Not every forge has this list, and `start` must work while the forge is down.
            Err(error) => tracing::info!(%error, "the states of the workflows were not read"),
        }
        self
    }

    pub(super) fn files(&self) -> BTreeMap<String, Applies> {
        self.workflows.summary(&self.branch)
    }

    pub(super) fn seen(&self) -> Option<&Sample> {
        self.sample.as_ref()?.as_ref().ok()
    }

    pub(super) fn knows(&self, name: &str) -> bool {
        self.workflows.knows(name) || self.seen().is_some_and(|it| it.names.contains(name))
    }

    /// Splits lists such as `build, lint`. A known name stays whole, and so does the matrix in
    /// `test (linux, 3.12)`.
    pub(super) fn names_in(&self, values: &[String]) -> Vec<String> {
        let mut names = Vec::new();
        for value in values {
            let is_one_name = self.knows(value);
            let mut depth = 0_usize;
            let separates = |character| {
                match character {
                    '(' => depth += 1,
                    ')' => depth = depth.saturating_sub(1),
                    _ => {}
                }
                character == ',' && depth == 0 && !is_one_name
            };
            for name in value.split(separates).map(|it| it.trim().to_owned()) {
                if !name.is_empty() && !names.contains(&name) {
                    names.push(name);
                }
            }
        }
        names
    }
}

impl Sample {
    fn read(forge: &dyn Forge, branch: &str, tip: Oid) -> api::Result<Self> {
        let mut requests = forge.readable_merges(branch, REQUESTS, &mut Vec::new())?;
        if requests.len() < REQUESTS {
            let open = forge.open_requests()?;
            requests.extend(open.into_iter().filter(|it| it.target == branch));
        }
        let mut sample = Self::default();
        for request in requests.iter().take(REQUESTS) {
            sample.add(forge, &request.head)?;
        }
        sample.outside_of_requests = sample.outside.clone();
        sample.add(forge, &tip.to_string())?;
        Ok(sample)
    }

    fn add(&mut self, forge: &dyn Forge, commit: &str) -> api::Result<()> {
        let runs = forge.visible_runs(commit)?;
        let check_runs = forge.check_runs(commit)?;
        self.hides_runs |= runs.is_none();
        self.hides_check_runs |= check_runs.is_none();
        let reports = Reports {
            runs: runs.unwrap_or_default(),
            statuses: [forge.statuses(commit)?, check_runs.unwrap_or_default()].concat(),
        };
        self.names.extend(reports.names(STATUS));
        self.outside.extend(reports.outside_names(STATUS));
        Ok(())
    }
}
