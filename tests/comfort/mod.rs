//! What makes the program pleasant to use: colours, progress, man pages, completions, the graph of
//! the log, and lists that are not too long.
#![cfg(unix)]

mod colours;
mod completions;
mod editor;
mod many;
mod observer;
mod pages;
mod people;
mod progress;

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use crate::world::World;

/// The program under test.
pub const PROGRAM: &str = env!("CARGO_BIN_EXE_git-quorum");

/// Runs `make install` into a directory of this world. Returns the directory.
pub fn install(world: &World) -> PathBuf {
    let prefix = world.path("prefix");
    let mut make = world.command("make", Path::new(env!("CARGO_MANIFEST_DIR")));
    make.args(["-s", "install", "CARGO=:"])
        .arg(format!("BINARY={PROGRAM}"));
    finished(make.arg(format!("PREFIX={}", prefix.display())));
    prefix
}

/// Runs a command that must succeed. Returns what it prints.
pub fn finished(command: &mut Command) -> String {
    let Output {
        status,
        stdout,
        stderr,
    } = command.output().unwrap();
    let (out, err) = (
        String::from_utf8_lossy(&stdout),
        String::from_utf8_lossy(&stderr),
    );
    assert!(status.success(), "{command:?}: {status}\n{out}\n{err}");
    out.into_owned()
}

/// Puts the programs of a prefix before the others.
pub fn with_path(command: &mut Command, prefix: &Path) {
    let path = std::env::var("PATH").unwrap();
    command.env("PATH", format!("{}:{path}", prefix.join("bin").display()));
}
