//! Which refs hold a ledger's entries and keep its commits.

mod archive;
pub(super) mod kept_chain;
pub(super) mod kept_refs;
pub(super) mod portable;
pub(super) mod proposal_refs;
pub(super) mod upgrade;
