//! The long stories that go with `tests/program/install/`.
#![cfg(unix)]

mod managers;
mod other_tools;
mod paths;
mod plain;
