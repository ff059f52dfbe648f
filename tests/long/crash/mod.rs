//! The long stories that go with `tests/program/crash/`.
#![cfg(unix)]

mod client;
pub mod disk;
mod files;
mod gate;
mod install;
mod points;
mod races;
mod random;
mod state;
