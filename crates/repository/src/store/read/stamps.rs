//! Notices without a request that a lane has moved on this machine: in this clone, or in a remote
//! that is a directory.
//!
//! Git moves a ref by renaming a file, which changes the time of its directory. A stamp only ends a
//! pause early. Polls go on, so a file system that keeps no such times costs no correctness.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use git_quorum_core::ledger::{LedgerRefs, remote_part};

use crate::repo::Repo;

/// The times of the files that change when a lane moves.
pub struct LedgerStamps(Vec<(PathBuf, Option<SystemTime>)>);

impl LedgerStamps {
    /// Reads the times of this clone, of the remote, and of more files.
    pub fn read(
        repo: &Repo,
        refs: &LedgerRefs,
        remote: Option<&str>,
        also: impl IntoIterator<Item = PathBuf>,
    ) -> Self {
        let mut paths = Vec::from_iter(also);
        let server = remote.and_then(|remote| repo.remote_directory(remote));
        for git_dir in server.iter().map(PathBuf::as_path).chain([repo.git_dir()]) {
            let ledger = git_dir.join(refs.prefix());
            paths.extend(LedgerRefs::lane_directories().map(|directory| ledger.join(directory)));
            paths.push(git_dir.join("reftable/tables.list"));
        }
        if let Some(remote) = remote {
            let ledger = repo.git_dir().join(refs.prefix());
            paths.extend(
                LedgerRefs::remote_directories()
                    .map(|it| ledger.join(it).join(remote_part(remote))),
            );
            paths.push(repo.git_dir().join(refs.incoming(remote, "refs/heads")));
        }
        Self(
            paths
                .into_iter()
                .map(|path| (path.clone(), modified(&path)))
                .collect(),
        )
    }

    /// Returns whether one of the times is another one now.
    pub fn have_changed(&self) -> bool {
        self.0.iter().any(|(path, time)| modified(path) != *time)
    }
}

fn modified(path: &Path) -> Option<SystemTime> {
    std::fs::metadata(path).ok()?.modified().ok()
}
