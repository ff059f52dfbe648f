//! A switch for tests, in debug builds only: imitates a kernel with an older Landlock.

use std::ffi::OsString;

/// Returns the version of Landlock that `GIT_QUORUM_TEST_LANDLOCK` names. 0 means no Landlock, and
/// `None` means the real kernel.
pub(super) fn version(environment: &[(OsString, OsString)]) -> Option<i32> {
    if !cfg!(debug_assertions) {
        return None;
    }
    let (_, value) = environment
        .iter()
        .find(|(name, _)| name == "GIT_QUORUM_TEST_LANDLOCK")?;
    value.to_str()?.parse().ok()
}
