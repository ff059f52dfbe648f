//! The findings of `doctor --all` about the commands of checks.

use std::ffi::OsString;

use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_repository::quote;
use git_quorum_team::branch_trial::{BranchTrial, FailedTrial, SKIP_TRIAL_KEY};
use git_quorum_team::session::test_settings::WatcherTests;
use git_quorum_team::setup::team::member_directories;
use git_quorum_team::{Result, Session};

use crate::cli::run_options::{RunArgs, TIMEOUT, host};
use crate::cli::{branch_trial, shell};

/// Tries each command that a member of this clone runs, with the options of its last watcher.
pub(super) fn findings(session: &Session) -> Result<Vec<Finding>> {
    let mut findings = Vec::new();
    let mut tried = Vec::new();
    if session.repo.is_on(SKIP_TRIAL_KEY)? {
        return Ok(findings);
    }
    // Other findings are about a clone without members, and about a directory that is gone.
    for directory in member_directories(session, &[]).unwrap_or_default() {
        let Ok(tree) = directory.open(&session.repo) else {
            continue;
        };
        let watcher = WatcherTests::read(&tree, &directory.member);
        let given = watcher.iter().flat_map(|it| &it.environment);
        let run = RunArgs {
            variables: &Vec::from_iter(given.map(OsString::from)),
            seconds: watcher.as_ref().map_or(TIMEOUT, |it| it.timeout),
            is_warm: watcher.as_ref().is_some_and(|watcher| watcher.is_warm),
            ..RunArgs::usual()
        };
        let launcher = run.launcher(&host(false)?, &tree)?;
        for trial in
            BranchTrial::all_of(&Session::open(tree, &shell::context())?, &directory.member)?
        {
            if !tried.contains(&trial.check) {
                findings.push(finding(&trial, branch_trial::run(&trial, &launcher)?));
                tried.push(trial.check);
            }
        }
    }
    Ok(findings)
}

fn finding(trial: &BranchTrial, failed: Option<FailedTrial>) -> Finding {
    let branch = quote::line(trial.short_branch());
    let mut finding = Finding {
        check: "tests",
        status: Status::Proven,
        weight: Weight::Needed,
        found: format!("the check {} passes on {branch}", trial.check),
        mend: String::new(),
    };
    if let Some(failed) = failed {
        finding.status = Status::Missing;
        finding.found = branch_trial::summarize(trial, &failed);
        finding.mend = branch_trial::cure(trial, &failed);
    }
    finding
}
