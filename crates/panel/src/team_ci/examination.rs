//! Tries what a check by the forge's CI needs, for the set-up and for `doctor`. Pushes nothing.

use std::path::Path;

use git_quorum_core::charter::{CI_BRANCHES, CiNames};
use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_team::runtime::jobs::ci::CiReader as _;
use git_quorum_team::{Code, Error, Result};

use super::connection::{address_of, log_in};
use super::failed_read::failed_read;
use super::results::ForgeCi;
use crate::workflows::{Obstacle, read_workflows};

/// Fails unless each named workflow of a commit runs on every push of a tester. Returns warnings.
pub fn examine_workflows(
    repo: &Repo,
    remote: &str,
    names: &CiNames,
    commit: Oid,
) -> Result<Vec<String>> {
    let kind = address_of(repo, remote)?.kind;
    let workflows = read_workflows(&repo.objects()?, kind, commit)?;
    let mut warnings = Vec::new();
    for file in names.workflows() {
        match workflows.on_test_branches(file) {
            Ok(jobs) => warnings.extend(jobs.iter().map(|job| {
                quote::line(&format!(
                    "The job {job} of {file} has a condition on the event or the branch. If that \
                     skips tests on a push below {CI_BRANCHES}, the check passes without them."
                ))
            })),
            Err(obstacle) => return Err(refusal(file, commit, &obstacle)),
        }
    }
    for context in names.statuses() {
        warnings.push(format!(
            "Anybody who may push can post the status {context:?}, also the author of a change."
        ));
    }
    Ok(warnings)
}

fn refusal(file: &str, commit: Oid, obstacle: &Obstacle) -> Error {
    let land = "and put that on the protected branch first";
    let (what, hint) = match obstacle {
        Obstacle::Absent { others } if others.is_empty() => (
            "does not exist".to_owned(),
            format!("write the workflow, {land}"),
        ),
        Obstacle::Absent { others } => (
            "does not exist".to_owned(),
            format!("name one of these: {}", others.join(", ")),
        ),
        Obstacle::Unreadable(why) => (
            format!("cannot be read, because {why}"),
            format!("correct it, {land}"),
        ),
        Obstacle::NotStarted => (
            format!("does not run on a push to a branch below {CI_BRANCHES}"),
            format!("add '{CI_BRANCHES}**' to `on.push.branches` in that file, {land}"),
        ),
        Obstacle::FiltersPaths => (
            "filters pushes by their paths, so some changes would never get a result".to_owned(),
            format!("remove `paths` and `paths-ignore` from `on.push`, {land}"),
        ),
    };
    let message = format!("In {}, the workflow {file} {what}.", commit.short());
    Error::new(Code::BadConfig, quote::line(&message)).hint(quote::line(&hint))
}

/// Fails unless the token in a file can read the named results, and their workflows are switched on.
pub fn try_token(
    repo: &Repo,
    remote: &str,
    names: &CiNames,
    commit: Oid,
    token_file: &Path,
) -> Result<()> {
    let ci = ForgeCi(log_in(repo, remote, token_file)?);
    ci.read(names, CI_BRANCHES, commit)?;
    if names.workflows().next().is_none() {
        return Ok(());
    }
    let ForgeCi(forge) = ci;
    let disabled = forge
        .disabled_workflows()
        .map_err(|error| failed_read(forge.address().kind, &error))?;
    match names
        .workflows()
        .find(|it| disabled.iter().any(|off| off == it))
    {
        Some(file) => {
            let message = format!("The workflow {} is disabled.", quote::line(file));
            Err(Error::new(Code::BadConfig, message).hint("enable it on the forge's page Actions"))
        }
        None => Ok(()),
    }
}
