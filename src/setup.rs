//! Creates keys and ledgers, and joins a ledger from a clone.

#[doc(inline)]
pub use crate::{
    charter::{Member, MemberKind, MemberName, RefPattern},
    client::charter::file::{RulesInput, assemble, parse_pattern},
    client::setup::init::{Founded, Init, init},
    client::setup::join::{Join, Joined, join},
    client::setup::keygen::keygen,
    client::{parse_name, public_key},
    signer::new_nonce,
};
