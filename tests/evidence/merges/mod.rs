//! Tests what auditors and owners do with a branch that a forge merges.

mod acknowledge;
mod files;
mod machines;
mod quarter;
mod reading;
pub mod scene;
mod successor;
mod verify;
mod veto;
