//! The long stories that go with `tests/program/comfort/`.
#![cfg(unix)]

mod completions;
mod many;
mod observer;
mod pages;
mod people;
mod progress;

const PROGRAM: &str = env!("CARGO_BIN_EXE_git-quorum");
