//! Measures the walk of a forge branch: how it grows, and how it judges the merges of real projects.
//! See README.md.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

#[path = "../team/crew.rs"]
mod crew;
mod length;
#[allow(dead_code, reason = "the benchmark uses a part of it")]
#[path = "../../crates/forge/src/mock.rs"]
mod mock;
mod panel;
mod replay;
#[path = "../timing.rs"]
mod timing;

use std::path::Path;
use std::process::Command;

fn main() {
    // Cargo itself passes this argument.
    let args: Vec<_> = std::env::args().filter(|it| it != "--bench").collect();
    match &args[1..] {
        [part, git_dirs @ ..] if part == "replay" => {
            for git_dir in git_dirs {
                replay::run(Path::new(git_dir));
            }
        }
        [part] if part == "panel" => panel::run(timing::Form::of_process()),
        _ => length::run(timing::Form::of_process()),
    }
}

/// Returns a directory in memory, unless the environment names another place.
fn scratch() -> tempfile::TempDir {
    let asked = std::env::var_os("GIT_QUORUM_BENCH_DIR");
    let directory = tempfile::tempdir_in(
        asked.unwrap_or_else(|| git_quorum_forge::testing::temp_root().into()),
    );
    directory.or_else(|_| tempfile::tempdir()).unwrap()
}

/// Returns a Git command that reads none of the user's settings.
fn git(git_dir: &Path, args: &[&str]) -> Command {
    let mut command = Command::new("git");
    command
        .env("GIT_CONFIG_GLOBAL", "/dev/null")
        .env("GIT_CONFIG_NOSYSTEM", "1")
        .env("GIT_DIR", git_dir)
        .args(args);
    command
}
