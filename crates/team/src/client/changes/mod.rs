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

// The public modules keep their released paths.
pub use checks::check;
pub use landing::{land, queue};
pub use proposing::propose;
pub use reviewing::{background, comment, diff, findings, merged, review, show, since};
pub use state::{lost, next, objection, open_steps, pending, proposal, status};

// A released path.
#[doc(hidden)]
pub use super::overview;
