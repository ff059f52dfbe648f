//! What the protected refs hold, and how a change fits on them.

pub(crate) mod bypass;
pub mod conflict_queue;
pub(crate) mod first_moves;
pub(crate) mod known_queue;
pub mod ref_standing;
pub mod renewable;
