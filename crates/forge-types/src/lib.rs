//! Addresses, accounts and tokens of Git forges, as plain values.
//!
//! The gate and the audit need these, and no client for a forge. `git-quorum-forge` re-exports them.
#![warn(unreachable_pub)]

mod account;
mod error;
mod git_address;
#[cfg(all(unix, feature = "testing"))]
pub mod testing;
mod token;

pub use account::Account;
pub use error::{Error, Result};
pub use git_address::{GitAddress, UrlParts};
pub use token::Token;
