//! The long stories that go with `tests/program/false_decisions/`.
#![cfg(unix)]

mod clones;
mod servers;
mod twins;
