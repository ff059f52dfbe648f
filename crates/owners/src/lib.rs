//! Files in which other tools say who must approve what, and the charter that asks for the same.
//!
//! One file for each dialect turns text into an [`Ownership`]. `compile.rs` turns that into
//! requirements and checks. Everything here is pure: it reads no file and knows no repository.
#![warn(unreachable_pub)]

mod compile;
pub mod github;
pub mod gitlab;
mod names;
mod ownership;
mod paths;
pub mod prow;
pub mod ruleset;
mod yaml;

pub use compile::{Draft, DraftCondition, ImportedRole, compile};
pub use ownership::{
    Effect, Ownership, Place, Remark, SourceError, check_characters, count_patterns,
};
