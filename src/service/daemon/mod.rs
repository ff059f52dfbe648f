//! The service of a user: one process that runs all panels that `start` has made, and serves their
//! repositories and the dashboard on loopback. A team's watcher goes into the background in the same way.

mod git_server;
mod launchd;
mod login;
mod manager;
mod process;
mod registration;
mod run;
mod supervisor;
mod units;
mod watcher;

pub(crate) use login::linger_command;
pub(crate) use manager::Service;
pub(crate) use registration::Manager;
pub(crate) use run::run_service;
pub(crate) use watcher::{BackgroundWatcher, WatchCommand, WatcherOptions};
