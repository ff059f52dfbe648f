//! Runs checks on the main branch.

use std::path::Path;
use std::sync::atomic::AtomicBool;

use git_quorum_team::Result;
use git_quorum_team::runtime::jobs::Logs;
use git_quorum_team::session::Session;

use super::planner::{MainBranch, checks_with_commands};
use super::survey::main_branch;
use super::test_run::TestRun;
use super::testers::Testers;
use crate::service::state::MainCheck;

/// Tries each check on the main branch, as the panel would, and waits for the results.
///
/// # Errors
/// If a command cannot be run at all. A failure is a result.
pub(super) fn check_main(
    testers: &Testers,
    session: &Session,
    stop: &AtomicBool,
) -> Result<Vec<MainCheck>> {
    let (Some(tester), Some(main)) = (testers.for_main(), main_branch(session)?) else {
        return Ok(Vec::new());
    };
    let mut results = Vec::new();
    for check in checks_with_commands(session.charter()?.1) {
        let mut run = testers.on_main(session, (tester, check), &main, true)?;
        run.check.is_trial = true;
        results.push(run_on(&main, run, &testers.logs, stop)?);
    }
    Ok(results)
}

/// Runs a check that was prepared on a branch.
pub(super) fn run_on(
    branch: &MainBranch,
    mut run: TestRun,
    logs: &Logs,
    stop: &AtomicBool,
) -> Result<MainCheck> {
    let log = run.check.log.path().map(Path::to_owned);
    let finished = run.run(stop)?;
    let mut outcome = finished.outcome;
    // The result on a proposal is signed, and only the owner reads this one.
    if !outcome.passed
        && let Some(end) = run.check.log.end()
    {
        outcome.text += &format!("\n{end}");
    }
    Ok(MainCheck {
        log: if outcome.passed {
            log.filter(|it| it.exists())
        } else {
            logs.failure(outcome.log)
        },
        longest_run: finished.longest,
        findings: finished.trial.sentences(),
        ..branch.result(&run.check.name, outcome.passed, outcome.text)
    })
}
