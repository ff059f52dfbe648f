//! A check that names results of the forge's CI in place of a command (`ledger-spec/steps.md`,
//! "Checks by a forge's CI"). No verdict reads this.

use super::{Charter, CheckName, Step};

/// How the `run` of such a check begins. A tool that takes it for a command gets no pass.
const RUN_PREFIX: &str = "exit 125 # ci: ";
const SEPARATOR: &str = ", ";
const STATUS_PREFIX: &str = "status:";
const OPTIONAL_PREFIX: &str = "optional:";
const DEPLOYING_PREFIX: &str = "deploys:";

/// The start of the names of the branches to which testers push, without `refs/heads/`.
pub const CI_BRANCHES: &str = "quorum-ci/";

/// One result that a check waits for.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum CiName {
    /// The run of the workflow in this file, such as `ci.yml`.
    Workflow(String),
    /// The commit status with this context. Any writer can post one.
    Status(String),
}

impl CiName {
    fn parse(text: &str) -> Self {
        match text.strip_prefix(STATUS_PREFIX) {
            Some(context) => Self::Status(context.to_owned()),
            None => Self::Workflow(text.to_owned()),
        }
    }

    fn written(&self) -> String {
        match self {
            Self::Workflow(file) => file.clone(),
            Self::Status(context) => format!("{STATUS_PREFIX}{context}"),
        }
    }

    /// Returns the file or the context.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Workflow(text) | Self::Status(text) => text,
        }
    }

    /// Returns whether a forge can report this name, and a `run` can hold it.
    pub fn is_well_formed(&self) -> bool {
        let text = self.as_str();
        let fits_kind = match self {
            Self::Workflow(file) => {
                (file.ends_with(".yml") || file.ends_with(".yaml")) && !file.contains(['/', ':'])
            }
            Self::Status(context) => !context.is_empty(),
        };
        fits_kind && text == text.trim() && !text.contains(SEPARATOR)
    }
}

/// The results that a check waits for. There is at least one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CiNames {
    results: Vec<CiName>,
    /// The jobs that need not start on a tester's push, although a pull request starts them.
    pub optional_jobs: Vec<String>,
    /// The jobs that may start there although they have an `environment`.
    pub deploying_jobs: Vec<String>,
}

impl CiNames {
    /// Returns `None` if there is no name.
    pub fn new(names: Vec<CiName>) -> Option<Self> {
        if names.is_empty() {
            return None;
        }
        Some(Self {
            results: names,
            optional_jobs: Vec::new(),
            deploying_jobs: Vec::new(),
        })
    }

    /// Reads the `run` of a check. Returns `None` for a command.
    pub fn parse(run: &str) -> Option<Self> {
        let list = run.strip_prefix(RUN_PREFIX)?;
        let mut results = Vec::new();
        let mut optional_jobs = Vec::new();
        let mut deploying_jobs = Vec::new();
        for text in list.split(SEPARATOR) {
            if let Some(job) = text.strip_prefix(OPTIONAL_PREFIX) {
                optional_jobs.push(job.to_owned());
            } else if let Some(job) = text.strip_prefix(DEPLOYING_PREFIX) {
                deploying_jobs.push(job.to_owned());
            } else {
                results.push(CiName::parse(text));
            }
        }
        Some(Self {
            optional_jobs,
            deploying_jobs,
            ..Self::new(results)?
        })
    }

    /// Returns the text for the `run` of a check.
    pub fn run(&self) -> String {
        let mut written = Vec::from_iter(self.iter().map(CiName::written));
        written.extend(
            self.optional_jobs
                .iter()
                .map(|it| format!("{OPTIONAL_PREFIX}{it}")),
        );
        written.extend(
            self.deploying_jobs
                .iter()
                .map(|it| format!("{DEPLOYING_PREFIX}{it}")),
        );
        format!("{RUN_PREFIX}{}", written.join(SEPARATOR))
    }

    /// Returns the names in the charter's order.
    pub fn iter(&self) -> impl Iterator<Item = &CiName> {
        self.results.iter()
    }

    /// Returns the files of the named workflows.
    pub fn workflows(&self) -> impl Iterator<Item = &str> {
        let workflows = self.iter().filter(|it| matches!(it, CiName::Workflow(_)));
        workflows.map(CiName::as_str)
    }

    /// Returns the contexts of the named statuses.
    pub fn statuses(&self) -> impl Iterator<Item = &str> {
        let statuses = self.iter().filter(|it| matches!(it, CiName::Status(_)));
        statuses.map(CiName::as_str)
    }
}

impl Step {
    /// Returns what this check waits for. `None` if it has a command, or no `run`.
    pub fn ci(&self) -> Option<CiNames> {
        CiNames::parse(self.run.as_deref()?)
    }
}

impl Charter {
    /// Returns what a check waits for. `None` if it has a command, or no `run`.
    pub fn ci_of(&self, check: &CheckName) -> Option<CiNames> {
        self.workflow().step(check)?.ci()
    }

    /// Returns the checks that the forge's CI performs.
    pub fn ci_checks(&self) -> impl Iterator<Item = (&CheckName, CiNames)> {
        let steps = self.workflow().steps.iter();
        steps.filter_map(|step| Some((&step.name, step.ci()?)))
    }

    /// Returns whether a check runs on the machines of its holders.
    pub fn has_local_checks(&self) -> bool {
        self.rules().checks.len() > self.ci_checks().count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_survive_their_way_through_a_run() {
        let run = "exit 125 # ci: ci.yml, status:ci/circleci: build, status:lint.yml, optional:a, deploys:b";
        let names = CiNames::parse(run).unwrap();
        assert_eq!(Vec::from_iter(names.workflows()), ["ci.yml"]);
        let statuses = Vec::from_iter(names.statuses());
        assert_eq!(statuses, ["ci/circleci: build", "lint.yml"]);
        assert!(names.iter().all(CiName::is_well_formed));
        assert_eq!(
            [&names.optional_jobs[..], &names.deploying_jobs],
            [["a"], ["b"]]
        );
        assert_eq!(names.run(), run);
        assert_eq!(CiNames::parse("make test # ci: ci.yml"), None);
    }

    #[test]
    fn a_name_that_no_forge_reports_is_malformed() {
        for list in ["", "ci", "a/ci.yml", "ci.yml,  b.yml", "status:", "x:a.yml"] {
            let names = CiNames::parse(&format!("{RUN_PREFIX}{list}")).unwrap();
            assert!(!names.iter().all(CiName::is_well_formed), "{list}");
        }
        assert!(!CiName::Status("a, b".into()).is_well_formed());
    }
}
