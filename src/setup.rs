//! Creates keys and ledgers, and joins a ledger from a clone.

#[doc(inline)]
pub use git_quorum_core::charter::{Member, MemberKind, MemberName, RefPattern};
#[doc(inline)]
pub use git_quorum_repository::signer::new_nonce;
#[doc(inline)]
pub use git_quorum_team::charter::file::{RulesInput, assemble, parse_pattern};
pub use git_quorum_team::setup::init::{Founded, Init, init};
pub use git_quorum_team::setup::join::{Join, Joined, join};
pub use git_quorum_team::setup::keygen::keygen;
pub use git_quorum_team::{parse_name, public_key};
