//! Tries what a check by the forge's CI needs, for the set-up, `propose` and `doctor`. Pushes nothing.

use std::path::Path;

use git_quorum_core::charter::{CI_BRANCHES, CiNames};
use git_quorum_core::id::Oid;
use git_quorum_forge::{Kind, is_forgejo};
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_team::ci_change::CiChange;
use git_quorum_team::runtime::jobs::ci::CiReader as _;
use git_quorum_team::session::remote_choice::remote_for_ci;
use git_quorum_team::{Code, Error, Result};

use super::connection::{address_of, log_in};
use super::failed_read::failed_read;
use super::obstacles::{refusal, refuse_obstacles};
use super::results::ForgeCi;
use crate::workflows::{Caveat, find_directory, read_workflows};

/// Fails unless each named workflow of a commit runs on every push of a tester. Returns warnings.
/// `command` is the start of the one that takes other names.
pub fn examine_workflows(
    repo: &Repo,
    remote: &str,
    names: &CiNames,
    commit: Oid,
    command: &str,
) -> Result<Vec<String>> {
    let address = address_of(repo, remote)?;
    if names.workflows().next().is_some()
        && is_forgejo(&address).map_err(|error| failed_read(address.kind, &error))?
    {
        let message = "The forge is Forgejo, whose runs git-quorum cannot read.";
        let hint =
            "name the status of each job in place of --ci, as in --ci-status 'ci / test (push)'";
        return Err(Error::new(Code::BadConfig, message).hint(hint));
    }
    let workflows = read_workflows(&repo.objects()?, address.kind, commit)?;
    let mut warnings = Vec::new();
    for file in names.workflows() {
        let examined = workflows.on_test_branches(file, names);
        let place = format!("In {}", commit.short());
        for caveat in
            examined.map_err(|obstacle| refusal(&place, file, &obstacle, names, command))?
        {
            warnings.push(quote::line(&warning(file, &caveat)));
        }
    }
    for context in names.statuses() {
        warnings.push(format!(
            "Anybody who may push can post the status {context:?}, also the author of a change."
        ));
    }
    Ok(warnings)
}

fn warning(file: &str, caveat: &Caveat) -> String {
    match caveat {
        Caveat::LosesStep { job } => format!(
            "The job {job} of {file} has a step that only a pull request runs. If that step has \
             tests, the check passes without them."
        ),
        Caveat::CallsUnread { job, workflow } => format!(
            "The job {job} of {file} calls {workflow}, which git-quorum has not read. Make sure \
             that it skips no tests and deploys nothing on a push below {CI_BRANCHES}."
        ),
    }
}

/// Fails if a change keeps a named workflow from testing it. What is wrong without the change too is
/// left to the tester, and so is everything while the forge does not answer.
pub fn refuse_new_obstacles(repo: &Repo, change: &CiChange) -> Result<()> {
    let objects = repo.objects()?;
    // Gitea reads all directories that GitHub reads.
    let mut is_touched = false;
    for kind in [Kind::GitHub, Kind::Gitea] {
        let before = change
            .from
            .map(|it| find_directory(&objects, kind, it))
            .transpose()?;
        is_touched |= before.flatten() != find_directory(&objects, kind, change.to)?;
    }
    let (true, Some(from)) = (is_touched, change.from) else {
        return Ok(());
    };
    let Ok(address) = remote_for_ci(repo).and_then(|remote| address_of(repo, &remote)) else {
        return Ok(());
    };
    let unchanged = CiChange {
        to: from,
        ..change.clone()
    };
    if refuse_obstacles(&objects, address.kind, &unchanged).is_err() {
        return Ok(());
    }
    refuse_obstacles(&objects, address.kind, change)
}

/// Fails unless the token in a file can read the named results, and their workflows are switched on.
pub fn try_token(
    repo: &Repo,
    remote: &str,
    names: &CiNames,
    commit: Oid,
    token_file: &Path,
) -> Result<()> {
    let ci = ForgeCi {
        forge: log_in(repo, remote, token_file)?,
        repo: repo.clone(),
    };
    ci.read(names, CI_BRANCHES, commit)?;
    if names.workflows().next().is_none() {
        return Ok(());
    }
    let forge = ci.forge;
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
