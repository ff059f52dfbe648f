//! Keeps credentials out of the ledger, which holds a text for ever and may be published.
//!
//! | the text comes from | what is masked | file |
//! | --- | --- | --- |
//! | a member | credentials of a known format | `member_texts.rs` |
//! | a check or a reviewer program | also its variables, and words that look random | `output.rs` |
//!
//! A commit cannot be masked, so `in_commits.rs` only finds its credentials, and `propose` stops.

mod addresses;
mod in_commits;
mod known;
mod member_texts;
mod output;
mod tokens;

pub(crate) use in_commits::{Credential, credentials_in};
pub use known::has_known_credential;
pub(crate) use member_texts::{MemberTexts, mask};
pub use output::{SecretValues, is_name_of_secret, mask_suspected};

/// What stands in place of a credential.
const MASK: &str = "***";
