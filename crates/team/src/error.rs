//! Why an action failed: a stable code, a message, and a hint.

use git_quorum_repository::hint::{Hint, Rank};
use git_quorum_repository::quote;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::reader::ReadError;
use git_quorum_repository::repo::{
    FileObstacle, GitError, RefError, RepoError, TransportError, obstacle_behind,
};
use git_quorum_repository::signer::SignerError;
use git_quorum_repository::signer::state::StateError;
use git_quorum_repository::store::{AppendError, ExchangeError, LoadError};
use serde_json::Value;

use crate::change_step::ChangeStep;
use crate::code::{Code, Exit, Retry};
use crate::hints;

/// Why an action failed.
#[derive(Debug, thiserror::Error)]
#[error("{message} [{code}]")]
pub struct Error {
    /// The stable code.
    pub code: Code,
    /// What happened and why, in full sentences and without commands.
    pub message: String,
    /// What was found, where a program needs more than the message.
    pub details: Option<Box<Value>>,
    /// The chosen hint of the layers so far.
    hint: Option<Box<Hint>>,
    /// The step from which that hint was made, if it is about a change. Callers may adjust it.
    step: Option<Box<ChangeStep>>,
    /// Whether the member's statement is signed, and waits in her lane for the next sync.
    is_kept: bool,
    /// Whether no retry can help, although one can with other errors of this code.
    is_lasting: bool,
    source: Option<Box<dyn std::error::Error + Send + Sync>>,
    /// The cause of an error that has no source to tell it.
    obstacle: Option<FileObstacle>,
}

/// The result of an action.
pub type Result<T> = std::result::Result<T, Error>;

impl Error {
    /// An error with the next step that is usual for its code.
    pub fn new(code: Code, message: impl Into<String>) -> Self {
        Self {
            code,
            message: quote::without_credentials(&message.into()),
            step: None,
            details: None,
            hint: None,
            is_kept: false,
            is_lasting: false,
            source: None,
            obstacle: None,
        }
    }

    /// A bug of git-quorum: something is missing that must be there.
    pub fn internal(message: impl Into<String>) -> Self {
        Self::new(Code::Internal, message)
    }

    /// Offers a hint. It becomes the next step, unless an earlier one knows more.
    pub fn hint(self, hint: impl Into<Hint>) -> Self {
        let offered = hint.into();
        if self.hint.as_ref().is_some_and(|it| it.rank > offered.rank) {
            return self;
        }
        Self {
            hint: Some(Box::new(offered)),
            step: None,
            ..self
        }
    }

    pub(crate) fn hint_if_any(self, hint: Option<Hint>) -> Self {
        match hint {
            Some(hint) => self.hint(hint),
            None => self,
        }
    }

    /// Returns the best hint that was offered. `None` means what is usual for the code.
    pub fn offered_hint(&self) -> Option<&Hint> {
        self.hint.as_deref()
    }

    /// Offers the hint of a step, and keeps the step.
    pub(crate) fn with_step(self, step: ChangeStep) -> Self {
        let error = self.hint(step.hint());
        Self {
            step: Some(Box::new(step)),
            ..error
        }
    }

    pub(crate) fn step(&self) -> Option<&ChangeStep> {
        self.step.as_deref()
    }

    /// Adjusts the step to the user's situation, if the error has one.
    pub(crate) fn map_step(mut self, adjust: impl FnOnce(ChangeStep) -> ChangeStep) -> Self {
        match self.step.take() {
            Some(step) => self.with_step(adjust(*step)),
            None => self,
        }
    }

    /// The same error, after which the next sync sends what the member has asked to sign.
    pub(crate) fn kept_if(self, is_kept: bool) -> Self {
        Self { is_kept, ..self }
    }

    pub fn is_kept(&self) -> bool {
        self.is_kept
    }

    /// The same error with details for programs.
    pub fn details(self, details: impl serde::Serialize) -> Self {
        Self {
            details: serde_json::to_value(details).ok().map(Box::new),
            ..self
        }
    }

    /// An error that a file caused.
    pub fn file(path: &std::path::Path, error: std::io::Error) -> Self {
        Self::new(Code::Io, format!("{}: {error}.", quote::path(path))).caused_by(error)
    }

    /// An error about a file, or standard input, that people write. `unusable` is the code if its
    /// content cannot be used.
    pub fn input(error: ReadError, unusable: Code) -> Self {
        let code = if error.is_io() { Code::Io } else { unusable };
        let hint = error.remedy().map(Hint::words);
        Self::new(code, format!("{error}."))
            .caused_by(error)
            .hint_of_cause(hint)
    }

    /// The exit status of a command that ends with this error.
    pub fn exit(&self) -> Exit {
        self.code.exit()
    }

    /// Whether the same request can succeed later.
    pub fn retry(&self) -> Retry {
        if self.is_lasting {
            return Retry::Never;
        }
        self.code.retry()
    }

    /// The same error, which the same request would get again. Its code says otherwise.
    pub(crate) fn lasting(self) -> Self {
        Self {
            is_lasting: true,
            ..self
        }
    }

    /// Whether a full disk can be the cause. Git does not always say so. Missing permissions stay.
    pub fn may_be_full_disk(&self) -> bool {
        matches!(
            self.code,
            Code::CannotWrite | Code::Io | Code::Git | Code::SignState
        ) && !self
            .file_obstacle()
            .is_some_and(FileObstacle::forbids_access)
    }

    /// Returns why the system refused access to a file. `None` if the error has another cause.
    pub fn file_obstacle(&self) -> Option<FileObstacle> {
        self.obstacle.or_else(|| obstacle_behind(self))
    }

    pub fn with_obstacle(self, obstacle: Option<FileObstacle>) -> Self {
        Self { obstacle, ..self }
    }

    pub(crate) fn caused_by(self, source: impl std::error::Error + Send + Sync + 'static) -> Self {
        Self {
            source: Some(Box::new(source)),
            ..self
        }
    }

    /// Offers the hint that the cause has, if any.
    pub fn hint_of_cause(self, hint: Option<Hint>) -> Self {
        self.hint_if_any(hint.map(|it| it.ranked(Rank::Cause)))
    }

    pub(crate) fn of(code: Code, source: impl std::error::Error + Send + Sync + 'static) -> Self {
        Self::new(code, source.to_string()).caused_by(source)
    }
}

impl From<RepoError> for Error {
    fn from(error: RepoError) -> Self {
        let code = code_of(&error);
        if let RepoError::Git(GitError::StrayFile { file }) = &error {
            let next = hints::remove_stray_file(file);
            return Error::of(code, error).hint(next);
        }
        // Prefer the error's own hint, except where the usual advice for the code is better.
        let hint = match &error {
            RepoError::NotARepository { .. } | RepoError::ObjectFormat { .. } => None,
            _ if code == Code::CannotWrite => None,
            error => error.hint(),
        };
        Error::of(code, error).hint_of_cause(hint)
    }
}

fn code_of(error: &RepoError) -> Code {
    match error {
        RepoError::NotARepository { .. } | RepoError::Moved { .. } => Code::NoRepository,
        RepoError::ObjectFormat { .. } => Code::ObjectFormat,
        RepoError::Path(_) | RepoError::LineFeed(_) => Code::BadPath,
        RepoError::Git(GitError::Locked { .. }) => Code::Locked,
        RepoError::Git(GitError::Setting { .. }) => Code::BadConfig,
        RepoError::NotSafe { .. } | RepoError::Git(GitError::Owner { .. }) => {
            Code::UnsafeRepository
        }
        RepoError::Variable { .. } => Code::BadEnvironment,
        RepoError::Ambiguous { .. } => Code::Ambiguous,
        RepoError::Git(GitError::Start { .. }) => Code::NoGit,
        RepoError::Git(GitError::TimedOut { .. }) => Code::Unreachable,
        RepoError::Settings { source, .. }
            if source.kind() == std::io::ErrorKind::AlreadyExists =>
        {
            Code::Locked
        }
        error if error.cannot_write() => Code::CannotWrite,
        RepoError::Missing(_) => Code::Incomplete,
        RepoError::Shallow(_) => Code::IncompleteClone,
        RepoError::TooLarge { .. } => Code::TooLarge,
        RepoError::Name { .. } => Code::BadName,
        RepoError::Io { .. } | RepoError::Settings { .. } => Code::Io,
        RepoError::Git(
            GitError::Failed { .. } | GitError::StrayFile { .. } | GitError::Answer { .. },
        )
        | RepoError::Database { .. }
        | RepoError::Malformed { .. } => Code::Git,
    }
}

impl From<RefError> for Error {
    fn from(error: RefError) -> Self {
        let code = match error {
            RefError::Other(error) => return error.into(),
            RefError::Conflict { .. } => return Error::of(Code::RefMoved, error),
            RefError::Locked { .. } => Code::Locked,
            RefError::Blocked { .. } => Code::NameTaken,
            RefError::Refused { .. } => Code::RefRefused,
        };
        let hint = error.hint();
        Error::of(code, error).hint_of_cause(hint)
    }
}

impl From<TransportError> for Error {
    fn from(error: TransportError) -> Self {
        let next = match &error {
            TransportError::Misled { remote, found, .. } => Some(delete_on_remote(remote, found)),
            TransportError::OtherFormat { ours, .. } => Some(Hint::after(
                "a ledger has one object format; to work with this remote",
                format!("GIT_DEFAULT_HASH={} git clone URL", ours.other().name()),
            )),
            TransportError::NoRemote { .. } => Some(hints::list_remotes()),
            _ => None,
        };
        let code = match error {
            TransportError::Other(error) => return error.into(),
            TransportError::Ref(error) => return error.into(),
            TransportError::Misled { .. } => Code::MisleadingRef,
            TransportError::OtherFormat { .. } => Code::OtherFormat,
            TransportError::Unreachable { .. } => Code::Unreachable,
            TransportError::RateLimited { .. } => Code::RateLimited,
            TransportError::NoRemote { .. } => Code::NoRemote,
            TransportError::NoRepository { .. } => Code::NoRemoteRepository,
            TransportError::Denied { .. } | TransportError::PushForbidden { .. } => {
                Code::AccessDenied
            }
            TransportError::NotTrusted { .. } => Code::RemoteNotTrusted,
            TransportError::Lacks { .. } => Code::RemoteLacks,
            TransportError::RemoteFailed { .. }
            | TransportError::Rejected { .. }
            | TransportError::Stopped { .. } => Code::Transport,
        };
        let hint = match &error {
            TransportError::Lacks { .. }
            | TransportError::PushForbidden { .. }
            | TransportError::RemoteFailed { .. } => error.hint(),
            _ => None,
        };
        Error::of(code, error).hint_of_cause(hint).hint_if_any(next)
    }
}

impl From<ExchangeError> for Error {
    fn from(error: ExchangeError) -> Self {
        match error {
            ExchangeError::Transport(error) => error.into(),
            ExchangeError::Repo(error) => error.into(),
            ExchangeError::Ref(error) => error.into(),
        }
    }
}

impl From<LoadError> for Error {
    fn from(error: LoadError) -> Self {
        match error {
            LoadError::Repo(error) => error.into(),
            LoadError::NoLedger => Error::of(Code::NoLedger, error).hint(Hint::both(
            "if the project is not protected yet, use `git quorum team new` or `git quorum start`\n\
             otherwise fetch its ledger, which git clone leaves out; to take part, add --as NAME --request",
            "git quorum join",
        )),
            LoadError::Several(_) => {
                Error::of(Code::SeveralLedgers, error).hint(Hint::command("git quorum join --genesis ID"))
            }
            LoadError::Genesis { .. } => Error::of(Code::BadGenesis, error),
            LoadError::UpgradeNeeded(_) => Error::of(Code::UpgradeNeeded, error),
        }
    }
}

impl From<SignerError> for Error {
    fn from(error: SignerError) -> Self {
        let hint = error.hint();
        let code = match error {
            SignerError::NoRandomness(_) => Code::NoRandomness,
            SignerError::NoAgent
            | SignerError::AgentUnreachable { .. }
            | SignerError::AgentSilent { .. }
            | SignerError::NotHeld { .. }
            | SignerError::AgentRefused { .. }
            | SignerError::AgentAnswer { .. } => Code::Agent,
            SignerError::NoPassphrase { .. }
            | SignerError::WrongPassphrase { .. }
            | SignerError::EmptyPassphrase => Code::Passphrase,
            _ => Code::Key,
        };
        Error::of(code, error).hint_of_cause(hint)
    }
}

impl From<StateError> for Error {
    fn from(error: StateError) -> Self {
        let hint = error.hint();
        let code = match error {
            StateError::Busy { .. } => Code::Locked,
            _ => Code::SignState,
        };
        Error::of(code, error).hint_of_cause(hint)
    }
}

impl From<AppendError> for Error {
    fn from(error: AppendError) -> Self {
        match error {
            AppendError::Repo(error) => error.into(),
            AppendError::Ref(error) => error.into(),
            AppendError::Signer(error) => error.into(),
            AppendError::State(error) => error.into(),
            AppendError::Entry(_) => {
                let next = "shorten it or leave some out; `-h` after the command lists the limits";
                Error::of(Code::BadInput, error).hint(next)
            }
            AppendError::Behind { .. } => {
                Error::of(Code::SignStateAhead, error).hint(Hint::both(
            "fetch from a remote that has the entry: git quorum sync --remote NAME\nif the server \
             lost it, another member that has it runs `git quorum sync` first",
            "git quorum sync --remote NAME",
        ))
            }
        }
    }
}

/// A path as a setting can hold it: absolute and UTF-8.
pub fn path_setting(path: &std::path::Path) -> Result<String> {
    if !path.is_absolute() {
        let message = format!("{} is not an absolute path.", path.display());
        return Err(Error::new(Code::BadPath, message));
    }
    let Some(text) = path.to_str() else {
        let error = Error::new(Code::BadPath, format!("{path:?} is not UTF-8."));
        return Err(error.hint_of_cause(Some("use a path in UTF-8".into())));
    };
    Ok(text.to_owned())
}

fn delete_on_remote(remote: &str, name: &str) -> Hint {
    Hint::last_resort(
        "to remove it",
        "DELETES the commits that only that ref has",
        format!(
            "git push {} --delete {}",
            shell_word(remote),
            shell_word(name)
        ),
    )
}

#[cfg(test)]
mod tests {
    use std::io::ErrorKind;
    use std::path::Path;

    use super::*;

    #[test]
    fn the_wording_of_an_error_does_not_decide_whether_the_disk_may_be_full() {
        let full = Error::file(Path::new("permissions/a"), ErrorKind::StorageFull.into());
        assert!(full.may_be_full_disk());
        let mut denied = Error::file(Path::new("a"), ErrorKind::PermissionDenied.into());
        denied.message.clear();
        assert!(!denied.may_be_full_disk());
    }
}
