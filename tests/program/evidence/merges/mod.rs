//! Tests what auditors and owners do with a branch that a forge merges.

mod acknowledge;
mod files;
mod machines;
mod quarter;
mod reading;
mod successor;
mod verify;
