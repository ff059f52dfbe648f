//! Why an installation or a removal failed. Knows nothing of how it is printed.

use std::path::{Path, PathBuf};

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::RepoError;

/// Why an installation or a removal failed.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages say it")]
pub enum InstallError {
    #[error("{} has a working tree, and the server gate needs a bare repository", .0.display())]
    NotBare(PathBuf),
    #[error("{} has no working tree, so it is a server or a mirror", .0.display())]
    Bare(PathBuf),
    #[error("the repository is shallow, so what it lacks cannot be checked")]
    Shallow,
    #[error("the repository is a partial clone, so what it lacks cannot be checked")]
    Partial,
    #[error("core.hooksPath is {0}, so Git would not run the hook in {hooks}", hooks = .1.display())]
    HooksPath(String, PathBuf),
    #[error("{} is a link, so a hook there would be in other repositories too", .0.display())]
    LinkedHooks(PathBuf),
    #[error("{} exists and does not belong to git-quorum", .0.display())]
    ForeignHook(PathBuf),
    #[error("{original} was here before git-quorum, and {hook} has taken its place, but only one of the two can run", hook = .hook.display(), original = .original.display())]
    TwoHooks { hook: PathBuf, original: PathBuf },
    #[error("{from} is in the directory of git-quorum's own hooks and does not belong to git-quorum", from = .from.display())]
    InOurFolder { from: PathBuf, to: PathBuf },
    #[error("Git would not run the hooks of git-quorum: {0}")]
    NotRun(String),
    #[error("this repository holds no ledger, and none was named")]
    NoLedger,
    #[error("this repository holds several ledgers: {}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "))]
    Several(Vec<EntryId>),
    #[error("ledger {pinned} is already pinned in this repository")]
    OtherLedger { pinned: String },
    #[error("the ledger in this repository cannot be used: {0}")]
    Ledger(String),
    #[error("the path {} cannot be written into a script", .0.display())]
    Path(PathBuf),
    #[error("{} could not be written: {source}", .path.display())]
    Write {
        path: PathBuf,
        source: std::io::Error,
    },
    #[error("{} cannot be made executable, so Git would ignore it", .0.display())]
    NotExecutable(PathBuf),
    #[error(
        "--auto-land needs a gate that moves refs itself, and on a forge or in shadow mode Git moves them"
    )]
    CannotAutoLand,
    #[error(
        "the repository is a pull mirror: its refs move by fetches, which the gate does not judge"
    )]
    PullMirror,
    #[error("a gate is in place, and this installation would switch it off")]
    OtherGate,
    #[error("the forge runs one hook at {}, and that file does not belong to git-quorum", .0.display())]
    PlaceTaken(PathBuf),
    #[error(
        "on a forge or in shadow mode, the repository must hold the ledger before the gate is installed"
    )]
    Unfounded,
    #[error(transparent)]
    Repo(#[from] RepoError),
}

impl InstallError {
    /// Returns a function that turns the cause of a failed write to `path` into an error.
    pub(super) fn write(path: &Path) -> impl FnOnce(std::io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::Write { path, source }
    }
}
