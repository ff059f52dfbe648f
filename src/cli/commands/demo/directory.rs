//! Finds a place for the demonstration in which hooks can run. Git skips a hook that it may not
//! execute, so the gate would let every push through.

use std::fs::Permissions;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use git_quorum_repository::quote;
use git_quorum_team::Code;
use rustix::fs::{Access, access, statvfs};
use tempfile::{NamedTempFile, TempDir};

use super::janitor::PREFIX;
use crate::cli::Failure;

const MEGABYTE: u64 = 1_000_000;

/// The space for the repositories of a story, with a margin.
pub(crate) const STORY_BYTES: u64 = 32 * MEGABYTE;

/// Why a directory cannot hold the demonstration. The text follows the directory's name.
#[derive(Debug, thiserror::Error)]
enum Obstacle {
    #[error("cannot be written: {0}")]
    Unwritable(#[from] io::Error),
    #[error("does not allow programs to run (noexec)")]
    NoPrograms,
    #[error("has less than {megabytes} MB free")]
    TooSmall { megabytes: u64 },
}

/// Creates a temporary directory in which hooks can run, with this many free bytes.
pub(crate) fn create(bytes: u64) -> Result<TempDir, Failure> {
    let mut parents = vec![std::env::temp_dir(), "/tmp".into(), "/var/tmp".into()];
    parents.extend(std::env::var_os("HOME").map(PathBuf::from));
    parents.dedup();
    let mut message = "The demo found no directory in which Git's hooks can run.".to_owned();
    for parent in parents {
        match create_in(&parent, bytes) {
            Ok(directory) => return Ok(directory),
            Err(obstacle) => message += &format!(" {} {obstacle}.", quote::path(&parent)),
        }
    }
    Err(Failure::of_code(Code::DemoFailed, message)
        .hint("set TMPDIR to a directory that allows programs, and run the demo again"))
}

fn create_in(parent: &Path, bytes: u64) -> Result<TempDir, Obstacle> {
    // Git and the program show paths without symbolic links in them.
    let directory = TempDir::with_prefix_in(PREFIX, parent.canonicalize()?)?;
    let hook = NamedTempFile::new_in(&directory)?;
    std::fs::set_permissions(&hook, Permissions::from_mode(0o700))?;
    // Git makes the same test.
    if access(hook.path(), Access::EXEC_OK).is_err() {
        return Err(Obstacle::NoPrograms);
    }
    // Some file systems report no size.
    if let Ok(space) = statvfs(directory.path())
        && space.f_blocks > 0
        && space.f_bavail.saturating_mul(space.f_frsize) < bytes
    {
        let megabytes = bytes.div_ceil(MEGABYTE);
        return Err(Obstacle::TooSmall { megabytes });
    }
    Ok(directory)
}
