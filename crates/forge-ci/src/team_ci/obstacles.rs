//! Says why a workflow would not test a change as it should, and what to do about it.

use git_quorum_core::charter::{CI_BRANCHES, CiNames};
use git_quorum_core::id::Oid;
use git_quorum_forge::Kind;
use git_quorum_repository::quote::{self, shell_word};
use git_quorum_repository::repo::Objects;
use git_quorum_repository::wording::with_and;
use git_quorum_team::ci_change::CiChange;
use git_quorum_team::{Code, Error, Result};

use crate::workflows::{Obstacle, find_directory, read_workflows};

/// Fails unless each named workflow keeps its path, and runs as it should with the change.
pub(super) fn refuse_obstacles(objects: &Objects, kind: Kind, change: &CiChange) -> Result<()> {
    let command = format!("git quorum charter require-check {}", change.check);
    let workflows = read_workflows(objects, kind, change.to)?;
    for file in change.names.workflows() {
        if let Some(from) = change.from
            && let Some(path) = full_path(objects, kind, from, file)?
            && full_path(objects, kind, change.to, file)?.as_ref() != Some(&path)
        {
            let message = format!(
                "The change removes or hides {path}, which the check {} waits for.",
                change.check
            );
            let hint = format!(
                "to rename a workflow, first land a copy under its new name. Remove the old one after \
                 the team has agreed to: {command} --ci NEW.yml"
            );
            return Err(Error::new(Code::BadInput, quote::line(&message)).hint(hint));
        }
        let examined = workflows.on_test_branches(file, &change.names);
        examined.map_err(|it| refusal("With the change", file, &it, &change.names, &command))?;
    }
    Ok(())
}

/// Returns the path of the file that the forge runs under a name.
fn full_path(objects: &Objects, kind: Kind, commit: Oid, file: &str) -> Result<Option<String>> {
    let Some((directory, _)) = find_directory(objects, kind, commit)? else {
        return Ok(None);
    };
    let workflows = read_workflows(objects, kind, commit)?;
    Ok(workflows
        .path_of(file)
        .map(|path| format!("{directory}/{path}")))
}

/// `place` begins the message. `command` is the start of the one that takes other names.
pub(super) fn refusal(
    place: &str,
    file: &str,
    obstacle: &Obstacle,
    names: &CiNames,
    command: &str,
) -> Error {
    let land = "and put that on the protected branch first";
    let only_on_main = "the condition `if: github.ref == 'refs/heads/main'`";
    let mut named = names.clone();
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
        Obstacle::NotStarted { started, deploying } => {
            let mut hint =
                format!("add '{CI_BRANCHES}**' to `on.push.branches` in that file, {land}.");
            if !started.is_empty() {
                hint += &format!(
                    " Changes that have not landed will then start {}.",
                    with_and(started)
                );
            }
            if !deploying.is_empty() {
                hint += &format!(
                    " So that they deploy nothing, give {} {only_on_main}.",
                    with_and(deploying)
                );
            }
            (
                format!("does not run on a push to a branch below {CI_BRANCHES}"),
                hint,
            )
        }
        Obstacle::FiltersPaths => (
            "filters pushes by their paths, so some changes would never get a result".to_owned(),
            format!("remove `paths` and `paths-ignore` from `on.push`, {land}"),
        ),
        Obstacle::LosesJobs(jobs) => {
            named.optional_jobs.extend_from_slice(jobs);
            (
                format!(
                    "can skip jobs on a push below {CI_BRANCHES} that a pull request would start: {}",
                    with_and(jobs)
                ),
                format!(
                    "let them run on a push too. If no change needs them: {command} {}",
                    options_of_ci(&named)
                ),
            )
        }
        Obstacle::Deploys(jobs) => {
            named.deploying_jobs.extend_from_slice(jobs);
            (
                format!(
                    "would deploy changes that have not landed, from jobs with an environment: {}",
                    with_and(jobs)
                ),
                format!(
                    "give those {only_on_main}. If you mean it: {command} {}",
                    options_of_ci(&named)
                ),
            )
        }
    };
    let message = format!("{place}, the workflow {file} {what}.");
    Error::new(Code::BadConfig, quote::line(&message)).hint(quote::line(&hint))
}

/// Returns the options that name these results and jobs.
fn options_of_ci(names: &CiNames) -> String {
    let mut options = Vec::from_iter(names.workflows().map(|it| ("--ci", it)));
    options.extend(names.statuses().map(|it| ("--ci-status", it)));
    options.extend(
        names
            .optional_jobs
            .iter()
            .map(|it| ("--optional-job", it.as_str())),
    );
    options.extend(
        names
            .deploying_jobs
            .iter()
            .map(|it| ("--deploying-job", it.as_str())),
    );
    let written = options
        .iter()
        .map(|(option, it)| format!("{option} {}", shell_word(it)));
    Vec::from_iter(written).join(" ")
}
