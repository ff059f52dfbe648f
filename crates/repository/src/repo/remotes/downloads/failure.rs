//! The limits of downloads, and why one has failed, in words for the author and in Git's words for the tester.

use std::time::Duration;

use crate::repo::process::cause::{RemoteCause, contains_any};
use crate::repo::process::git::Output;
use crate::repo::text::quoted_lines;
use crate::repo::{GitError, RepoError, Timeout};

/// How long all downloads for one commit may take.
pub(super) const MAX_TIME: Duration = Duration::from_secs(30 * 60);

/// The most bytes of Git LFS that are fetched for one commit.
pub(super) const MAX_BYTES: u64 = 8 << 30;

/// The most submodules of one commit, with those inside of others.
pub(super) const MAX_SUBMODULES: usize = 256;

/// Why files could not be fetched.
#[derive(Debug)]
pub struct NotFetched {
    pub obstacle: Obstacle,
    /// What Git has said. It may name addresses and paths, so it belongs in no ledger.
    pub words: String,
}

/// The kind of failure. Its text names no address, and is the same for each attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Obstacle {
    #[error("The address is new, so a tester contacts it only once the change has its approvals.")]
    NewAddress,
    #[error(".gitmodules has no address for a submodule. Add it with `git submodule add`.")]
    NoAddress,
    #[error("The server lacks the submodule's commit. Run `git push` in the submodule.")]
    UnpushedCommit,
    #[error("The server lacks a large file. Upload it with `git lfs push --all REMOTE BRANCH`.")]
    UnpushedFile,
    #[error("The address is wrong, or the tester's account may not read that repository.")]
    Denied,
    #[error("The tester does not know the server's host key, or does not accept its certificate.")]
    NotTrusted,
    #[error("The server cannot be reached.")]
    Unreachable,
    #[error("Git's setting protocol.allow forbids that kind of address for a submodule.")]
    Protocol,
    #[error("git-lfs is not installed on the tester's machine.")]
    NoProgram,
    #[error("A tester fetches at most {} GiB of Git LFS for a check.", MAX_BYTES >> 30)]
    TooLarge,
    #[error("A tester fetches submodules only for a commit with at most {MAX_SUBMODULES}.")]
    TooManySubmodules,
    #[error("A tester fetches for at most {} minutes.", MAX_TIME.as_secs() / 60)]
    TooSlow,
    #[error("The tester's clone has a damaged or partial copy.")]
    Damaged,
    #[error("Git has failed, and the tester's log has its message.")]
    Other,
}

/// What Git and Git LFS say, where [`RemoteCause`] does not know it. The first match counts.
const PHRASES: &[(Obstacle, &[&str])] = &[
    (Obstacle::Protocol, &["' not allowed"]),
    (
        Obstacle::UnpushedCommit,
        &["not our ref", "unadvertised object"],
    ),
    (
        Obstacle::Denied,
        &[
            "Authentication required",
            "Authorization error",
            "Git credentials for",
            "Repository or object not found",
        ],
    ),
    (Obstacle::UnpushedFile, &["[404]", "remote missing object"]),
    (Obstacle::NotTrusted, &["x509: "]),
];

impl NotFetched {
    /// Explains a command that has failed.
    pub(super) fn of(output: &Output) -> Self {
        let message = output.message();
        let known = PHRASES.iter().find(|it| contains_any(&message, it.1));
        let obstacle = match (known, RemoteCause::of(&message)) {
            (Some((obstacle, _)), _) => *obstacle,
            (_, Some(RemoteCause::Denied | RemoteCause::NoRepository)) => Obstacle::Denied,
            (_, Some(RemoteCause::NotTrusted)) => Obstacle::NotTrusted,
            (_, Some(RemoteCause::Unreachable | RemoteCause::RateLimited)) => Obstacle::Unreachable,
            _ => Obstacle::Other,
        };
        let words = quoted_lines(&message);
        Self { obstacle, words }
    }
}

impl From<Obstacle> for NotFetched {
    fn from(obstacle: Obstacle) -> Self {
        let words = String::new();
        Self { obstacle, words }
    }
}

impl From<RepoError> for NotFetched {
    fn from(error: RepoError) -> Self {
        let obstacle = match &error {
            RepoError::Git(GitError::TimedOut { timeout, .. }) => match timeout {
                Timeout::Deadline => Obstacle::TooSlow,
                Timeout::Silence(_) => Obstacle::Unreachable,
            },
            _ => Obstacle::Other,
        };
        let words = error.to_string();
        Self { obstacle, words }
    }
}
