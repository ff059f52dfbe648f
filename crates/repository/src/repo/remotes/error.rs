//! Errors of fetches and pushes. Each error says what happened and why, and what to do next.

use git_quorum_core::id::ObjectFormat;

use crate::hint::Hint;
use crate::repo::process::cause::{RemoteFeature, reports_failed_write};
use crate::repo::{GitError, RefError, RepoError};

/// The reason why a fetch or a push failed, or failed in part.
///
/// `Display` says what happened and why. [`TransportError::hint`] says what to do next.
#[derive(Debug, thiserror::Error)]
pub enum TransportError {
    /// The remote cannot be reached, or the connection broke. What the remote did is unknown.
    #[error("could not reach {remote}: {message}")]
    Unreachable {
        /// The remote.
        remote: String,
        /// Git's message.
        message: String,
    },
    /// The remote gets too many requests from this user or this machine (HTTP 429).
    #[error("{remote} limits the rate of requests, and refuses more for now: {message}")]
    RateLimited {
        /// The remote.
        remote: String,
        /// Git's message.
        message: String,
    },
    /// The remote's address leads to no repository, or to none that this user may see.
    #[error("there is no repository at the address of {remote}: {message}")]
    NoRepository {
        /// The remote.
        remote: String,
        /// Git's message.
        message: String,
    },
    /// No remote of this name is configured, and the name is no address either.
    #[error("there is no remote {remote:?}, and no repository at this address")]
    NoRemote {
        /// The name.
        remote: String,
    },
    /// The remote refuses this user, or wants a user name or a password.
    #[error("{remote} denies access: {message}")]
    Denied {
        /// The remote.
        remote: String,
        /// Git's message.
        message: String,
    },
    /// The remote responds to a push with HTTP 403.
    #[error("{remote} forbids this user to push: {message}")]
    PushForbidden {
        /// The remote.
        remote: String,
        /// Git's message.
        message: String,
    },
    /// This machine does not know the host key of the remote, or does not accept its certificate.
    #[error("this machine does not trust {remote}: {message}")]
    NotTrusted {
        /// The remote.
        remote: String,
        /// Git's message.
        message: String,
    },
    /// The remote does not support what a setting here, or this program, asks for.
    #[error("{remote} does not support {feature}")]
    Lacks {
        /// The remote.
        remote: String,
        /// What it lacks.
        feature: RemoteFeature,
    },
    /// Git on the remote's side stopped, and said why.
    #[error("git failed on the side of {remote}: {message}")]
    RemoteFailed {
        /// The remote.
        remote: String,
        /// Git's message.
        message: String,
    },
    /// The remote names its objects by another hash function, so nothing can be synced.
    #[error(
        "{remote} names its objects by {theirs}, and this repository names them by {ours}",
        theirs = ours.other()
    )]
    OtherFormat {
        /// The remote.
        remote: String,
        /// The format of this repository.
        ours: ObjectFormat,
    },
    /// The fetch succeeded for some refs only.
    #[error("some refs could not be fetched from {remote}: {message}")]
    Rejected {
        /// The remote.
        remote: String,
        /// Git's message.
        message: String,
    },
    /// A hook of this repository or git itself stopped a push before anything was sent.
    #[error("the push to {remote} was stopped in this repository: {message}")]
    Stopped {
        /// The remote.
        remote: String,
        /// The message of git or the hook.
        message: String,
    },
    /// The remote has a ref that git takes for the pushed one, so that one cannot be pushed.
    #[error("{wanted} could not be pushed: {remote} has {found}, which git takes for it")]
    Misled {
        /// The remote.
        remote: String,
        /// The ref that was pushed.
        wanted: String,
        /// The ref that git found.
        found: String,
    },
    /// A ref of this repository could not be moved.
    #[error(transparent)]
    Ref(#[from] RefError),
    /// Any other error.
    #[error(transparent)]
    Other(#[from] RepoError),
}

impl TransportError {
    pub fn hint(&self) -> Option<Hint> {
        match self {
            Self::Unreachable { .. } => {
                Some(Hint::words("check the address and the network, then retry"))
            }
            Self::RateLimited { .. } => Some(Hint::words("wait some minutes, then retry")),
            Self::PushForbidden { .. } => Some(Hint::after(
                "a cloud agent may push only its own branch: let a member propose that branch\n\
                 otherwise give this account or token write access, also to refs/quorum/; what was \
                 signed is kept, and this pushes it",
                "git quorum sync",
            )),
            Self::Misled { found, .. } => {
                Some(Hint::words(format!("delete {found} on the remote")))
            }
            Self::Ref(error) => error.hint(),
            Self::Lacks { feature, .. } => Some(feature.hint()),
            Self::RemoteFailed { remote, .. } => Some(Hint::words(format!(
                "try again later; if it stays so, whoever runs {remote} must correct that"
            ))),
            Self::NoRepository { .. }
            | Self::NoRemote { .. }
            | Self::Denied { .. }
            | Self::NotTrusted { .. }
            | Self::OtherFormat { .. }
            | Self::Rejected { .. }
            | Self::Stopped { .. } => None,
            Self::Other(error) => error.hint(),
        }
    }

    /// Returns whether the remote is unavailable for now, so that no smaller request should follow.
    pub(crate) fn needs_backoff(&self) -> bool {
        matches!(
            self,
            Self::RateLimited { .. } | Self::Other(RepoError::Git(GitError::TimedOut { .. }))
        )
    }

    /// Returns whether the system refused to write here: the disk is full, or permissions forbid
    /// it.
    pub(crate) fn cannot_write(&self) -> bool {
        match self {
            Self::Unreachable { message, .. } | Self::Rejected { message, .. } => {
                reports_failed_write(message)
            }
            Self::Other(error) => error.cannot_write(),
            // A ref is also refused for other reasons, which its error names.
            Self::Ref(_) => false,
            // These are obstacles at the remote, or on the way there.
            Self::RateLimited { .. }
            | Self::NoRepository { .. }
            | Self::NoRemote { .. }
            | Self::Denied { .. }
            | Self::PushForbidden { .. }
            | Self::NotTrusted { .. }
            | Self::Lacks { .. }
            | Self::RemoteFailed { .. }
            | Self::Misled { .. }
            | Self::OtherFormat { .. }
            | Self::Stopped { .. } => false,
        }
    }

    /// Returns the message of git or of a hook. Returns `None` if git gave none, or if the error is
    /// not about the remote.
    pub(crate) fn git_message(&self) -> Option<&str> {
        match self {
            Self::Unreachable { message, .. }
            | Self::RateLimited { message, .. }
            | Self::NoRepository { message, .. }
            | Self::Denied { message, .. }
            | Self::PushForbidden { message, .. }
            | Self::NotTrusted { message, .. }
            | Self::RemoteFailed { message, .. }
            | Self::Rejected { message, .. }
            | Self::Stopped { message, .. } => Some(message),
            Self::NoRemote { .. }
            | Self::Lacks { .. }
            | Self::OtherFormat { .. }
            | Self::Misled { .. }
            | Self::Ref(_)
            | Self::Other(_) => None,
        }
    }
}

impl RemoteFeature {
    /// Returns what the user can do if a remote lacks the feature.
    fn hint(self) -> Hint {
        match self {
            // An empty value also overrides the options of the user's own settings.
            Self::PushOptions => Hint::after(
                "send none from this clone",
                "git config --replace-all push.pushOption ''",
            ),
            Self::SignedPush => Hint::after(
                "sign only where that is supported",
                "git config push.gpgSign if-asked",
            ),
            Self::AtomicPush => Hint::after(
                "the server's operator must allow them",
                "git config receive.advertiseAtomic true",
            ),
        }
    }
}

impl std::fmt::Display for RemoteFeature {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::PushOptions => "push options, and push.pushOption asks for them",
            Self::SignedPush => "signed pushes, and push.gpgSign asks for them",
            Self::AtomicPush => "atomic pushes, which git-quorum needs",
        })
    }
}

impl From<GitError> for TransportError {
    fn from(error: GitError) -> Self {
        TransportError::Other(error.into())
    }
}
