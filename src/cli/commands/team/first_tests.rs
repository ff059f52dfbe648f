//! Finds the tests of a new team, and tries them before anything is created.

use git_quorum_core::charter::CheckName;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::find_ledgers;
use git_quorum_team::branch_trial::{BranchTrial, SKIP_TRIAL_KEY, find_tests};
use git_quorum_team::runtime::jobs::{Confine, Protection};
use git_quorum_team::setup::team::StartingPoint;
use git_quorum_team::{Code, Error, Result, parse_name};

use crate::cli::run_options::{RunArgs, host};
use crate::cli::{branch_trial, shell, terminal};

/// What is known about the tests of a new team.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Readiness {
    /// They have passed, or the team has no command to run.
    Ready,
    Untried,
    /// They run, and fail on the protected branch. Holds what to tell the user.
    Red(String),
}

impl Readiness {
    pub(super) fn sentence(&self) -> &'static str {
        match self {
            Self::Ready => "The team is ready.",
            Self::Untried => "The team exists, and its tests were not tried.",
            Self::Red(_) => "The team exists, but its tests fail.",
        }
    }
}

/// Offers the tests of the project to a person. Returns their command if she takes it.
pub(super) fn offer(repo: &Repo, start: &StartingPoint) -> Result<Option<String>> {
    let Some(line) = find_tests(repo, start.commit, &host(false)?)? else {
        return Ok(None);
    };
    terminal::tell(&format!(
        "These tests were found:\n  {}",
        quote::line(&line)
    ));
    Ok(terminal::confirm("Require them for each change?")?.then_some(line))
}

/// Returns whether a person is there, and the team does not exist yet.
pub(super) fn may_offer(repo: &Repo) -> Result<bool> {
    Ok(shell::has_person() && find_ledgers(repo)?.is_empty())
}

/// Tries a command on the protected branch. Fails if it cannot run there.
pub(super) fn try_out(
    repo: &Repo,
    start: &StartingPoint,
    line: &str,
    protection: &Protection,
) -> Result<Readiness> {
    if repo.is_on(SKIP_TRIAL_KEY)? {
        return Ok(Readiness::Untried);
    }
    let check: CheckName = parse_name("tests")?;
    let trial = BranchTrial {
        repo: repo.clone(),
        check,
        line: line.to_owned(),
        branch: start.branch.to_string(),
        commit: start.commit,
        option: "--check".to_owned(),
    };
    let run = RunArgs {
        confine: match protection {
            Protection::Waived => Confine::Never,
            _ => Confine::ByDefault,
        },
        ..RunArgs::usual()
    };
    let launcher = run.launcher(&host(false)?, repo)?;
    // The same command again continues an interrupted run.
    if !find_ledgers(repo)?.is_empty() && trial.has_passed(&launcher)? {
        return Ok(Readiness::Ready);
    }
    let Some(failed) = branch_trial::run(&trial, &launcher)? else {
        return Ok(Readiness::Ready);
    };
    let text = branch_trial::describe(&trial, &failed);
    let cure = branch_trial::cure(&trial, &failed);
    let hint = format!("{cure}\nto create the team without a trial, add --no-trial");
    if failed.cannot_run {
        let message = format!("Nothing was created. {text}");
        return Err(Error::new(Code::NoCommand, message).hint(hint));
    }
    if !shell::has_person() {
        return Ok(Readiness::Red(format!("{text}\nNext, {cure}")));
    }
    terminal::tell(&quote::continued(&text));
    if !terminal::confirm("Create the team all the same?")? {
        return Err(Error::new(Code::CheckFailed, "Nothing was created.").hint(hint));
    }
    Ok(Readiness::Red(format!("Next, {cure}")))
}
