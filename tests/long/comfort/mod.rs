//! The long stories that go with `tests/comfort/`.
#![cfg(unix)]

mod completions;
mod many;
mod observer;
mod pages;
mod people;
mod progress;
