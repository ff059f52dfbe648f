//! The directory in which the checks of a panel run. Its path stays, because build tools record it.
//!
//! It is outside of the user's home for the same reason as the temporary one. Anything in it may be
//! deleted at any time between two jobs.

use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, symlink};
use std::path::{Path, PathBuf};

use git_quorum_repository::repo::remove_all;
use git_quorum_team::client::{Error, Result};

use super::StateFile;

const PREFIX: &str = "git-quorum-checks-";

/// The link in the directory that leads to its panel.
const PANEL: &str = "panel.link";

/// Returns the directory, and creates it if it is missing. `temporary` is the user's `TMPDIR`.
pub(crate) fn ensure(panel: &Path, temporary: Option<&Path>) -> Result<PathBuf> {
    // Many systems keep `/tmp` in memory, and empty it at each boot.
    let chosen = temporary.filter(|it| it.is_absolute() && *it != Path::new("/tmp"));
    let mut parents = chosen
        .into_iter()
        .chain(["/var/tmp", "/tmp"].map(Path::new));
    let parent = parents.find(|it| can_execute(it));
    if let Some(known) = recorded(panel)?
        && (is_own(&known) || create(&known, panel).is_ok())
        && (can_execute(&known) || parent.is_none())
    {
        return Ok(known);
    }
    let path = create_in(parent.unwrap_or(Path::new("/var/tmp")), panel)
        .or_else(|_| create_in(Path::new("/tmp"), panel))
        .map_err(|error| Error::file(Path::new("/tmp"), error))?;
    StateFile::CHECKS_DIRECTORY.write(panel, &path.to_string_lossy())?;
    Ok(path)
}

/// Returns `false` for a directory that is missing, or that Linux has mounted with `noexec`.
fn can_execute(directory: &Path) -> bool {
    const ST_NOEXEC: u64 = 8;
    rustix::fs::statvfs(directory).is_ok_and(|it| it.f_flag.bits() & ST_NOEXEC == 0)
}

/// Creates a directory with a new name. Removes those beside it whose panel was deleted.
fn create_in(parent: &Path, panel: &Path) -> io::Result<PathBuf> {
    for entry in fs::read_dir(parent)? {
        let path = entry?.path();
        let link = path.join(PANEL);
        if has_prefix(&path) && is_own(&path) && link.is_symlink() && !link.exists() {
            // What stays is the system's to remove.
            let _ = remove_all(&path);
        }
    }
    let mut builder = tempfile::Builder::new();
    let made = builder
        .prefix(PREFIX)
        .disable_cleanup(true)
        .make_in(parent.canonicalize()?, |it| create(it, panel))?;
    Ok(made.path().to_owned())
}

fn create(path: &Path, panel: &Path) -> io::Result<()> {
    DirBuilder::new().mode(0o700).create(path)?;
    symlink(panel, path.join(PANEL))
}

fn has_prefix(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default();
    path.is_absolute() && name.to_string_lossy().starts_with(PREFIX)
}

/// Removes the directory of a panel that does not run. The next job makes it again, at the same path.
pub(crate) fn remove(panel: &Path) -> Result<()> {
    match recorded(panel)? {
        Some(path) if is_own(&path) => remove_all(&path).map_err(|error| Error::file(&path, error)),
        _ => Ok(()),
    }
}

fn recorded(panel: &Path) -> Result<Option<PathBuf>> {
    let path = StateFile::CHECKS_DIRECTORY.read::<PathBuf>(panel)?;
    Ok(path.filter(|it| has_prefix(it)))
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
        let (panel, temporary) = (top.path(), Some(top.path()));
        let first = ensure(panel, temporary).unwrap();
        remove(panel).unwrap();
        assert!(!first.exists());
        assert_eq!(ensure(panel, temporary).unwrap(), first);
        remove(panel).unwrap();
        symlink(panel, &first).unwrap();
        assert_ne!(ensure(panel, temporary).unwrap(), first);
    }

    #[test]
    fn the_directory_of_a_deleted_panel_goes_when_another_is_made() {
        let (top, panels) = (
            tempfile::tempdir().unwrap(),
            [(); 3].map(|()| tempfile::tempdir().unwrap()),
        );
        let [deleted, kept, new] = panels;
        let paths = [&deleted, &kept].map(|it| ensure(it.path(), Some(top.path())).unwrap());
        drop(deleted);
        ensure(new.path(), Some(top.path())).unwrap();
        assert_eq!(paths.map(|it| it.exists()), [false, true]);
    }
}
