//! Changes on their way to a protected ref: proposing, reading, judging and landing them.

pub mod attention;
pub mod checks;
pub mod forge;
pub mod hazards;
pub mod landing;
mod lookup;
pub mod messages;
mod proposed_commit;
pub mod proposing;
pub mod reviewing;
pub mod state;
