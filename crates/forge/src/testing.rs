//! A real Gitea on loopback, for tests. Every function panics if it fails.
//!
//! The program is `GIT_QUORUM_GITEA`, or else `gitea` on `PATH`. Mark each test with
//! `#[cfg_attr(not(has_gitea), ignore = "needs gitea")]`.
//!
//! ```no_run
//! use git_quorum_forge::testing::Gitea;
//!
//! let gitea = Gitea::shared("");
//! let ann = gitea.user("ann");
//! let project = ann.create_numbered_project("app");
//! project.commit(&ann, "topic", "notes.txt", "Hello\n");
//! let number = project.open(&ann, "topic", "main", "Add notes");
//! assert_eq!(project.connect(&ann).request(number).unwrap().branch, "topic");
//! ```
#![allow(
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    reason = "a failure ends the test"
)]

mod project;
mod runner;
mod server;
mod user;

use std::time::{Duration, Instant};

pub use git_quorum_forge_types::testing::temp_root;
pub use project::Project;
pub use runner::{Ending, Runner, Task};
pub use server::Gitea;
pub use user::User;

/// Repeats `attempt` until it returns a value, because Gitea does much of its work in queues.
#[track_caller]
pub fn eventually<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + Duration::from_secs(120);
    loop {
        if let Some(value) = attempt() {
            return value;
        }
        assert!(Instant::now() < deadline, "gave up waiting for {what}");
        std::thread::sleep(Duration::from_millis(100));
    }
}
