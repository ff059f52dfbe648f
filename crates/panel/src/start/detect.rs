//! Finds what the options leave open: reviewer programs, the project's tests, the branch.

use std::path::Path;

use git_quorum_core::charter::{RefName, RefPattern};
use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::{counted, with_and};
use git_quorum_team::Result;
use git_quorum_team::charter::file::parse_pattern;
use git_quorum_team::detection::files::{Project, in_commit};
use git_quorum_team::host::{Host, Installation, find_program};

use super::names::REMOTE;
use super::request::{Person, Site, Start, declined, usage};
use crate::reviewer::preset::presets;

/// The presets that `start` prefers. Each further reviewer needs a login, and must approve too.
const PREFERRED: [&str; 2] = ["claude", "codex"];

/// Adds installed presets to a request that names no reviewer.
pub(super) fn add_reviewers(site: &Site<'_>, request: &mut Start) -> Result<()> {
    let own = "git quorum start --reviewer NAME=COMMAND";
    let (found, notes) = installed_presets(&request.directory, site.host, own)?;
    request.reviewers.extend(found);
    for note in notes {
        site.tell(&note);
    }
    Ok(())
}

/// Returns the installed presets that review by default, and a note for each other one. If none is
/// installed, the error names the command `own`.
pub(crate) fn installed_presets(
    directory: &Path,
    host: &Host,
    own: &str,
) -> Result<(Vec<String>, Vec<String>)> {
    let mut found = Vec::new();
    for (name, preset) in presets()? {
        let command = preset.command.as_ref();
        if command.is_some_and(|it| Installation::of(it, directory, host).is_ok()) {
            found.push(name);
        }
    }
    if found.is_empty() {
        let names = with_and(presets()?.keys());
        let message = format!("PATH has none of {names}, so nobody could review.");
        return Err(usage(
            message,
            &format!("install one, or name your own: {own}"),
        ));
    }
    let others = remove_others(&mut found).into_iter();
    let notes = others.map(|name| format!("PATH also has {name}. --reviewer {name} adds it."));
    Ok((found, notes.collect()))
}

/// Keeps only the preferred presets, if there are any. Returns those that it removed.
fn remove_others(found: &mut Vec<String>) -> Vec<String> {
    let has_preferred = found.iter().any(|it| PREFERRED.contains(&it.as_str()));
    Vec::from_iter(found.extract_if(.., |it| has_preferred && !PREFERRED.contains(&it.as_str())))
}

/// Parses `PRESET:MODEL`. Returns `None` for a command, also for a program that has such a name.
pub(crate) fn preset_and_model<'a>(
    line: &'a str,
    directory: &Path,
    host: &Host,
) -> Result<Option<(&'a str, &'a str)>> {
    if line.contains(char::is_whitespace) || find_program(line, directory, host).is_ok() {
        return Ok(None);
    }
    let (preset, model) = line.split_once(':').unwrap_or_default();
    Ok((presets()?.contains_key(preset) && !model.is_empty()).then_some((preset, model)))
}

/// Adds the tests of a commit to a request that names none.
pub(super) fn add_tests(site: &Site<'_>, at: (&Repo, Oid), request: &mut Start) -> Result<()> {
    if request.check.is_none()
        && let Some(tests) = with_project(site, at, |project| project.tests())??
    {
        request.check = Some(tests.check);
        request.setup = request.setup.take().or(tests.setup);
    }
    Ok(())
}

/// Calls `act` with the files of a commit, because the tests get no others.
pub(super) fn with_project<T>(
    site: &Site<'_>,
    (repo, commit): (&Repo, Oid),
    act: impl FnOnce(&Project<'_>) -> T,
) -> Result<T> {
    let of_tests = site.host.as_tests_see_it(site.repo)?;
    let has_program = |name: &str| find_program(name, site.top(), &of_tests).is_ok();
    in_commit(repo, commit, &has_program, act)
}

/// Lets the owner type the commands of the tests. A panel without tests takes her word.
pub(super) fn ask_for_tests(person: &dyn Person, request: &mut Start) -> Result<()> {
    let intro = match request.check {
        Some(_) => "Type another command. Enter keeps the present one, and `none` removes it.",
        None => "No tests were found. Type their command, or `none` for a panel without tests.",
    };
    match person.ask(&[intro.to_owned()], "Tests: ")?.as_str() {
        "" if request.check.is_none() => return Err(declined()),
        "" => {}
        "none" => {
            (request.check, request.setup) = (None, None);
            return Ok(());
        }
        typed => request.check = Some(typed.to_owned()),
    }
    match person.ask(&[], "Setup, which runs before them: ")?.as_str() {
        "" => {}
        "none" => request.setup = None,
        typed => request.setup = Some(typed.to_owned()),
    }
    Ok(())
}

/// Returns the remote that is taken for the forge.
pub(crate) fn forge_remote(repo: &Repo) -> Result<Option<String>> {
    Ok(repo.usual_remote(REMOTE)?)
}

/// Returns a warning if the forge lacked commits of a branch at the last fetch.
pub(super) fn unpushed(repo: &Repo, branch: &str) -> Result<Option<String>> {
    let forge = forge_remote(repo)?.unwrap_or_else(|| "origin".to_owned());
    let tracking = format!("refs/remotes/{forge}/{}", RefName::shorten(branch));
    let (Some(theirs), Some(hers)) = (repo.read(&tracking)?, repo.read(branch)?) else {
        return Ok(None);
    };
    let count = repo.commits_between(&[theirs], hers)?.len();
    let commits = counted(count, "commit");
    Ok((count > 0).then(|| {
        format!("The mirror publishes {commits} that you have not pushed, without a review.")
    }))
}

/// Returns the branch to protect, and the commit at which the ledger begins.
pub(super) fn branch(repo: &Repo, asked: Option<&str>) -> Result<(RefPattern, Oid)> {
    let forge = forge_remote(repo)?.unwrap_or_else(|| "origin".to_owned());
    let candidates = match asked {
        Some(asked) => vec![asked.to_owned()],
        None => repo.likely_main_branches(&forge)?,
    };
    for name in &candidates {
        let branch = parse_pattern(name)?;
        let Some(short) = branch
            .exact()
            .and(branch.as_str().strip_prefix("refs/heads/"))
        else {
            let message = format!("{branch} is not one branch.");
            return Err(usage(message, "name one: git quorum start --protect main"));
        };
        let on_forge = repo.read(&format!("refs/remotes/{forge}/{short}"))?;
        let commit = match (repo.read(branch.as_str())?, on_forge) {
            (Some(own), Some(other)) if repo.objects()?.is_ancestor(own, other)? => other,
            (Some(commit), _) | (None, Some(commit)) => commit,
            (None, None) => continue,
        };
        return Ok((branch, commit));
    }
    let name = quote::line(asked.unwrap_or("main"));
    let next = "make a first commit, or name another branch with --protect";
    Err(usage(format!("The branch {name} has no commit."), next))
}

/// Fails if a clone lacks the branch that a ledger protects, so that no successor can continue it.
pub(super) fn require_old_branch(repo: &Repo, name: &RefName) -> Result<()> {
    let forge = forge_remote(repo)?.unwrap_or_else(|| "origin".to_owned());
    let short = RefName::shorten(name.as_str());
    let tracking = format!("refs/remotes/{forge}/{short}");
    if repo.read(name.as_str())?.is_some() || repo.read(&tracking)?.is_some() {
        return Ok(());
    }
    let message = format!(
        "The old ledger protects {}, and this clone lacks that branch.",
        quote::line(short)
    );
    let next = format!(
        "if the forge has renamed the branch, give it the old name there until the new panel runs\n\
         fetch the branch, and repeat this: git fetch {} {}",
        quote::shell_word(&forge),
        quote::shell_word(&format!("{name}:{tracking}"))
    );
    Err(usage(message, &next))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_presets_review_only_without_claude_and_codex() {
        let left_out = |found: &str| remove_others(&mut found.split(' ').map(Into::into).collect());
        assert_eq!(left_out("claude codex llm"), ["llm"]);
        assert_eq!(left_out("codex copilot opencode"), ["copilot", "opencode"]);
        assert!(left_out("gemini llm opencode").is_empty());
    }

    #[test]
    fn a_model_follows_the_first_colon_and_a_command_stays_a_command() {
        let (directory, host) = (tempfile::tempdir().unwrap(), Host::with_variables(&[]));
        std::os::unix::fs::symlink("/bin", directory.path().join("llm:bin")).unwrap();
        let parsed = |line| preset_and_model(line, directory.path(), &host).unwrap();
        assert_eq!(parsed("claude:opus"), Some(("claude", "opus")));
        assert_eq!(parsed("llm:a/b:7b"), Some(("llm", "a/b:7b")));
        for command in ["claude", "llm -m a:b", "llm:a -x", "own:a", "llm:bin/sh"] {
            assert_eq!(parsed(command), None, "{command}");
        }
    }
}
