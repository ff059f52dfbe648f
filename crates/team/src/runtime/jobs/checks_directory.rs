//! The directory in which the checks of a panel or a working tree run. Its path stays, because build
//! tools record it.
//!
//! It is outside of the user's home, where build tools would find her settings above the project, and
//! fail to read them. Anything in it may be deleted at any time between two jobs.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, symlink};
use std::path::{Path, PathBuf};

use git_quorum_repository::repo::remove_all;

use crate::{Error, Result};

const PREFIX: &str = "git-quorum-checks-";

/// The link in the directory that leads to its owner.
const OWNER: &str = "panel.link";

/// Returns the directory of `owner`, which is the directory of a panel or a git directory. That is the
/// `recorded` one if possible, and otherwise a new one. `temporary` is the user's `TMPDIR`.
pub fn ensure(
    owner: &Path,
    recorded: Option<PathBuf>,
    temporary: Option<&Path>,
) -> Result<PathBuf> {
    // Many systems keep `/tmp` in memory, and empty it at each boot.
    let chosen = temporary.filter(|it| it.is_absolute() && *it != Path::new("/tmp"));
    let mut parents = chosen
        .into_iter()
        .chain(["/var/tmp", "/tmp"].map(Path::new));
    let parent = parents.find(|it| can_execute(it));
    if let Some(known) = recorded
        && has_prefix(&known)
        && (is_own(&known) || create(&known, owner).is_ok())
        && (can_execute(&known) || parent.is_none())
    {
        return Ok(known);
    }
    create_in(parent.unwrap_or(Path::new("/var/tmp")), owner)
        .or_else(|_| create_in(Path::new("/tmp"), owner))
        .map_err(|error| Error::file(Path::new("/tmp"), error))
}

/// Returns `false` for a directory that is missing, or that Linux has mounted with `noexec`.
fn can_execute(directory: &Path) -> bool {
    const ST_NOEXEC: u64 = 8;
    rustix::fs::statvfs(directory).is_ok_and(|it| it.f_flag.bits() & ST_NOEXEC == 0)
}

/// Creates a directory with a new name. Removes those beside it whose owner was deleted.
fn create_in(parent: &Path, owner: &Path) -> io::Result<PathBuf> {
    for entry in fs::read_dir(parent)? {
        let path = entry?.path();
        let link = path.join(OWNER);
        if has_prefix(&path) && is_own(&path) && link.is_symlink() && !link.exists() {
            // What stays is the system's to remove.
            let _ = remove_all(&path);
        }
    }
    let mut builder = tempfile::Builder::new();
    let made = builder
        .prefix(PREFIX)
        .disable_cleanup(true)
        .make_in(parent.canonicalize()?, |it| create(it, owner))?;
    Ok(made.path().to_owned())
}

fn create(path: &Path, owner: &Path) -> io::Result<()> {
    DirBuilder::new().mode(0o700).create(path)?;
    symlink(owner, path.join(OWNER))
}

fn has_prefix(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default();
    path.is_absolute() && name.to_string_lossy().starts_with(PREFIX)
}

/// Removes a recorded directory in which no job runs. The next job makes it again, at the same path.
pub fn remove(recorded: &Path) -> Result<()> {
    if has_prefix(recorded) && is_own(recorded) {
        remove_all(recorded).map_err(|error| Error::file(recorded, error))?;
    }
    Ok(())
}

/// While the directory was gone, another user could take its name.
fn is_own(path: &Path) -> bool {
    let user = rustix::process::geteuid().as_raw();
    path.symlink_metadata()
        .is_ok_and(|it| it.is_dir() && it.uid() == user)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_path_stays_after_a_removal_unless_a_link_has_taken_its_name() {
        let top = tempfile::tempdir().unwrap();
        let ensure = |recorded| ensure(top.path(), recorded, Some(top.path())).unwrap();
        let first = ensure(None);
        remove(&first).unwrap();
        assert!(!first.exists());
        assert_eq!(ensure(Some(first.clone())), first);
        remove(&first).unwrap();
        symlink(top.path(), &first).unwrap();
        assert_ne!(ensure(Some(first.clone())), first);
    }

    #[test]
    fn the_directory_of_a_deleted_owner_goes_when_another_is_made() {
        let top = tempfile::tempdir().unwrap();
        let [deleted, kept, new] = [(); 3].map(|()| tempfile::tempdir().unwrap());
        let paths = [&deleted, &kept].map(|it| ensure(it.path(), None, Some(top.path())).unwrap());
        drop(deleted);
        ensure(new.path(), None, Some(top.path())).unwrap();
        assert_eq!(paths.map(|it| it.exists()), [false, true]);
    }
}
