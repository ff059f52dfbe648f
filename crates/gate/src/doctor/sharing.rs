//! Examines whether all users of a shared repository can use its files, and who can write to a
//! server.
//!
//! Reads permissions instead of trying, because only root can act as another user.

use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::{QUORUM_DIR, Repo, RepoError, Sharing};
use git_quorum_repository::wording::and_more;

use super::findings::{Findings, Status, Weight, Wording};

/// How many paths a finding names.
const MAX_NAMED: usize = 3;

/// A file or directory that every user of a shared repository needs.
struct NeededPath {
    path: PathBuf,
    /// Whether reading and running it is enough, as for a hook.
    read_only: bool,
}

/// Examines the permissions that `core.sharedRepository` asks for. Without this setting, the
/// repository has one user.
pub(super) fn examine_sharing(repo: &Repo, findings: &mut Findings) -> Result<(), RepoError> {
    let sharing = repo.sharing()?;
    if sharing == Sharing::Umask {
        return Ok(());
    }
    let git_dir = repo.git_dir();
    let group = group_of(git_dir);
    let needed = needed_paths(git_dir).into_iter();
    let closed: Vec<_> = needed
        .filter(|needed| needed.is_closed(sharing, group))
        .collect();
    let names: Vec<_> = closed
        .iter()
        .take(MAX_NAMED)
        .map(|needed| needed.path.display().to_string())
        .collect();
    let more = and_more(closed.len().saturating_sub(MAX_NAMED));
    let missing = format!(
        "core.sharedRepository shares this repository, but others cannot write or run {}{more}",
        names.join(", ")
    );
    let wording = Wording {
        holds: "every user of this shared repository can use its files",
        missing: &missing,
    };
    let mend = mend(git_dir, group, sharing);
    findings.need("shared-files", closed.is_empty(), wording, &mend);
    Ok(())
}

/// Warns if other users than its owner can write to a server, because they need not ask the gate.
pub(super) fn examine_writers(repo: &Repo, findings: &mut Findings) {
    let git_dir = repo.git_dir();
    // Other findings report a repository or a file that cannot be read.
    let Ok(owner) = git_dir.metadata().map(|it| it.uid()) else {
        return;
    };
    let private_group = private_group(owner);
    let is_open = |path: &PathBuf| {
        path.metadata().is_ok_and(|file| {
            let others = if Some(file.gid()) == private_group {
                0o002
            } else {
                0o022
            };
            file.mode() & others != 0 || ![owner, 0].contains(&file.uid())
        })
    };
    let mut paths = Vec::from_iter(needed_paths(git_dir).into_iter().map(|it| it.path));
    paths.extend(["config", "packed-refs"].map(|name| git_dir.join(name)));
    paths.extend(
        ["refs", "reftable"]
            .iter()
            .flat_map(|it| paths_below(&git_dir.join(it))),
    );
    let Some(open) = paths.into_iter().find(is_open) else {
        return;
    };
    let found = format!(
        "other users can write to {}, so the gate cannot stop them",
        shell_path(&open)
    );
    let mend = format!(
        "let members push over SSH or HTTP, then: git --git-dir={0} config core.sharedRepository false && \
         chown -R {owner} {0} && chmod -R go-w {0}",
        shell_path(git_dir)
    );
    findings.add(
        "other-writers",
        Weight::Advised,
        Status::Missing,
        found,
        &mend,
    );
}

/// Returns the group that many systems make for one user alone. Such users have the umask 002.
/// Root's group is not private, because containers put their users into it.
fn private_group(user: u32) -> Option<u32> {
    let groups = std::fs::read_to_string("/etc/group").ok()?;
    let has_no_members = groups.lines().any(|it| it.ends_with(&format!(":{user}:")));
    (user != 0 && has_no_members).then_some(user)
}

/// Returns what git and the gate must write or run: the directories of objects and refs, our own
/// files, and the hooks.
fn needed_paths(git_dir: &Path) -> Vec<NeededPath> {
    let written = |path| NeededPath {
        path,
        read_only: false,
    };
    let mut found = vec![written(git_dir.to_owned())];
    for directory in ["objects", "refs", "logs"] {
        let below = paths_below(&git_dir.join(directory)).into_iter();
        found.extend(below.filter(|path| path.is_dir()).map(written));
    }
    let ours = paths_below(&git_dir.join(QUORUM_DIR)).into_iter();
    found.extend(ours.map(written));
    for path in paths_below(&git_dir.join("hooks")) {
        let is_sample = path.extension().is_some_and(|end| end == "sample");
        if !is_sample {
            found.push(NeededPath {
                path,
                read_only: true,
            });
        }
    }
    found
}

/// Returns a directory and everything below it. Follows no links. Empty if there is no such
/// directory.
fn paths_below(directory: &Path) -> Vec<PathBuf> {
    let walk = walkdir::WalkDir::new(directory).follow_root_links(false);
    // A directory that cannot be listed is still examined itself.
    let entries = walk.sort_by_file_name().into_iter().flatten();
    let own = entries.filter(|entry| !entry.path_is_symlink());
    own.map(walkdir::DirEntry::into_path).collect()
}

/// Returns the commands that give all files their permissions and their group.
fn mend(git_dir: &Path, group: Option<u32>, sharing: Sharing) -> String {
    let path = format!("'{}'", git_dir.display().to_string().replace('\'', r"'\''"));
    let permissions = match sharing {
        Sharing::Umask => return String::new(),
        Sharing::AtLeast(mode) if mode & 4 == 0 => format!("g+{}", letters(mode >> 3)),
        Sharing::AtLeast(mode) => format!("g+{},o+{}", letters(mode >> 3), letters(mode)),
        Sharing::Exactly(mode) => format!("u=rwX,g={},o={}", letters(mode >> 3), letters(mode)),
    };
    let group = group.map_or(String::new(), |id| format!("chgrp -R {id} {path} && "));
    format!(
        "{group}find {path} -type d -exec chmod {permissions},g+s {{}} + && \
         chmod -R {permissions} {path}/quorum {path}/hooks"
    )
}

/// Returns the letters of `chmod` for the lowest three bits of a mode. Whoever may read a directory
/// or a script may also enter or run it.
fn letters(mode: u32) -> &'static str {
    let (may_read, may_write) = (mode & 4 != 0, mode & 2 != 0);
    match (may_read, may_write) {
        (true, true) => "rwX",
        (true, false) => "rX",
        (false, _) => "",
    }
}

impl NeededPath {
    /// Whether others cannot use this path although the setting says so.
    fn is_closed(&self, sharing: Sharing, group: Option<u32>) -> bool {
        let Ok(metadata) = self.path.metadata() else {
            return false;
        };
        let mode = metadata.permissions().mode() & 0o7777;
        let wanted = sharing.wanted(mode, metadata.is_dir());
        // The permissions that matter: `r-x` or `rwx`.
        let needed = if self.read_only { 0o5 } else { 0o7 };
        let lacks = |wanted: u32, given: u32| wanted & needed & !given != 0;
        // If the file has another group, the repository's group gets the permissions of "others".
        let given_to_group = if Some(metadata.gid()) == group {
            mode >> 3
        } else {
            mode
        };
        // 0o2000 is the setgid bit: new files in a directory inherit the directory's group.
        let files_get_another_group = !self.read_only && wanted & 0o2000 & !mode != 0;
        lacks(wanted >> 3, given_to_group) || lacks(wanted, mode) || files_get_another_group
    }
}

fn group_of(path: &Path) -> Option<u32> {
    path.metadata().ok().map(|metadata| metadata.gid())
}
