//! The long stories that go with `tests/program/install/`.
#![cfg(unix)]

mod managers;
mod paths;
mod plain;
