//! Where the dashboard reads a ledger.

use std::path::PathBuf;

use git_quorum_core::id::Digest;
use git_quorum_panel::service::dashboard::Reader;
use git_quorum_repository::repo::{Environment, Repo};
use git_quorum_repository::store::lazily_despite_damage;
use git_quorum_team::{Context, Result};

use crate::cli::shell;

/// A ledger that the dashboard shows. Somebody else keeps its clone fresh.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Source {
    /// What people call the repository.
    pub name: String,
    pub clone: PathBuf,
    /// The directory of the panel that serves the ledger from this clone.
    pub panel_directory: Option<PathBuf>,
}

impl Source {
    /// Returns the ledger of a clone, under the name of its directory.
    pub(crate) fn of(repo: &Repo, panel_directory: Option<PathBuf>) -> Self {
        let name = repo.work_dir().file_name().unwrap_or_default();
        Self {
            name: name.to_string_lossy().into_owned(),
            clone: repo.worktree_git_dir().to_owned(),
            panel_directory,
        }
    }

    /// Returns the part of an address that names the ledger. Names are neither unique nor harmless.
    pub(crate) fn key(&self) -> String {
        Digest::of(self.clone.as_os_str().as_encoded_bytes()).short()
    }

    /// Opens the ledger for `work`, and reads only those parts of it that `work` needs.
    pub(super) fn read<T>(&self, work: impl Fn(Reader) -> Result<T>) -> Result<T> {
        let context = Context {
            progress: Default::default(),
            ..shell::context()
        };
        let repo = Repo::at(&self.clone, Environment::of_process())?;
        let panel = self.panel_directory.as_deref();
        lazily_despite_damage(|| work(Reader::open(repo.clone(), panel, &context)?))
    }
}
