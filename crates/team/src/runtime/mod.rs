//! The loop of a member, and the commands that run it.
//!
//! [`tick`] is the one step, and has the policy for outages, landing and pauses. `member_loop` runs
//! it in a clone. [`watch`], [`wait`], [`inbox`] and `propose_wait` differ only in when they stop.
//! `waiting` has what the last three share.
//! A watcher's [`events`] are the difference between two [`moment`]s, and its [`bookmark`] says
//! where the next watcher goes on. Behind a service, an author sleeps on a `subscription` in
//! place of polls.

pub mod after_review;
pub mod awaited_members;
pub mod bookmark;
mod closed_changes;
mod entry_events;
pub mod events;
pub mod follow;
mod held_reviews;
pub mod inbox;
mod inbox_memory;
pub mod jobs;
pub mod landing;
mod lane_ends;
pub mod member_loop;
pub mod moment;
mod old_logs;
mod own_watcher;
pub mod propose_wait;
mod rest_of_stack;
pub(crate) mod seen_tasks;
pub mod shared_polls;
pub mod subscription;
pub mod sync;
pub mod tick;
mod upkeep;
pub mod wait;
pub mod wait_for_code;
mod waiting;
pub mod watch;
