//! Tries the checks on the protected branch when a watcher starts with new commands or variables.

use git_quorum_repository::repo::Repo;
use git_quorum_team::branch_trial::{BranchTrial, SKIP_TRIAL_KEY};
use git_quorum_team::host::Host;
use git_quorum_team::{Identity, Result, Session};

use super::options::WatchOptions;
use super::subject::Subject;
use crate::cli::output::note_if_possible;
use crate::cli::{branch_trial, shell};

/// Only reports a failure, because the members must vote all the same.
pub(super) fn try_checks(options: &WatchOptions, host: &Host, repo: &Repo, subjects: &[Subject]) {
    let mut tried = Vec::new();
    for subject in subjects.iter().filter(|it| it.runs_checks(options)) {
        // The watcher of that member meets the same error, and reports it.
        let Ok(trials) = trials_of(subject, options, repo) else {
            continue;
        };
        for trial in trials {
            if tried.contains(&trial.check) {
                continue;
            }
            if let Err(error) = try_if_new(&trial, options, host) {
                note_if_possible(format!("{} was not tried. {}", trial.check, error.message));
            }
            tried.push(trial.check);
        }
    }
}

fn trials_of(subject: &Subject, options: &WatchOptions, repo: &Repo) -> Result<Vec<BranchTrial>> {
    let tree = subject.open(repo)?;
    if tree.is_on(SKIP_TRIAL_KEY)? {
        return Ok(Vec::new());
    }
    let member = Identity::resolve(&tree, &subject.write_options(options))?.member;
    BranchTrial::all_of(&Session::open(tree, &shell::context())?, &member)
}

fn try_if_new(trial: &BranchTrial, options: &WatchOptions, host: &Host) -> Result<()> {
    let launcher = options.launcher(host, &trial.repo)?;
    if !trial.has_passed(&launcher)?
        && let Some(failed) = branch_trial::run(trial, &launcher)?
    {
        let text = branch_trial::describe(trial, &failed);
        note_if_possible(format!(
            "{text}\nNext, {}",
            branch_trial::cure(trial, &failed)
        ));
    }
    Ok(())
}
