//! The long stories that go with `tests/install/`.
#![cfg(unix)]

mod managers;
mod paths;
mod plain;
