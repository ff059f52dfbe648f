//! Writes, finds and removes the scripts of a gate in `pre-receive` alone.
//!
//! The scripts hold all that the gate needs, because a forge may rewrite a repository's settings.

use std::path::{Path, PathBuf};

use git_quorum_core::id::EntryId;

use super::error::InstallError;
use super::forge::Forge;
use super::hook_file::HookFile;
use super::layout::InstallLayout;
use super::script::{self, Filling, variable};
use super::uninstall::remove_empty;

const PRE_RECEIVE: &str = include_str!("../../hooks/pre-receive-alone");
const TRANSACTION: &str = include_str!("../../hooks/forge-transaction");
const TRANSACTION_HOOK: &str = "hooks/reference-transaction";

/// A gate in `pre-receive` alone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SingleHook {
    /// The pinned ledger.
    pub ledger: EntryId,
    /// The forge that runs the hook. `None` if Git runs it.
    pub forge: Option<Forge>,
    /// Whether the gate only records what it would refuse.
    pub shadow: bool,
}

impl SingleHook {
    /// Returns the gate of this kind that is installed in a git directory.
    pub(crate) fn find(git_dir: &Path) -> Option<Self> {
        let of_forges = Forge::ALL.iter().map(|forge| forge.hook());
        let mut places = of_forges.chain(["hooks/pre-receive"]);
        places.find_map(|place| Self::read(&git_dir.join(place)))
    }

    fn read(path: &Path) -> Option<Self> {
        Some(Self {
            ledger: variable(path, "ledger=")?.parse().ok()?,
            forge: Forge::named(&variable(path, "forge=")?),
            shadow: variable(path, "shadow=")? == "true",
        })
    }

    /// Returns the path of the script.
    pub(crate) fn path(&self, git_dir: &Path) -> PathBuf {
        git_dir.join(self.forge.map_or("hooks/pre-receive", Forge::hook))
    }

    /// Writes the scripts below `root`: the git directory, or a directory that stands for it.
    pub(super) fn write(
        &self,
        layout: &InstallLayout,
        root: &Path,
        program: &Path,
        changes: &mut Vec<String>,
    ) -> Result<(), InstallError> {
        let sharing = layout.sharing;
        let pre_receive = self.with_settings(PRE_RECEIVE);
        let Some(forge) = self.forge else {
            return HookFile::new(layout, "pre-receive").put(&pre_receive, program, changes);
        };
        let hook = self.path(root);
        if is_foreign(&hook) {
            return Err(InstallError::PlaceTaken(hook));
        }
        let filling = Filling::new(program, sharing);
        let text = script::filled(&pre_receive, filling)?;
        script::write(&hook, &text, sharing, changes)?;
        let second = root.join(TRANSACTION_HOOK);
        // GitLab runs no such hook of a repository. `doctor` reports a place that is taken.
        if self.shadow || forge == Forge::GitLab || is_foreign(&second) {
            return Ok(());
        }
        let text = script::filled(&self.with_settings(TRANSACTION), filling)?;
        script::write(&second, &text, sharing, changes)
    }

    fn with_settings(&self, template: &str) -> String {
        template
            .replace("@LEDGER@", &self.ledger.to_string())
            .replace("@FORGE@", self.forge.map_or("", Forge::name))
            .replace("@SHADOW@", &self.shadow.to_string())
    }
}

/// Removes our scripts from the places of all forges.
pub(super) fn remove_from_forge(
    git_dir: &Path,
    changes: &mut Vec<String>,
) -> Result<(), InstallError> {
    let of_forges = Forge::ALL.iter().map(|forge| forge.hook());
    for place in of_forges.chain([TRANSACTION_HOOK]) {
        let path = git_dir.join(place);
        // The hooks of a clone name no ledger, and stay.
        if variable(&path, "ledger=").is_none() {
            continue;
        }
        script::remove(&path)?;
        changes.push(format!("removed {}", path.display()));
        for directory in path
            .ancestors()
            .skip(1)
            .take_while(|directory| *directory != git_dir)
        {
            remove_empty(directory);
        }
    }
    Ok(())
}

fn is_foreign(path: &Path) -> bool {
    script::exists(path) && variable(path, "ledger=").is_none()
}
