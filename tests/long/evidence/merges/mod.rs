//! The long stories that go with `tests/program/evidence/merges/`.

mod acknowledge;
mod successor;
mod verify;
mod veto;
