//! How approved changes reach their ref: queues, renewals, and the move itself.

pub(crate) mod bypass;
pub mod conflict_queue;
pub(super) mod first_moves;
pub(super) mod known_queue;
pub mod land;
pub mod queue;
pub(crate) mod ref_standing;
pub mod renew;
pub(crate) mod renewable;
