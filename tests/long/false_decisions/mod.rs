//! The long stories that go with `tests/false_decisions/`.
#![cfg(unix)]

mod clones;
mod servers;
mod twins;
