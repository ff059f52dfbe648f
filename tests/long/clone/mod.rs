//! The long stories that go with `tests/program/clone/`.
#![cfg(unix)]

mod allowed;
mod chained;
mod closed;
mod merges;
mod way_back;
