//! Whether Git still runs the hooks that were installed in a clone.
//!
//! For this working tree, that takes no process beyond the one that reads settings, which every
//! command starts anyway.

use std::path::{Path, PathBuf};

use git_quorum_repository::repo::{
    CLONE_HOOKS, HOOKS_PATH, OUR_HOOKS, Repo, hook_name, is_executable,
};

use super::error::InstallError;
use super::hook_file::HookFile;
use super::layout::{Home, InstallLayout};
use super::manner::{MANNER_KEY, Manner, command};
use super::script;

const MOVED: &str = "the clone has moved, and your own hooks do not run either";

/// What a user of Jujutsu must know.
pub const JJ_RUNS_NO_HOOKS: &str = "jj runs no hooks, so nothing in this clone stops \
    `jj bookmark set` or `jj git push`. Only a gate or the forge's branch protection does.";

/// Whether Jujutsu works in this clone too.
pub fn is_used_by_jj(repo: &Repo) -> bool {
    repo.work_dir().join(".jj").is_dir() || repo.git_dir().with_file_name(".jj").is_dir()
}

/// Whether hooks were installed in this clone: whether its settings include ours.
pub fn is_installed(repo: &Repo) -> Result<bool, InstallError> {
    Ok(Home::installed_in(repo)?.is_some())
}

/// Returns whether the hooks that were installed here lie where a new installation would not put them.
pub fn is_misplaced(repo: &Repo) -> Result<bool, InstallError> {
    Ok(match Home::installed_in(repo)? {
        Some(home) => home != InstallLayout::of(repo)?.home,
        None => false,
    })
}

/// Returns why Git does not run the hooks that were installed here.
///
/// `None` if Git runs them, and also if none were installed.
pub fn why_not_run(repo: &Repo) -> Result<Option<String>, InstallError> {
    let Some(layout) = InstallLayout::installed_in(repo)? else {
        return Ok(None);
    };
    let manner = repo.config(MANNER_KEY)?;
    let Some(manner) = manner.as_deref().and_then(Manner::named) else {
        return Ok(Some(format!("{} is gone", layout.settings().display())));
    };
    let fault = match manner {
        Manner::Config => config_fault(repo, &layout),
        Manner::Files => files_fault(repo, &layout),
        Manner::Folder => directory_fault(repo, &layout),
    }?;
    Ok(fault.or_else(|| program_fault(manner, &layout)))
}

/// A working tree whose `core.hooksPath` leads away from our hooks.
#[derive(Debug, thiserror::Error)]
#[error("core.hooksPath is {} for {}", .hooks.display(), .git_dir.display())]
pub(crate) struct UnhookedWorktree {
    pub git_dir: PathBuf,
    hooks: PathBuf,
}

/// Returns the first working tree in which Git does not find the installed hooks. Starts a process
/// for each working tree.
pub(crate) fn unhooked_worktree(repo: &Repo) -> Result<Option<UnhookedWorktree>, InstallError> {
    let manner = match repo.config(MANNER_KEY)?.as_deref().and_then(Manner::named) {
        None | Some(Manner::Config) => return Ok(None),
        Some(manner) => manner,
    };
    let Some(layout) = InstallLayout::installed_in(repo)? else {
        return Ok(None);
    };
    let mut worktrees = repo.hooks_path_in_worktrees()?.into_iter();
    Ok(worktrees.find_map(|(git_dir, path)| UnhookedWorktree::of(&layout, manner, git_dir, path)))
}

impl UnhookedWorktree {
    /// Returns `None` if Git finds hooks of this manner with this value of `core.hooksPath`.
    pub(super) fn of(
        layout: &InstallLayout,
        manner: Manner,
        git_dir: PathBuf,
        configured: Option<PathBuf>,
    ) -> Option<Self> {
        let is_hooked = match (manner, &configured) {
            (Manner::Folder, path) => *path == Some(layout.hooks()),
            (Manner::Config, _) | (Manner::Files, None) => true,
            (Manner::Files, Some(path)) => layout.is_own_hooks(path),
        };
        if is_hooked {
            return None;
        }
        let hooks = configured.unwrap_or_else(|| layout.own_hooks());
        Some(Self { git_dir, hooks })
    }
}

/// Reports a missing program. Without it, the hooks refuse to move protected refs at all.
fn program_fault(manner: Manner, layout: &InstallLayout) -> Option<String> {
    let scripts = CLONE_HOOKS.iter().filter_map(|(event, _)| match manner {
        Manner::Files => HookFile::new(layout, event).active_script(),
        Manner::Config | Manner::Folder => Some(layout.hooks().join(event)),
    });
    let mut lost = scripts.filter_map(|path| script::lost_program(&path));
    let program = lost.next()?;
    Some(format!("{} is gone, which they call", program.display()))
}

fn config_fault(repo: &Repo, layout: &InstallLayout) -> Result<Option<String>, InstallError> {
    if let Some(fault) = disabled_hook(repo)? {
        return Ok(Some(fault));
    }
    for (event, _) in CLONE_HOOKS {
        let script = layout.hooks().join(event);
        let name = hook_name(event);
        if repo.config(&format!("hook.{name}.command"))? != Some(command(&script)?) {
            return Ok(Some(format!(
                "hook.{name}.command has changed, or the repository has moved"
            )));
        }
        if !script::is_ours(&script) || !is_executable(&script) {
            return Ok(Some(replaced_or_removed(&script)));
        }
    }
    Ok(None)
}

/// Names the first of our hooks that a setting turns off.
pub(super) fn disabled_hook(repo: &Repo) -> Result<Option<String>, InstallError> {
    for (event, _) in CLONE_HOOKS {
        let name = hook_name(event);
        if is_disabled(repo, &name)? || is_disabled(repo, event)? {
            return Ok(Some(format!("hook.{name} is disabled")));
        }
    }
    Ok(None)
}

/// Whether a setting turns off the hook or the event of this name.
fn is_disabled(repo: &Repo, name: &str) -> Result<bool, InstallError> {
    let value = repo.config(&format!("hook.{name}.enabled"))?;
    let off = ["false", "no", "off", "0", ""];
    Ok(value.is_some_and(|value| off.contains(&value.to_ascii_lowercase().as_str())))
}

fn files_fault(repo: &Repo, layout: &InstallLayout) -> Result<Option<String>, InstallError> {
    if let Some(path) = repo.config(HOOKS_PATH)?
        && !layout.is_own_hooks(Path::new(&path))
    {
        return Ok(Some(format!("core.hooksPath leads to {path}")));
    }
    for (event, _) in CLONE_HOOKS {
        if let Some(path) = HookFile::new(layout, event).active_script()
            && script::has_lost_chained(&path)
        {
            return Ok(Some(MOVED.to_owned()));
        }
    }
    Ok(first_inactive(|event| HookFile::new(layout, event)))
}

fn first_inactive(file_of: impl Fn(&'static str) -> HookFile) -> Option<String> {
    let mut files = CLONE_HOOKS.iter().map(|(event, _)| file_of(event));
    let inactive = files.find(|file| file.active_script().is_none())?;
    Some(replaced_or_removed(&inactive.hook()))
}

fn replaced_or_removed(path: &Path) -> String {
    format!("{} was replaced or removed", path.display())
}

fn directory_fault(repo: &Repo, layout: &InstallLayout) -> Result<Option<String>, InstallError> {
    let hooks = layout.hooks();
    match repo.config(HOOKS_PATH)? {
        Some(path) if Path::new(&path) == hooks => {
            Ok(first_inactive(|event| HookFile::in_ours(layout, event)))
        }
        Some(path) if path.ends_with(OUR_HOOKS) && !Path::new(&path).exists() => {
            Ok(Some(format!("core.hooksPath leads to {path}: {MOVED}")))
        }
        Some(path) => Ok(Some(format!("core.hooksPath leads to {path}"))),
        None => Ok(Some("core.hooksPath is no longer set".to_owned())),
    }
}
