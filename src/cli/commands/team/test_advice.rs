//! What `team new` says about tests: that they let lines merge, or what a team without them lacks.

use git_quorum_core::charter::Charter;
use git_quorum_repository::quote;
use git_quorum_repository::wording::options_of_check;
use git_quorum_team::branch_trial::find_tests;
use git_quorum_team::charter::merged_lines::has_default_lines;
use git_quorum_team::setup::team::Team;
use git_quorum_team::{Result, Session};

use crate::cli::run_options::host;

/// Returns `None` if the team has tests, and has chosen its own paths or cannot merge lines.
pub(super) fn advice_on_tests(team: &Team, session: &Session) -> Result<Option<String>> {
    let (_, charter) = session.charter()?;
    if has_default_lines(charter) {
        let advice = "Two changes of one file keep their approvals if their lines merge and the \
                      tests pass. `git quorum charter show` lists the exceptions, such as CODEOWNERS.";
        return Ok(Some(advice.to_owned()));
    }
    let (false, Some(member)) = (team.checks, team.members.first()) else {
        return Ok(None);
    };
    // This is only advice, so a project that cannot be read names no tests.
    let detected = detect_tests(session, charter).unwrap_or_default();
    let (tests, command) = match &detected {
        Some(command) => ("the tests that were found", command.as_str()),
        None => ("your tests", "COMMAND"),
    };
    Ok(Some(format!(
        "No tests are required, so a broken change can land, and a change needs new approvals when \
         another one edits the same file first. To require {tests}: \
         git -C {} quorum charter require-check tests{} --run {}",
        quote::shell_path(&member.folder),
        options_of_check(charter),
        quote::shell_word(command)
    )))
}

/// Returns one line that prepares and runs the tests of the first protected ref that exists.
fn detect_tests(session: &Session, charter: &Charter) -> Result<Option<String>> {
    let values = session.ref_values(charter.protected().iter().map(|it| it.as_str()))?;
    let Some(commit) = values.into_values().next() else {
        return Ok(None);
    };
    find_tests(&session.repo, commit, &host(false)?)
}
