//! Why a repository could not be opened, read or written.

use std::io;
use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;

use super::damage::Damage;
use super::process::cause::reports_failed_write;
use super::process::git::{self, GitError};
use super::text::clean_text;
use crate::hint::Hint;
use crate::quote::shell_path;

/// Why a repository could not be opened, read or written.
///
/// `Display` says what happened and why. [`RepoError::remedy`] says what to do next.
#[derive(Debug, thiserror::Error)]
pub enum RepoError {
    /// There is no repository at the path.
    #[error("there is no Git repository at {}: {message}", .dir.display())]
    NotARepository {
        /// The path.
        dir: PathBuf,
        /// Git's message.
        message: String,
    },
    /// Git does not open the repository, because of `safe.directory` or `safe.bareRepository`.
    #[error("git does not open the repository at {}: {message}", .dir.display())]
    NotSafe {
        /// The path.
        dir: PathBuf,
        /// Git's message.
        message: String,
    },
    /// A variable leads to other objects or refs than those of the repository.
    #[error(
        "{name} is set to {value:?}, but git-quorum uses only what the repository itself holds"
    )]
    Variable {
        /// The variable.
        name: &'static str,
        /// Its value, without unprintable characters.
        value: String,
    },
    /// The directory belongs to a repository that is not where it was.
    #[error("{} belongs to the repository {}, which is not there", .dir.display(), .missing.display())]
    Moved {
        /// The directory.
        dir: PathBuf,
        /// Where the repository should be.
        missing: PathBuf,
    },
    /// The object format of the repository is neither SHA-1 nor SHA-256.
    #[error(
        "the repository {} uses the object format {format:?}, but this program knows only sha1 and \
         sha256",
        .dir.display()
    )]
    ObjectFormat {
        /// The repository.
        dir: PathBuf,
        /// Its object format.
        format: String,
    },
    /// The path of the repository is not UTF-8.
    #[error("the path {} is not UTF-8, but the object database needs UTF-8", .0.display())]
    Path(PathBuf),
    /// The path of the repository contains a line feed.
    #[error("the path of the repository at {} contains a line feed, which git-quorum cannot handle", .0.display())]
    LineFeed(PathBuf),
    /// A git command failed.
    #[error(transparent)]
    Git(#[from] GitError),
    /// The object database reported an error.
    #[error("the object database could not {action}: {message}")]
    Database {
        /// The operation, as in "read 1234...".
        action: String,
        /// The message of the object database.
        message: String,
    },
    /// A needed object is not in the repository.
    #[error("object {0} is missing in this repository")]
    Missing(Oid),
    /// A needed commit is beyond the boundary of a shallow clone.
    #[error("commit {0} is beyond the boundary of this shallow clone")]
    Shallow(Oid),
    /// An object is malformed or has the wrong kind.
    #[error("object {oid} cannot be used: {why}")]
    Malformed {
        /// The object.
        oid: Oid,
        /// What is wrong with it.
        why: &'static str,
    },
    /// An object or a change exceeds a limit.
    #[error("object {oid} exceeds a limit: {what}")]
    TooLarge {
        /// The object that exceeds the limit.
        oid: Oid,
        /// The limit, as in "at most 128 components in a path".
        what: String,
    },
    /// A name is invalid, or could be taken for an option.
    #[error("{what} {name:?} is not allowed")]
    Name {
        /// What the name is for, as in "the remote".
        what: &'static str,
        /// The name, without unprintable characters.
        name: String,
    },
    /// A name means several refs with different values, a ref and an object, or several commits.
    #[error("{name:?} means more than one thing: {}", .meanings.join(", "))]
    Ambiguous {
        /// The name.
        name: String,
        /// The refs or the ids that it can mean.
        meanings: Vec<String>,
    },
    /// A file of the repository could not be read.
    #[error("could not read {}: {source}", .path.display())]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// The configuration file of the repository could not be changed.
    #[error("could not change {}: {source}", .path.display())]
    Settings {
        /// The file.
        path: PathBuf,
        /// The system's error. `AlreadyExists` if another process kept the lock.
        source: io::Error,
    },
}

/// Returns `None` if this repository lacks an object that was read. Any other error stays one, so
/// that a failed read is never taken for an answer.
pub fn if_here<T>(read: Result<T, RepoError>) -> Result<Option<T>, RepoError> {
    match read {
        Ok(value) => Ok(Some(value)),
        Err(RepoError::Missing(_) | RepoError::Shallow(_)) => Ok(None),
        Err(error) => Err(error),
    }
}

/// The same as [`if_here`] for the objects of another member's proposal, who can also name some that
/// are malformed or too large. No tool approves such a proposal, so it counts as absent.
pub fn if_usable<T>(read: Result<T, RepoError>) -> Result<Option<T>, RepoError> {
    match read {
        Err(error) if error.is_about_content() => Ok(None),
        read => if_here(read),
    }
}

/// The source of a [`RepoError::Io`] about a damaged file.
#[derive(Debug, thiserror::Error)]
#[error("it is cut off or damaged")]
struct CutOff {
    cure: String,
}

impl From<Damage> for RepoError {
    fn from(Damage { file, cure }: Damage) -> Self {
        Self::Io {
            path: file,
            source: io::Error::new(io::ErrorKind::InvalidData, CutOff { cure }),
        }
    }
}

impl RepoError {
    /// Returns what the user can do next. Returns `None` if the error itself says all there is to
    /// say.
    pub fn remedy(&self) -> Option<String> {
        self.hint().map(|hint| hint.text)
    }

    pub fn hint(&self) -> Option<Hint> {
        let hint = match self {
            Self::NotARepository { .. } => Hint::words("run it inside a repository, or name one"),
            Self::NotSafe { dir, message } if message.contains("safe.bareRepository") => {
                let git = format!("git --git-dir={}", shell_path(dir));
                Hint::repeating(format!("name it: {git} quorum ..."), git)
            }
            Self::NotSafe { dir, .. } => Hint::after(
                "if you trust it",
                format!(
                    "git config --global --add safe.directory {}",
                    shell_path(dir)
                ),
            ),
            Self::Variable { name, .. } => {
                Hint::words(format!("run the command without it: unset {name}"))
            }
            Self::ObjectFormat { .. } => {
                Hint::words("use a repository with the object format sha1 or sha256")
            }
            Self::Moved { .. } => Hint::after(
                "run this in the repository, where it is now",
                "git worktree repair",
            ),
            Self::Path(_) => Hint::words("move the repository to a path in UTF-8"),
            Self::LineFeed(_) => {
                Hint::words("rename the directory that has the line feed in its name")
            }
            Self::Git(error) => return error.hint(),
            Self::Database { .. } | Self::Malformed { .. } => {
                Hint::after("check the repository", "git fsck")
            }
            Self::Missing(_) => Hint::words("fetch the object, or work in a complete clone"),
            Self::Shallow(_) => Hint::after("complete the clone", "git fetch --unshallow"),
            Self::TooLarge { .. } => Hint::words("split the change"),
            Self::Name { .. } => Hint::words("choose another name"),
            Self::Ambiguous { .. } => {
                Hint::words("write the full name of the ref, or the whole id")
            }
            Self::Io { source, .. } => {
                Hint::words(&source.get_ref()?.downcast_ref::<CutOff>()?.cure)
            }
            Self::Settings { path, .. } => Hint::words(format!(
                "if no other git command is running, remove {}.lock",
                path.display()
            )),
        };
        Some(hint)
    }

    /// Returns whether the system refused to write: the disk is full, or permissions forbid it.
    pub fn cannot_write(&self) -> bool {
        match self {
            Self::Git(error) => error.cannot_write(),
            Self::Database { message, .. } => reports_failed_write(message),
            Self::Io { source, .. } | Self::Settings { source, .. } => git::is_failed_write(source),
            _ => false,
        }
    }

    /// Returns whether an object is here and intact, but is malformed or exceeds a limit. Every
    /// clone gets this error for it.
    pub fn is_about_content(&self) -> bool {
        matches!(self, Self::Malformed { .. } | Self::TooLarge { .. })
    }

    /// Returns whether this repository's files have failed. That says nothing about the object or
    /// the proposal that was read.
    pub fn is_about_storage(&self) -> bool {
        matches!(self, Self::Database { .. } | Self::Io { .. })
    }

    /// Returns the object that is missing or damaged. Returns `None` for any other error.
    pub fn unreadable_object(&self) -> Option<Oid> {
        match self {
            Self::Missing(oid) | Self::Shallow(oid) => Some(*oid),
            // An action on one object ends with its id.
            Self::Database { action, .. } => action.rsplit(' ').next()?.parse().ok(),
            _ => None,
        }
    }

    /// Returns the error for a name that is not allowed. `what` says what the name is for.
    pub(super) fn bad_name(what: &'static str, name: &str) -> Self {
        let name = clean_text(name);
        Self::Name { what, name }
    }

    /// Returns a function for `map_err` that adds the path to an error of the system.
    pub(super) fn io(path: &Path) -> impl Fn(io::Error) -> Self + Copy {
        move |source| Self::Io {
            path: path.to_owned(),
            source,
        }
    }
}
