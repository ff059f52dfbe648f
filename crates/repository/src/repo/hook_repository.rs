//! Opens the repository of a server hook with few git processes.
//!
//! Git has found and checked the repository before it starts a hook. So its settings say all that
//! this program needs to know. The second hook of a push gets them from the first one.
//!
//! Knows nothing of what the hooks do.

use std::path::{Path, PathBuf};

use git_quorum_core::id::ObjectFormat;
use serde::{Deserialize, Serialize};

use super::discover::Found;
use super::process::environment::Environment;
use super::settings::cache::{Listing, SettingsCache};
use super::{Repo, RepoError};

/// The place and the settings of a repository, as one hook of a push found them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenedRepo {
    git_dir: PathBuf,
    settings: Listing,
}

impl Repo {
    /// Opens the repository that git runs a server hook in. Starts one git process.
    ///
    /// Linked worktrees and repositories with unusual settings cost one more.
    pub fn open_in_hook(git_dir: &Path) -> Result<Repo, RepoError> {
        let env = Environment::of_process();
        let Some(place) = ordinary_git_dir(git_dir) else {
            return Self::open_with(git_dir, env);
        };
        // The format and `bare` are guesses. They do not matter for reading the settings.
        let guessed = Self::of(found(place, ObjectFormat::Sha1, true), env);
        let settings = guessed.settings()?;
        let opened = OpenedRepo {
            git_dir: guessed.common_dir,
            settings: settings.to_vec(),
        };
        match Self::reopen_with(opened, guessed.env.clone()) {
            Some(repo) => Ok(repo),
            None => Self::open_with(git_dir, guessed.env),
        }
    }

    /// Returns what [`Repo::reopen`] needs to open this repository.
    pub fn opened(&self) -> Result<OpenedRepo, RepoError> {
        Ok(OpenedRepo {
            git_dir: self.common_dir.clone(),
            settings: self.settings()?.to_vec(),
        })
    }

    /// Opens the repository of a later hook of the same push. Starts no git process.
    ///
    /// The settings are those that the earlier hook read. Returns `None` if `git_dir` is another
    /// repository, or if git must be asked about it.
    pub fn reopen(opened: OpenedRepo, git_dir: &Path) -> Option<Repo> {
        if ordinary_git_dir(git_dir)? != opened.git_dir {
            return None;
        }
        Self::reopen_with(opened, Environment::of_process())
    }

    /// Returns `None` if the settings say something that only git can interpret.
    fn reopen_with(opened: OpenedRepo, env: Environment) -> Option<Repo> {
        if last_value(&opened.settings, "core.worktree").is_some() {
            return None;
        }
        let format = match last_value(&opened.settings, "extensions.objectformat") {
            Some(name) => ObjectFormat::named(&name)?,
            None => ObjectFormat::Sha1,
        };
        let bare = match last_value(&opened.settings, "core.bare").as_deref() {
            // Without the setting, receive-pack takes the repository for bare. `git rev-parse` would
            // not: in a hook, `GIT_DIR` is set, and the current directory counts as a working tree.
            None | Some("true") => true,
            Some("false") => false,
            _ => return None,
        };
        Some(Repo {
            settings: SettingsCache::of(opened.settings),
            ..Self::of(found(opened.git_dir, format, bare), env)
        })
    }
}

/// Returns the last value of a setting, in lower case.
fn last_value(settings: &Listing, key: &str) -> Option<String> {
    let (_, value) = settings.iter().rfind(|(name, _)| name == key)?;
    Some(String::from_utf8_lossy(value).to_lowercase())
}

/// Returns the absolute path of a git directory. Returns `None` if the path is not a git directory,
/// or is that of a linked worktree.
fn ordinary_git_dir(git_dir: &Path) -> Option<PathBuf> {
    let place = git_dir.canonicalize().ok()?;
    let is_ordinary = place.join("HEAD").exists()
        && place.join("objects").is_dir()
        && !place.join("commondir").exists();
    if is_ordinary { Some(place) } else { None }
}

fn found(git_dir: PathBuf, format: ObjectFormat, bare: bool) -> Found {
    Found {
        common_dir: git_dir.clone(),
        own_dir: git_dir.clone(),
        work_dir: git_dir,
        top: None,
        bare,
        format,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn a_hook_sees_the_repository_that_git_sees() {
        let sandbox = Sandbox::new();
        let bare = sandbox.bare("bare");
        let with_tree = sandbox.with_worktree("tree");
        with_tree.set_config("quorum.x", "1").unwrap();
        for repo in [&bare, &with_tree] {
            let first = Repo::open_in_hook(repo.git_dir()).unwrap();
            let second = Repo::reopen(first.opened().unwrap(), repo.git_dir()).unwrap();
            for opened in [&first, &second] {
                assert_eq!(opened.git_dir(), repo.git_dir().canonicalize().unwrap());
                assert_eq!(opened.is_bare(), repo.is_bare());
                assert_eq!(opened.object_format(), repo.object_format());
                assert_eq!(
                    opened.config("quorum.x").unwrap(),
                    repo.config("quorum.x").unwrap()
                );
            }
        }
        bare.unset_config("core.bare").unwrap();
        assert!(Repo::open_in_hook(bare.git_dir()).unwrap().is_bare());
        let of_bare = Repo::open_in_hook(bare.git_dir()).unwrap().opened();
        assert!(Repo::reopen(of_bare.unwrap(), with_tree.git_dir()).is_none());
        assert!(Repo::open_in_hook(&sandbox.path().join("nowhere")).is_err());
    }
}
