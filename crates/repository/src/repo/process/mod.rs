//! Starts other programs: `git`, the hooks of a user or a server, and commands on the files of a commit.
//!
//! Chooses their environment, follows their progress, and finds out why they failed.

pub(super) mod cause;
pub(super) mod environment;
pub(super) mod filter;
pub mod git;
pub(super) mod ignored;
pub(super) mod isolated;
mod jj;
pub(super) mod launch;
pub(super) mod removal;
pub(super) mod reused;
pub(super) mod runner;
pub(super) mod server_hooks;
pub(super) mod start_error;
mod tether;
pub(super) mod time_limit;
pub(super) mod user_hooks;
pub(super) mod watch;
