//! The long stories that go with `tests/program/e2e/panel/`.

mod contract;
mod daemon;
mod dashboard;
mod loops;
mod mirror;
mod order;
mod owner;
