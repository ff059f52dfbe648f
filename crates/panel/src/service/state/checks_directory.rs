//! Records where the checks of a panel run.

use std::path::{Path, PathBuf};

use git_quorum_team::Result;
use git_quorum_team::runtime::jobs::checks_directory;

use super::StateFile;

/// Returns the directory, and creates it if it is missing. `temporary` is the user's `TMPDIR`.
pub(crate) fn ensure(panel: &Path, temporary: Option<&Path>) -> Result<PathBuf> {
    let recorded = StateFile::CHECKS_DIRECTORY.read::<PathBuf>(panel)?;
    let path = checks_directory::ensure(panel, recorded.clone(), temporary)?;
    if recorded.as_ref() != Some(&path) {
        StateFile::CHECKS_DIRECTORY.write(panel, &path.to_string_lossy())?;
    }
    Ok(path)
}

/// Removes the directory of a panel that does not run.
pub(crate) fn remove(panel: &Path) -> Result<()> {
    match StateFile::CHECKS_DIRECTORY.read::<PathBuf>(panel)? {
        Some(path) => checks_directory::remove(&path),
        None => Ok(()),
    }
}
