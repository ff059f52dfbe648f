//! Reads and writes pull requests on GitHub, Gitea and Forgejo.
//!
//! [`detect`] finds the [`Address`] of a Git remote, and [`connect`] returns its [`Forge`]. The
//! crate knows nothing about ledgers.

mod address;
mod app;
pub mod ci;
mod connect;
mod data;
mod discussion;
mod error;
mod forge;
mod git_address;
mod gitea;
mod github;
mod http;
#[cfg(test)]
mod mock;
mod network;
mod origin;
mod poll;
mod pushes;
mod review_body;
#[cfg(all(unix, any(test, feature = "testing")))]
pub mod testing;
pub mod text;
mod token;
mod wire;
mod workflows;

pub use address::{Address, Kind};
pub use app::App;
pub use connect::{connect, connect_as_app, connect_through, detect};
pub use data::*;
pub use discussion::{MergeEvent, Post, PostKind, Push, ReviewState, Thread};
pub use error::{Error, Result};
pub use forge::Forge;
pub use git_address::{GitAddress, UrlParts};
pub use github::Installation;
pub use network::Network;
pub use token::Token;
