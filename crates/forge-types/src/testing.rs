//! Chooses where the tests and benchmarks of all crates create their repositories.
#![allow(clippy::expect_used, clippy::panic, reason = "a failure ends the test")]

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use rustix::fs::{Access, access, statvfs};

const MEMORY: &str = "/dev/shm";
/// How much space the tests that run at one time may need. Docker's `/dev/shm` has 64 MB.
const NEEDED_BYTES: u64 = 1 << 30;

/// Returns a directory for temporary files in which hooks can run. It is in memory if possible,
/// because files on a disk are much slower. The path has no symbolic links, like those of Git.
pub fn temp_root() -> &'static Path {
    static ROOT: LazyLock<PathBuf> = LazyLock::new(|| {
        let mut candidates = vec![std::env::temp_dir(), "/var/tmp".into()];
        if statvfs(MEMORY).is_ok_and(|space| space.f_bavail * space.f_frsize >= NEEDED_BYTES) {
            candidates.insert(0, MEMORY.into());
        }
        let Some(root) = candidates.iter().find(|it| runs_programs(it)) else {
            panic!("Hooks can run in none of {candidates:?}. Set TMPDIR to another directory.");
        };
        root.canonicalize().expect("the real path")
    });
    &ROOT
}

/// Asks as Git does before it runs a hook. The answer is no on a mount with `noexec`.
fn runs_programs(directory: &Path) -> bool {
    let file = tempfile::Builder::new()
        .permissions(Permissions::from_mode(0o700))
        .tempfile_in(directory);
    file.is_ok_and(|file| access(file.path(), Access::EXEC_OK).is_ok())
}
