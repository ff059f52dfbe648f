//! How approved changes reach their ref: queues, renewals, and the move itself.

pub mod land;
pub mod queue;
pub mod queue_refresh;
pub mod renew;
