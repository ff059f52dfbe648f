//! The long stories that go with `tests/program/evidence/merges/`.

mod acknowledge;
mod machines;
mod reading;
mod successor;
mod verify;
mod veto;
