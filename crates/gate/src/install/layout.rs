//! The paths of our files in a git directory. Reads no file, except to compare two directories.

use std::path::{Path, PathBuf};

use git_quorum_repository::repo::{QUORUM_DIR, Repo, RepoError, Sharing, is_same_directory};

/// Where our scripts lie, and the settings that lead Git to them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Home {
    /// Below `hooks/`. The sandboxes of agents let them write the git directory, except for that
    /// directory and the file `config`.
    Hooks,
    /// Beside our caches. This is for a server, and for a clone whose `hooks/` is a link. Releases up to
    /// 0.11.0 used it for every clone.
    Caches,
}

impl Home {
    pub(super) const ALL: [Self; 2] = [Self::Hooks, Self::Caches];

    /// Returns the file that the repository's settings include, relative to the git directory.
    pub(super) fn included(self) -> &'static str {
        match self {
            Self::Hooks => "hooks/quorum/hooks.config",
            Self::Caches => "quorum/hooks.config",
        }
    }

    /// Returns the home of a clone's present installation. `None` if it has no hooks of ours.
    pub(super) fn installed_in(repo: &Repo) -> Result<Option<Self>, RepoError> {
        let included = repo.config_all("include.path")?;
        let mut homes = Self::ALL.into_iter();
        Ok(homes.find(|home| included.iter().any(|path| path == home.included())))
    }
}

/// The paths of a repository that an installation is concerned with.
#[derive(Debug, Clone)]
pub(super) struct InstallLayout {
    git_dir: PathBuf,
    pub home: Home,
    /// Who may use the files that we write.
    pub sharing: Sharing,
}

impl InstallLayout {
    /// Returns the layout of a new installation.
    pub(crate) fn of(repo: &Repo) -> Result<Self, RepoError> {
        let mut layout = Self {
            git_dir: repo.git_dir().to_owned(),
            home: Home::Hooks,
            sharing: repo.sharing()?,
        };
        if repo.is_bare() || layout.own_hooks_are_elsewhere() {
            layout.home = Home::Caches;
        }
        Ok(layout)
    }

    /// Returns the layout of a clone's present installation. `None` if it has no hooks of ours.
    pub(crate) fn installed_in(repo: &Repo) -> Result<Option<Self>, RepoError> {
        match Home::installed_in(repo)? {
            Some(home) => Ok(Some(Self::of(repo)?.with_home(home))),
            None => Ok(None),
        }
    }

    pub(super) fn with_home(&self, home: Home) -> Self {
        Self {
            home,
            ..self.clone()
        }
    }

    /// The directory of all that Git or our hooks run or include.
    pub(crate) fn home_directory(&self) -> PathBuf {
        match self.home {
            Home::Hooks => self.own_hooks().join(QUORUM_DIR),
            Home::Caches => self.directory(),
        }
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

    /// Our directory for caches, timers, and the data that the hooks write.
    pub(crate) fn directory(&self) -> PathBuf {
        self.git_dir.join(QUORUM_DIR)
    }

    /// Our own hooks directory, for hooks that are not in the repository's hooks directory.
    pub(crate) fn hooks(&self) -> PathBuf {
        self.home_directory().join("hooks")
    }

    /// The directory of scripts that run the hook that was there before ours.
    pub(crate) fn chained(&self) -> PathBuf {
        self.home_directory().join("chained")
    }

    pub(crate) fn chained_hook(&self, event: &str) -> PathBuf {
        self.chained().join(event)
    }

    /// The settings that lead Git to our hooks; the repository's own settings include the file.
    pub(crate) fn settings(&self) -> PathBuf {
        self.git_dir.join(self.home.included())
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
