//! Changes on their way to a protected ref: proposing, reading, judging and landing them.
//!
//! The directories form floors, which `docs/internals/layers.md` lists.

pub mod agenda;
pub mod attention;
pub mod checks;
pub mod discussion;
pub mod forge;
pub mod hazards;
pub mod landing;
pub mod messages;
pub mod planning;
pub mod proposing;
pub mod reading;
pub mod refs;
pub mod reviewing;
pub mod signing;
pub mod standing;
pub mod versions;
pub mod workspace;
