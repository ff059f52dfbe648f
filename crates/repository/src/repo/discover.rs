//! Finds a repository and checks that this program can read it. Knows nothing of its content.

use std::path::{Path, PathBuf};

use git_quorum_core::id::ObjectFormat;

use super::error::RepoError;
use super::process::cause::Cause;
use super::process::git::{self, GitCommand, Output};
use super::text::{clean_text, os_string};

/// Where a repository is.
pub(super) struct Found {
    /// The git directory that all worktrees share.
    pub common_dir: PathBuf,
    /// The git directory of the worktree.
    pub own_dir: PathBuf,
    /// The directory to run commands in.
    pub work_dir: PathBuf,
    /// The top of the working tree, as git sees it. `None` if there is none.
    pub top: Option<PathBuf>,
    /// Whether there is no working tree.
    pub bare: bool,
    /// How objects are named.
    pub format: ObjectFormat,
}

/// Finds the repository that the command `rev_parse` runs in.
pub(super) fn find(rev_parse: GitCommand, start: &Path) -> Result<Found, RepoError> {
    let asked = [
        "--path-format=absolute",
        "--show-object-format",
        "--is-bare-repository",
        "--git-common-dir",
        "--git-dir",
        // Prints the way from `start` to the top of the working tree, or nothing.
        "--show-cdup",
    ];
    let output = rev_parse.args(asked).output()?;
    if !output.status.success() {
        return Err(not_found(&output, start));
    }
    let Some(text) = output.stdout.strip_suffix(b"\n") else {
        return Err(git::unreadable("rev-parse", &output.stdout).into());
    };
    let lines: Vec<&[u8]> = text.split(|b| *b == b'\n').collect();
    let (format, bare, common_dir, own_dir, way_up) = match lines.as_slice() {
        [format, bare, common, own] => (format, bare, common, own, None),
        [format, bare, common, own, way_up] => (format, bare, common, own, Some(way_up)),
        // The output begins as expected and has too many lines, so a path has a line feed.
        [format, _, _, _, ..] if is_object_format(format) => {
            return Err(RepoError::LineFeed(start.to_owned()));
        }
        // An older git repeats the options that it does not know.
        _ => return Err(git::unreadable("rev-parse", &output.stdout).into()),
    };
    let common_dir = PathBuf::from(os_string(common_dir));
    let own_dir = PathBuf::from(os_string(own_dir));
    let top = match way_up {
        Some(way_up) => start.join(os_string(way_up)).canonicalize().ok(),
        None => None,
    };
    let format_name = String::from_utf8_lossy(format);
    let Some(format) = ObjectFormat::named(&format_name) else {
        return Err(RepoError::ObjectFormat {
            dir: common_dir,
            format: clean_text(&format_name),
        });
    };
    let bare = *bare == b"true";
    let work_dir = if bare {
        own_dir.clone()
    } else {
        beside_git_dir(&own_dir)
            .or_else(|| top.clone())
            .unwrap_or_else(|| own_dir.clone())
    };
    Ok(Found {
        common_dir,
        own_dir,
        work_dir,
        top,
        bare,
        format,
    })
}

fn is_object_format(line: &[u8]) -> bool {
    ObjectFormat::named(&String::from_utf8_lossy(line)).is_some()
}

/// Returns why git found no repository that it can use.
fn not_found(output: &Output, start: &Path) -> RepoError {
    let (dir, message) = (start.to_owned(), output.message());
    // A path in quotation marks is the value of GIT_DIR. It does not mean that a repository moved.
    if let Some((_, missing)) = message.split_once("not a git repository: ")
        && !missing.starts_with('\'')
    {
        return RepoError::Moved {
            dir,
            missing: missing.trim().into(),
        };
    }
    // Git 2.56 names the file `.git` in place of the repository that this file points to.
    if let Some((_, file)) = message.split_once("does not point to a valid repository: ")
        && let Ok(link) = std::fs::read_to_string(start.join(file))
        && let Some(missing) = link.strip_prefix("gitdir: ")
    {
        return RepoError::Moved {
            dir,
            missing: clean_text(missing.trim()).into(),
        };
    }
    if message.contains("not a git repository") {
        return RepoError::NotARepository { dir, message };
    }
    // Git names the directory that must be trusted. It can be above `dir`.
    if let Some(Cause::OtherOwner(directory)) = Cause::of(&message) {
        return RepoError::NotSafe {
            dir: directory.into(),
            message: message.lines().next().unwrap_or_default().to_owned(),
        };
    }
    if let Some((_, rest)) = message.split_once("cannot use bare repository '")
        && let Some((path, _)) = rest.rsplit_once("' (safe.bareRepository")
    {
        return RepoError::NotSafe {
            dir: path.into(),
            message,
        };
    }
    // The user decides which repositories are trusted.
    let is_unsafe = ["safe.directory", "safe.bareRepository"]
        .iter()
        .any(|setting| message.contains(setting));
    if is_unsafe {
        return RepoError::NotSafe { dir, message };
    }
    git::failed("rev-parse", output).into()
}

/// Returns the top of the working tree if the git directory shows where that is, as in an ordinary
/// clone or a linked worktree.
///
/// Relative addresses of remotes start there, also if the user is in the git directory.
pub(super) fn beside_git_dir(own_dir: &Path) -> Option<PathBuf> {
    let linked = std::fs::read_to_string(own_dir.join("gitdir")).ok();
    let dot_git = match &linked {
        Some(text) => own_dir.join(text.trim_end_matches('\n')),
        None => own_dir.to_owned(),
    };
    let top = dot_git.parent()?;
    if dot_git.ends_with(".git") && top.is_dir() {
        Some(top.to_owned())
    } else {
        None
    }
}
