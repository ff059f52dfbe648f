//! The secret that a request must show.

use std::fmt;

use git_quorum_core::id::Digest;
use git_quorum_repository::signer::{SignerError, new_nonce};
use serde::{Deserialize, Serialize};

use super::origin;

/// 128 random bits in hexadecimal.
#[derive(Clone, Serialize, Deserialize)]
pub struct Token(String);

impl Token {
    pub fn random() -> Result<Self, SignerError> {
        Ok(Self(new_nonce()?.to_string()))
    }

    /// Returns the path below which this token opens pages.
    pub fn path(&self) -> String {
        format!("/{self}")
    }

    /// Returns the address of the first of these pages.
    pub fn url(&self, port: u16) -> String {
        format!("{}{}/", origin(port), self.path())
    }

    /// Compares digests, so that the time of a refusal reveals nothing about the token.
    pub fn matches(&self, shown: &str) -> bool {
        !shown.is_empty() && Digest::of(shown.as_bytes()) == Digest::of(self.0.as_bytes())
    }
}

impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
