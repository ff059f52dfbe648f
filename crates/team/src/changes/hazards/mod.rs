//! Content that would break other clones, that no reviewer can read, or that must stay secret.

pub mod binaries;
pub(crate) mod credentials;
pub mod guards;
pub(crate) mod references;
