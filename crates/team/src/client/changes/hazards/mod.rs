//! Content that would break other clones, or that no reviewer can read.

pub(crate) mod binaries;
pub(crate) mod guards;
pub(crate) mod warnings;
