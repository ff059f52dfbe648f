//! The long stories that go with `tests/program/released/`.

mod commands;
mod export;
mod gitea;
mod ledgers;
mod machines;
mod panel;
mod recipe;
mod requests;
mod team;
mod upkeep;
mod verifiers;
