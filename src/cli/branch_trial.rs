//! Shows the trial of a check on a protected branch, for `team new`, watchers and `doctor`.

use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use git_quorum_repository::quote;
use git_quorum_team::Result;
use git_quorum_team::branch_trial::{BranchTrial, FailedTrial, TrialResult};
use git_quorum_team::logs::without_colors;
use git_quorum_team::runtime::jobs::Launcher;

use super::output::note_if_possible;
use super::progress;
use super::run_options::host;

/// How often the progress line counts on while the tests print nothing.
const TICK: Duration = Duration::from_secs(1);

/// Runs a trial, with its time and its last line on the terminal. Returns `None` if it passes.
pub(crate) fn run(trial: &BranchTrial, launcher: &Launcher) -> Result<Option<FailedTrial>> {
    note_if_possible(format!(
        "Trying the check {} on {}, as a tester will run it.",
        trial.check,
        quote::line(trial.short_branch())
    ));
    let shell = host(false)?;
    let (sender, pieces) = channel::<String>();
    let result = std::thread::scope(|scope| {
        scope.spawn(move || {
            let started = Instant::now();
            let mut last_line = String::new();
            loop {
                match pieces.recv_timeout(TICK) {
                    Ok(piece) => {
                        let mut lines = piece.rsplit(['\n', '\r']).map(str::trim);
                        last_line = lines
                            .find(|it| !it.is_empty())
                            .map_or(last_line, Into::into);
                    }
                    Err(RecvTimeoutError::Timeout) => {}
                    Err(RecvTimeoutError::Disconnected) => return progress::clear(),
                }
                progress::say(&format!("{} s  {last_line}", started.elapsed().as_secs()));
            }
        });
        trial.run(launcher, &shell, &mut move |piece| {
            // The thread ends only after this sender is dropped.
            let _ = sender.send(without_colors(&String::from_utf8_lossy(piece)));
        })
    });
    match result? {
        TrialResult::Passed(passed) => {
            passed.sentences().into_iter().for_each(note_if_possible);
            Ok(None)
        }
        TrialResult::Failed(failed) => Ok(Some(failed)),
    }
}

/// Says what has failed, with the end of the output and the likely cause. Whoever prints this marks its
/// further lines, as for every note and error.
pub(crate) fn describe(trial: &BranchTrial, failed: &FailedTrial) -> String {
    let first = format!("{} {}", headline(trial, failed), failed.output);
    [vec![first], explanations(failed)].concat().join("\n")
}

/// The same on one line, without the output.
pub(crate) fn summarize(trial: &BranchTrial, failed: &FailedTrial) -> String {
    let ending = failed.output.lines().next().unwrap_or_default();
    let first = format!("{} {ending}", headline(trial, failed));
    [vec![first], explanations(failed)].concat().join(" ")
}

fn headline(trial: &BranchTrial, failed: &FailedTrial) -> String {
    let check = &trial.check;
    let branch = quote::line(trial.short_branch());
    if failed.cannot_run {
        format!("The check {check} cannot run on {branch}.")
    } else {
        format!("The check {check} fails on {branch}, so only a change that fixes it can land.")
    }
}

fn explanations(failed: &FailedTrial) -> Vec<String> {
    let mut sentences = Vec::from_iter(failed.cause.iter().map(|it| it.why.clone()));
    if let Some(log) = &failed.log {
        sentences.push(format!("The whole output is in {}", quote::path(log)));
    }
    sentences
}

pub(crate) fn cure(trial: &BranchTrial, failed: &FailedTrial) -> String {
    match &failed.cause {
        Some(cause) => cause.cure.clone(),
        None if failed.cannot_run => format!(
            "install what is missing outside of this clone, or name another command: {} COMMAND",
            trial.option
        ),
        None => format!(
            "fix the tests. If they pass in your shell, they lack something that is not committed, so \
             let their command install it: {} COMMAND",
            trial.option
        ),
    }
}
