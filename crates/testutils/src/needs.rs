//! Things that only some machines have.
//!
//! `build.rs` looks for them, and `cargo test` lists the tests of a missing thing as ignored. If
//! such a test runs all the same, it fails here and names what is missing.
//!
//! A test needs `has_exact_names` if it keeps files or refs whose names differ only in case or
//! Unicode form, or are not UTF-8. It also does if it relies on `core.ignoreCase` being off.

/// Returns a thing that the test needs. Fails the test if the thing is missing.
pub fn present<T>(thing: Option<T>, name: &str) -> T {
    thing.unwrap_or_else(|| panic!("this test needs {name}, and `cargo test` ignores it without"))
}

/// Whether this run includes the long tests. Searches then try more cases.
pub fn has_time() -> bool {
    std::env::args().any(|arg| arg == "--include-ignored")
}

/// Returns the directory of a newer Git, for tests that run with two versions.
pub fn newer_git() -> String {
    present(newer_git_if_named(), "a newer Git in GIT_QUORUM_NEWER_GIT")
}

/// Returns the directory of a newer Git, or `None` if `GIT_QUORUM_NEWER_GIT` is not set.
pub fn newer_git_if_named() -> Option<String> {
    std::env::var("GIT_QUORUM_NEWER_GIT").ok()
}

/// Whether this kernel's Landlock is new enough to confine a job, like the `cfg` of that name.
#[cfg(target_os = "linux")]
pub fn has_landlock() -> bool {
    use landlock::{ABI, Access as _, AccessFs, CompatLevel, Compatible as _, RulesetAttr as _};

    landlock::Ruleset::default()
        .set_compatibility(CompatLevel::HardRequirement)
        .handle_access(AccessFs::from_all(ABI::V3))
        .is_ok()
}

#[cfg(not(target_os = "linux"))]
pub fn has_landlock() -> bool {
    false
}
