//! The options that make the forge's CI a check, for `team new` and `charter require-check`.

use git_quorum_core::charter::{CiName, CiNames, Condition};
use git_quorum_core::id::Oid;
use git_quorum_team::Session;

#[derive(Debug, clap::Args)]
#[group(id = "ci")]
pub(crate) struct CiArgs {
    /// Let the forge run the check: the file of a workflow that must pass, such as ci.yml. It must
    /// run on each push to 'quorum-ci/**'. Repeat for each.
    #[arg(long = "ci", value_name = "FILE", value_parser = parse_workflow)]
    workflows: Vec<CiName>,
    /// The same for a commit status of an outside CI. Anybody who may push can post one.
    #[arg(long = "ci-status", value_name = "CONTEXT", value_parser = parse_status)]
    statuses: Vec<CiName>,
    /// A job of those workflows that need not run, although a pull request would start it. Repeat for
    /// each.
    #[arg(long, value_name = "JOB", requires = "workflows", value_parser = parse_job)]
    optional_job: Vec<String>,
    /// A job with an `environment` that is meant to run on changes that have not landed. Repeat for
    /// each.
    #[arg(long, value_name = "JOB", requires = "workflows", value_parser = parse_job)]
    deploying_job: Vec<String>,
}

impl CiArgs {
    /// Returns `None` if neither option is given.
    pub(crate) fn names(&self) -> Option<CiNames> {
        let mut names = Vec::new();
        for name in self.workflows.iter().chain(&self.statuses) {
            if !names.contains(name) {
                names.push(name.clone());
            }
        }
        let mut names = CiNames::new(names)?;
        names.optional_jobs.clone_from(&self.optional_job);
        names.deploying_jobs.clone_from(&self.deploying_job);
        Some(names)
    }
}

/// Returns the commits of the protected branches whose workflows a check needs.
pub(crate) fn protected_commits(
    session: &Session,
    check: &Condition,
) -> git_quorum_team::Result<Vec<Oid>> {
    let protected = session.charter()?.1.protected().iter();
    let mut branches = Vec::from_iter(protected.filter_map(|it| it.exact()));
    branches.retain(|it| it.as_str().starts_with("refs/heads/") && check.is_for(it));
    let values = session.ref_values(branches.iter().map(|it| it.as_str()))?;
    Ok(values.into_values().collect())
}

/// Takes a path too, because a shell completes that.
fn parse_workflow(path: &str) -> Result<CiName, &'static str> {
    let file = path.rsplit_once('/').map_or(path, |(_, file)| file);
    let name = CiName::Workflow(file.to_owned());
    if !name.is_well_formed() {
        return Err("name the file of a workflow, such as ci.yml, and repeat --ci for each");
    }
    Ok(name)
}

fn parse_status(context: &str) -> Result<CiName, &'static str> {
    let name = CiName::Status(context.to_owned());
    if !name.is_well_formed() {
        return Err("name one status, and repeat --ci-status for each");
    }
    Ok(name)
}

fn parse_job(key: &str) -> Result<String, &'static str> {
    if key.is_empty()
        || !key
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "-_/".contains(it))
    {
        return Err(
            "name one job by its key below `jobs`, or a called one as CALLER/KEY, and repeat the option for each",
        );
    }
    Ok(key.to_owned())
}
