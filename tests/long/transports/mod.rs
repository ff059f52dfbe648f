//! The whole story over the transports that people use: smart HTTP, ssh, gitolite, and two remotes.
//!
//! The tests need nginx, fcgiwrap, sshd and gitolite. `cargo test` ignores a test whose program is
//! missing.
#![cfg(unix)]

mod gitolite;
mod http;
mod remotes;
mod service;
mod ssh;
mod story;
