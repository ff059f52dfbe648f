//! The long stories that go with `tests/program/clone/`.
#![cfg(unix)]

mod allowed;
mod chained;
mod closed;
mod doctor;
mod list;
mod merges;
mod packing;
mod refused;
mod way_back;
