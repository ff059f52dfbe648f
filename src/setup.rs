//! Creates keys and ledgers, and joins a ledger from a clone.

#[doc(inline)]
pub use git_quorum_core::charter::{Member, MemberKind, MemberName, RefPattern};
#[doc(inline)]
pub use git_quorum_repository::signer::new_nonce;
#[doc(inline)]
pub use git_quorum_team::{
    client::charter::file::{RulesInput, assemble, parse_pattern},
    client::setup::init::{Founded, Init, init},
    client::setup::join::{Join, Joined, join},
    client::setup::keygen::keygen,
    client::{parse_name, public_key},
};
