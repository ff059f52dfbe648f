//! Lets several signers agree on the values of protected Git refs.

pub mod analysis;
pub mod audit;
pub mod cli;
pub mod client;
pub mod doctor;
pub mod fault;
pub mod gate;
pub mod install;
pub mod interrupt;
pub mod quote;
mod reader;
pub mod repo;
pub mod signer;
pub mod store;
pub mod wording;

use git_quorum_core::lazy_table;
pub use git_quorum_core::{charter, consensus, id, ledger, lines, mutation};
