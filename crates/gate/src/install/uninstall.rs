//! Removes the hooks of a clone, and restores what was there before.
//!
//! Works from wherever an installation stopped, and whatever hook manager was installed after it.

use std::fs::{self, DirEntry};
use std::path::{Path, PathBuf};

use git_quorum_repository::repo::{CLONE_HOOKS, OUR_HOOKS, Repo, list_directory};
use schemars::JsonSchema;
use serde::Serialize;

use super::error::InstallError;
use super::hook_file::HookFile;
use super::layout::{Home, InstallLayout};
use super::{block, script};

/// What a removal changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Uninstalled {
    /// The git directory.
    pub repository: PathBuf,
    /// Each change, for people. Empty if there was nothing of ours.
    pub changes: Vec<String>,
}

/// Removes the hooks of a clone.
pub fn uninstall_clone(repo: &Repo) -> Result<Uninstalled, InstallError> {
    let layout = InstallLayout::of(repo)?;
    let mut changes = Vec::new();
    // The settings go first: with them and without the scripts Git would refuse to move any ref.
    if repo.edit_config(block::without)? {
        changes.push(format!(
            "removed our lines from {}",
            layout.config().display()
        ));
    }
    for (event, _) in CLONE_HOOKS {
        HookFile::new(&layout, event).restore(&mut changes)?;
    }
    for home in Home::ALL {
        clear_home(repo, &layout.with_home(home), &mut changes)?;
    }
    for path in [layout.stamp(), layout.protected(), repo.stale_mark()] {
        if script::remove(&path)? {
            changes.push(format!("removed {}", path.display()));
        }
    }
    remove_empty(&layout.directory());
    Ok(Uninstalled {
        repository: repo.git_dir().to_owned(),
        changes,
    })
}

/// Removes our scripts and their settings from a home that Git no longer uses.
pub(super) fn clear_home(
    repo: &Repo,
    layout: &InstallLayout,
    changes: &mut Vec<String>,
) -> Result<(), InstallError> {
    // Other repositories may share the directory behind a link.
    if layout.home == Home::Hooks && layout.own_hooks_are_elsewhere() {
        return Ok(());
    }
    for folder in [layout.home_directory(), layout.hooks(), layout.chained()] {
        remove_unfinished(&folder)?;
    }
    move_foreign_hooks_out(repo, layout, changes)?;
    remove_directory(&layout.hooks(), |_| true, changes)?;
    remove_directory(&layout.chained(), |_| true, changes)?;
    if layout.settings().exists() && script::remove(&layout.settings())? {
        changes.push(format!("removed {}", layout.settings().display()));
    }
    remove_empty(&layout.home_directory());
    Ok(())
}

fn remove_unfinished(folder: &Path) -> Result<(), InstallError> {
    for file in list_directory(folder)? {
        let name = file.file_name();
        if name.to_string_lossy().starts_with(script::UNFINISHED) {
            script::remove(&file.path())?;
        }
    }
    Ok(())
}

/// Moves hooks that others put into our directory to where they would have gone without us, if that
/// is the repository's own hooks directory.
fn move_foreign_hooks_out(
    repo: &Repo,
    layout: &InstallLayout,
    changes: &mut Vec<String>,
) -> Result<(), InstallError> {
    let present = files(&layout.hooks())?;
    if present.is_empty() {
        return Ok(());
    }
    let mut paths = repo.hooks_paths()?.into_iter();
    let led_elsewhere = paths
        .rfind(|path| !path.ends_with(OUR_HOOKS))
        .is_some_and(|path| !layout.is_own_hooks(&path));
    for from in present {
        let Some(name) = from.file_name() else {
            continue;
        };
        let to = layout.own_hooks().join(name);
        if !script::is_ours(&from) && !led_elsewhere && !script::exists(&to) {
            script::rename(&from, &to)?;
            changes.push(format!("moved {} to {}", from.display(), to.display()));
        }
    }
    Ok(())
}

/// Removes our scripts from a directory, and the directory if nothing else is in it.
pub(super) fn remove_directory(
    folder: &Path,
    wanted: impl Fn(&str) -> bool,
    changes: &mut Vec<String>,
) -> Result<(), InstallError> {
    let mut removed = 0;
    for path in files(folder)? {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if !wanted(&name) {
            continue;
        }
        if script::is_ours(&path) {
            removed += usize::from(script::remove(&path)?);
        } else {
            changes.push(format!(
                "left {}, which is not ours and which Git no longer runs",
                path.display()
            ));
        }
    }
    remove_empty(folder);
    if removed > 0 {
        changes.push(format!(
            "removed {removed} {} from {}",
            if removed == 1 { "script" } else { "scripts" },
            folder.display()
        ));
    }
    Ok(())
}

/// Returns the files in a directory, in order. There may be no directory.
fn files(folder: &Path) -> Result<Vec<PathBuf>, InstallError> {
    let mut files: Vec<_> = list_directory(folder)?.iter().map(DirEntry::path).collect();
    files.sort();
    Ok(files)
}

/// Removes a directory if it is empty.
pub(super) fn remove_empty(folder: &Path) {
    // A directory that is not empty stays, and a directory that never existed is no error.
    let _ = fs::remove_dir(folder);
}
