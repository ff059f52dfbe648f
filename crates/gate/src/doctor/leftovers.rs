//! Finds files that other programs or killed pushes have left in a repository, and says how to remove
//! them.

use std::path::{Path, PathBuf};
use std::time::Duration;

use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::{
    Damage, QUORUM_DIR, Repo, RepoError, git_processes_in, list_directory, locks_in,
};
use git_quorum_repository::wording::{duration, with_commas};

use super::findings::{Findings, Status, Weight, Wording};

/// The most files that a finding names. The next examination names the rest.
const MAX_NAMED: usize = 5;

/// The age at which a file is reported even if a git process may be running. A usual push takes
/// less time.
const LONGER_THAN_A_PUSH: Duration = Duration::from_secs(3600);

/// The age at which no push uses our own files any more.
const ABANDONED: Duration = Duration::from_secs(60);

const DAMAGE: &str = "damage";
const LEFT_LOCKS: &str = "left-locks";

/// A file or directory that was left, and how old it is.
struct Leftover {
    path: PathBuf,
    age: Duration,
}

impl Leftover {
    fn at(path: PathBuf) -> Self {
        // A file that has just gone, or that claims a later time, counts as new.
        let modified = path.metadata().and_then(|metadata| metadata.modified());
        let age = modified.ok().and_then(|time| time.elapsed().ok());
        Self {
            path,
            age: age.unwrap_or_default(),
        }
    }
}

/// Reports a file that is cut off. Adds nothing otherwise, because the search is not complete.
pub(super) fn report_damage(repo: &Repo, findings: &mut Findings) {
    if let Some(damage) = Damage::find(repo.git_dir()) {
        findings.missing(DAMAGE, &damage.to_string(), &damage.cure);
    }
}

/// Returns the cure for the first damaged file or stale lock that was reported.
pub(super) fn pending_repair(findings: &Findings) -> Option<String> {
    findings
        .0
        .iter()
        .find(|it| matches!(it.check, DAMAGE | LEFT_LOCKS) && it.status == Status::Missing)
        .map(|it| it.mend.clone())
}

/// Reports old locks in a clone. Other worktrees may hold younger ones.
pub(super) fn report_old_locks(repo: &Repo, findings: &mut Findings) -> Result<(), RepoError> {
    for lock in locks_in(repo.git_dir())?.into_iter().map(Leftover::at) {
        if lock.age >= LONGER_THAN_A_PUSH {
            let found = format!(
                "{} is {} old",
                lock.path.display(),
                duration(lock.age.as_secs())
            );
            let mend = format!("if no git command is running: {}", removal(&[lock.path]));
            findings.missing(LEFT_LOCKS, &found, &mend);
        }
    }
    Ok(())
}

/// Examines whether there are files among the refs that are no refs. Git stops at each of them.
pub(super) fn examine_stray_files(repo: &Repo, findings: &mut Findings) {
    let stray = repo.stray_ref_files();
    let named: Vec<_> = stray
        .iter()
        .map(|path| path.display().to_string())
        .collect();
    let wording = Wording {
        holds: "the directory refs/ has no stray files",
        missing: "stray files in the directory refs/ make fetches and pushes fail",
    };
    let weight = Weight::Needed;
    findings.expect_none("stray-files", weight, &named, wording, &removal(&stray));
}

/// Examines what killed pushes have left on a server: locks, which hold up pushes, and other files,
/// which only take space.
pub(super) fn examine_leftovers(repo: &Repo, findings: &mut Findings) {
    let git_dir = repo.git_dir();
    let git_processes = git_processes_in(&[git_dir.to_owned()])
        .map(|all| Vec::from_iter(all.iter().map(|process| process.id)));
    let wording = Wording {
        holds: "no stale lock file blocks pushes",
        missing: "lock files hold up pushes",
    };
    report(
        LEFT_LOCKS,
        Weight::Needed,
        locks_in(git_dir).map(|locks| locks.into_iter().map(Leftover::at).collect()),
        git_processes.as_deref(),
        wording,
        findings,
    );
    let wording = Wording {
        holds: "interrupted pushes have left no files",
        missing: "interrupted pushes have left unused files",
    };
    report(
        "left-files",
        Weight::Advised,
        unused_files_in(git_dir),
        git_processes.as_deref(),
        wording,
        findings,
    );
}

fn unused_files_in(git_dir: &Path) -> Result<Vec<Leftover>, RepoError> {
    let mut files = matching(&git_dir.join(QUORUM_DIR), is_our_temporary_file)?;
    // The next push removes them. They only stay where nobody pushes.
    files.retain(|it| it.age >= ABANDONED);
    let objects = git_dir.join("objects");
    files.extend(matching(&objects, is_quarantine)?);
    files.extend(matching(&objects.join("pack"), |it| {
        it.starts_with("tmp_")
    })?);
    Ok(files)
}

/// Whether this directory is where Git keeps the objects of a push until it accepts the push.
fn is_quarantine(name: &str) -> bool {
    name.starts_with("tmp_objdir-")
}

fn is_our_temporary_file(name: &str) -> bool {
    name.starts_with("push-") || name.starts_with(".tmp")
}

/// Adds a finding about files that were left, and whether somebody can still need them.
/// `git_processes` is `None` if the system does not list processes.
fn report(
    check: &'static str,
    weight: Weight,
    left: Result<Vec<Leftover>, RepoError>,
    git_processes: Option<&[u32]>,
    wording: Wording<'_>,
    findings: &mut Findings,
) {
    let mut left = match left {
        Ok(left) => left,
        Err(error) => return findings.not_read(check, weight, error),
    };
    let is_known_idle = matches!(git_processes, Some([]));
    if !is_known_idle {
        // They can belong to a push that is not over.
        left.retain(|it| it.age >= LONGER_THAN_A_PUSH);
    }
    left.sort_by(|a, b| a.path.cmp(&b.path));
    let more = left.len().saturating_sub(MAX_NAMED);
    left.truncate(MAX_NAMED);
    let mut named: Vec<_> = left
        .iter()
        .map(|it| format!("{} ({} old)", it.path.display(), duration(it.age.as_secs())))
        .collect();
    if more > 0 {
        named.push(format!("{more} more"));
    }
    let paths: Vec<_> = left.into_iter().map(|it| it.path).collect();
    let remove = removal(&paths);
    let (state, mend) = match git_processes {
        Some([]) => ("no git process works here, so nobody holds them", remove),
        Some(processes) => {
            let wait = format!(
                "when the git processes that work here have ended ({}): {remove}",
                with_commas(processes)
            );
            ("git processes work here and can hold them", wait)
        }
        None => {
            let look = format!("if no git process works in this repository: {remove}");
            (
                "this system does not show whether somebody holds them",
                look,
            )
        }
    };
    let missing = format!("{} ({state})", wording.missing);
    let wording = Wording {
        missing: &missing,
        ..wording
    };
    findings.expect_none(check, weight, &named, wording, &mend);
}

/// The command that removes these files and directories.
fn removal(paths: &[PathBuf]) -> String {
    let words: Vec<_> = paths.iter().map(|path| shell_path(path)).collect();
    format!("rm -r {}", words.join(" "))
}

/// Returns what a directory holds under names that `is_wanted` accepts.
fn matching(directory: &Path, is_wanted: fn(&str) -> bool) -> Result<Vec<Leftover>, RepoError> {
    let mut found = Vec::new();
    for entry in list_directory(directory)? {
        if is_wanted(&entry.file_name().to_string_lossy()) {
            found.push(Leftover::at(entry.path()));
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use git_quorum_repository::repo::testing::Sandbox;

    use super::*;
    use crate::doctor::Status;

    #[test]
    fn a_directory_that_cannot_be_listed_proves_nothing() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let statuses = || {
            let mut findings = Findings::default();
            examine_leftovers(&repo, &mut findings);
            Vec::from_iter(findings.0.iter().map(|finding| finding.status))
        };
        assert_eq!(statuses(), [Status::Proven, Status::Proven]);
        // Permissions do not stop root, but nobody can list a file.
        fs::write(repo.quorum_dir(), "").unwrap();
        assert_eq!(statuses(), [Status::Proven, Status::NotTestable]);
        fs::remove_dir_all(repo.git_dir().join("refs")).unwrap();
        fs::write(repo.git_dir().join("refs"), "").unwrap();
        assert_eq!(statuses(), [Status::NotTestable, Status::NotTestable]);
    }
}
