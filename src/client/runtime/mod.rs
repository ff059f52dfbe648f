//! The loop of a member, and the commands that run it.

pub mod inbox;
pub mod jobs;
pub(crate) mod landing;
pub(crate) mod renew;
pub(crate) mod seen_tasks;
pub mod sync;
pub mod watch;
pub(crate) mod watch_mark;
