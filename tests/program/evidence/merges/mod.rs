//! Tests what auditors and owners do with a branch that a forge merges.

mod acknowledge;
mod files;
mod quarter;
mod successor;
