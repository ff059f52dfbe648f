//! Keeps a process running in the background: under systemd, under launchd, or detached.
//!
//! A team's watcher is such a process, and so is the service of the panels.

mod launchd;
pub(crate) mod lock;
mod login;
pub(crate) mod process;
mod registration;
mod stopped;
mod units;
mod watcher;

pub(crate) use login::linger_command;
pub(crate) use registration::{Manager, Registration};
pub(crate) use stopped::Stopped;
pub(crate) use units::Unit;
pub(crate) use watcher::{BackgroundWatcher, WatchCommand, WatcherOptions};
