//! The long stories that go with `tests/evidence/merges/`.

mod acknowledge;
mod successor;
mod verify;
mod veto;
