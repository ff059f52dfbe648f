//! Keeps credentials out of the ledger, which holds a text for ever and may be published.
//!
//! | the text comes from | what is masked | file |
//! | --- | --- | --- |
//! | a member | credentials of a known format | `member_texts.rs` |
//! | a check or a reviewer program | also its variables, and words that look random | `output.rs` |
//!
//! A commit cannot be masked, so `in_commits.rs` and `secret_files.rs` only find its credentials,
//! and `propose` stops.

mod addresses;
mod escapes;
mod in_commits;
mod known;
mod member_texts;
mod output;
mod secret_files;
mod tokens;

pub(crate) use in_commits::{Credential, credentials_in};
pub use known::has_known_credential;
pub(crate) use member_texts::{MemberTexts, mask};
pub use output::{SecretValues, is_name_of_secret, mask_suspected};
pub(crate) use secret_files::{has_name_for_secrets, has_values};

/// What stands in place of a credential.
const MASK: &str = "***";
