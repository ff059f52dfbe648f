//! Reads and writes pull requests on GitHub, Gitea and Forgejo.
//!
//! [`detect`] finds the [`Address`] of a Git remote, and [`connect`] returns its [`Forge`]. The
//! crate knows nothing about ledgers.
#![warn(unreachable_pub)]

mod address;
mod administration;
mod app;
pub mod ci;
mod connect;
mod data;
mod discussion;
mod error;
mod forge;
mod gitea;
mod github;
mod http;
#[cfg(test)]
mod mock;
mod network;
mod origin;
mod poll;
mod push_run;
mod pushes;
mod review_body;
#[cfg(all(unix, any(test, feature = "testing")))]
pub mod testing;
pub mod text;
mod token_source;
mod wire;
mod workflows;

pub use address::{Address, Kind};
pub use administration::{Administration, DeployKey, RefRule};
pub use app::App;
pub use connect::{connect, connect_as_app, connect_through, detect, is_forgejo, read_request};
pub use data::*;
pub use discussion::{MergeEvent, Post, PostKind, Push, ReviewState, Thread};
pub use forge::Forge;
#[doc(inline)]
pub use git_quorum_forge_types::{Account, Error, GitAddress, Result, Token, UrlParts};
pub use github::Installation;
pub use network::Network;
pub use push_run::{Job, PushRun};
