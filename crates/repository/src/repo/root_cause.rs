//! Finds what the system or Git reported, among the sources of an error.
//!
//! Never reads the `Display` text of an error, which mixes our wording with paths and names.

use std::error::Error;
use std::io::{self, ErrorKind};

use rustix::io::Errno;

use super::process::cause::FileObstacle;
use super::{GitError, RefError, RepoError, Timeout, TransportError};

type AnyError = dyn Error + 'static;

/// Returns why the system refused access to a file. `None` if the error has another cause.
pub fn obstacle_behind(error: &AnyError) -> Option<FileObstacle> {
    chain(error).find_map(|it| match it.downcast_ref::<io::Error>() {
        Some(system) => obstacle_of(system),
        None => FileObstacle::in_output(output_in(it)?),
    })
}

/// Returns what Git or libgit2 printed about a failure. `None` if the error holds no such output.
pub fn git_output_behind(error: &AnyError) -> Option<&str> {
    chain(error).find_map(output_in)
}

/// Returns whether the caller's own deadline has stopped Git, which says nothing about the remote.
pub fn is_past_deadline(error: &AnyError) -> bool {
    chain(error).any(|it| {
        matches!(
            it.downcast_ref(),
            Some(GitError::TimedOut {
                timeout: Timeout::Deadline,
                ..
            })
        )
    })
}

fn chain(error: &AnyError) -> impl Iterator<Item = &AnyError> {
    std::iter::successors(Some(error), |it| inner(*it))
}

/// Returns the next error of a chain. `source` alone would skip the error in a transparent wrapper.
fn inner(error: &AnyError) -> Option<&AnyError> {
    if let Some(system) = error.downcast_ref::<io::Error>() {
        Some(system.get_ref()?)
    } else if let Some(TransportError::Ref(wrapped)) = error.downcast_ref() {
        Some(wrapped)
    } else if let Some(TransportError::Other(wrapped)) = error.downcast_ref() {
        Some(wrapped)
    } else if let Some(RefError::Other(wrapped)) = error.downcast_ref() {
        Some(wrapped)
    } else if let Some(RepoError::Git(wrapped)) = error.downcast_ref() {
        Some(wrapped)
    } else {
        error.source()
    }
}

fn output_in(error: &AnyError) -> Option<&str> {
    if let Some(transport) = error.downcast_ref::<TransportError>() {
        return transport.git_message();
    }
    if let Some(RefError::Locked { message } | RefError::Refused { message }) = error.downcast_ref()
    {
        return Some(message);
    }
    if let Some(GitError::Failed { message, .. } | GitError::Setting { message, .. }) =
        error.downcast_ref()
    {
        return Some(message);
    }
    match error.downcast_ref::<RepoError>()? {
        RepoError::Database { message, .. }
        | RepoError::NotARepository { message, .. }
        | RepoError::NotSafe { message, .. } => Some(message),
        _ => None,
    }
}

fn obstacle_of(error: &io::Error) -> Option<FileObstacle> {
    if Errno::from_io_error(error) == Some(Errno::PERM) {
        return Some(FileObstacle::NotPermitted);
    }
    match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Some(FileObstacle::DiskFull),
        ErrorKind::ReadOnlyFilesystem => Some(FileObstacle::ReadOnly),
        ErrorKind::PermissionDenied => Some(FileObstacle::Denied),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_output_of_git_is_found_through_every_wrapper() {
        let output = "fatal: Read-only file system";
        let failed = GitError::Failed {
            command: "fetch",
            status: std::process::ExitStatus::default(),
            message: output.to_owned(),
        };
        let error = io::Error::other(TransportError::Ref(RefError::Other(failed.into())));
        assert_eq!(git_output_behind(&error), Some(output));
        assert_eq!(obstacle_behind(&error), Some(FileObstacle::ReadOnly));
    }

    #[test]
    fn the_error_number_names_the_obstacle_whatever_the_path_says() {
        for (number, obstacle) in [
            (Errno::NOSPC, Some(FileObstacle::DiskFull)),
            (Errno::DQUOT, Some(FileObstacle::DiskFull)),
            (Errno::ROFS, Some(FileObstacle::ReadOnly)),
            (Errno::ACCESS, Some(FileObstacle::Denied)),
            (Errno::PERM, Some(FileObstacle::NotPermitted)),
            (Errno::NOENT, None),
        ] {
            let error = RepoError::Io {
                path: "Permission denied".into(),
                source: number.into(),
            };
            assert_eq!(obstacle_behind(&error), obstacle, "{error}");
        }
    }
}
