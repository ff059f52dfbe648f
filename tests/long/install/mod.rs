//! The long stories that go with `tests/program/install/`.
#![cfg(unix)]

mod fetch;
mod managers;
mod other_tools;
mod own_refs;
mod paths;
mod plain;
mod server;
