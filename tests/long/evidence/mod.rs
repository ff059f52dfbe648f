//! The long stories that go with `tests/program/evidence/`.
#![cfg(unix)]

mod attest;
mod checkpoint;
mod classes;
mod compare;
mod daily;
mod doubts;
mod earlier;
#[path = "../../../bench/ledgers/history/main.rs"]
mod example;
mod export;
mod fetching;
mod history;
mod honest;
mod lines;
pub mod merges;
mod policy;
mod rejected;
mod report;
mod seen;
mod statuses;
mod tampering;
mod truth;
mod unapproved;
mod weaker;
