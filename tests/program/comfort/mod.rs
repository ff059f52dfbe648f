//! What makes the program pleasant to use: colours, progress, man pages, completions, the graph of
//! the log, and lists that are not too long.
#![cfg(unix)]

mod colours;
mod completions;
mod editor;
mod pages;

const PROGRAM: &str = env!("CARGO_BIN_EXE_git-quorum");
