//! The service of a user: one process that runs all panels that `start` has made, and serves their
//! repositories and the dashboard on loopback.

mod git_server;
mod launchd;
mod login;
mod manager;
mod registration;
mod run;
mod supervisor;
mod units;

pub(crate) use login::linger_command;
pub(crate) use manager::Service;
pub(crate) use registration::Manager;
pub(crate) use run::run_service;
