//! Changes on their way to a protected ref: proposing, reading, judging and landing them.

pub mod attention;
pub mod checks;
pub mod forge;
pub mod hazards;
pub mod landing;
pub mod messages;
pub mod proposing;
pub mod reviewing;
pub mod state;
