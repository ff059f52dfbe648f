//! Keeps a process running in the background: under systemd, under launchd, or detached.
//!
//! A team's watcher is such a process, and so is the service of the panels.

mod launchd;
pub mod lock;
mod login;
mod new_agent;
pub mod process;
mod registration;
mod restart;
mod stopped;
mod units;
mod watcher;

pub use login::linger_command;
pub use registration::{Manager, Registration};
pub use stopped::Stopped;
pub use units::Unit;
pub use watcher::{BackgroundWatcher, WatchCommand, WatcherOptions};
