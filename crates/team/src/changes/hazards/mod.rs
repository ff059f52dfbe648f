//! Content that would break other clones, or that no reviewer can read.

pub mod binaries;
pub mod guards;
