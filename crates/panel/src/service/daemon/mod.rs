//! The service of a user: one process that runs all panels that `start` has made, and serves their
//! repositories and the dashboard on loopback.

mod git_server;
mod manager;
mod run;
mod supervisor;

pub use manager::Service;
pub use run::run_service;
