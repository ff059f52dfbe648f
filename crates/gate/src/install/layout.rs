//! The paths of our files in a git directory. Reads no file, except to compare two directories.

use std::path::{Path, PathBuf};

use git_quorum_repository::repo::{
    OUR_HOOKS, QUORUM_DIR, Repo, RepoError, Sharing, is_same_directory,
};

/// The paths of a repository that an installation is concerned with.
#[derive(Debug, Clone)]
pub(super) struct InstallLayout {
    git_dir: PathBuf,
    /// Who may use the files that we write.
    pub sharing: Sharing,
}

impl InstallLayout {
    pub(crate) fn of(repo: &Repo) -> Result<Self, RepoError> {
        Ok(Self {
            git_dir: repo.git_dir().to_owned(),
            sharing: repo.sharing()?,
        })
    }

    /// The repository's own hooks directory.
    pub(crate) fn own_hooks(&self) -> PathBuf {
        self.git_dir.join("hooks")
    }

    /// Whether that directory is a link. Then a file there would appear in a working tree, or in
    /// other repositories.
    pub(crate) fn own_hooks_are_elsewhere(&self) -> bool {
        self.own_hooks().is_symlink()
    }

    /// Our own directory. Caches and timers are in it too.
    pub(crate) fn directory(&self) -> PathBuf {
        self.git_dir.join(QUORUM_DIR)
    }

    /// Our own hooks directory, for hooks that are not in the repository's hooks directory.
    pub(crate) fn hooks(&self) -> PathBuf {
        self.git_dir.join(OUR_HOOKS)
    }

    /// The directory of scripts that run the hook that was there before ours.
    pub(crate) fn chained(&self) -> PathBuf {
        self.directory().join("chained")
    }

    pub(crate) fn chained_hook(&self, event: &str) -> PathBuf {
        self.chained().join(event)
    }

    /// The settings that lead Git to our hooks; the repository's own settings include the file.
    pub(crate) fn settings(&self) -> PathBuf {
        self.directory().join("hooks.config")
    }

    /// A file whose age says when the scripts last read other settings.
    pub(crate) fn stamp(&self) -> PathBuf {
        self.directory().join("hooks.stamp")
    }

    /// The list of protected patterns.
    pub(crate) fn protected(&self) -> PathBuf {
        self.directory().join("protected")
    }

    /// The repository's own settings.
    pub(crate) fn config(&self) -> PathBuf {
        self.git_dir.join("config")
    }

    /// The list of settings that an installation made on a server.
    pub(crate) fn made_settings(&self) -> PathBuf {
        self.directory().join("server-settings")
    }

    /// Whether a path leads to the repository's own hooks directory.
    pub(crate) fn is_own_hooks(&self, path: &Path) -> bool {
        path.is_absolute() && is_same_directory(path, &self.own_hooks())
    }
}
