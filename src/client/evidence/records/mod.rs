//! The record of each merge: who wrote, approved and merged it, and what was irregular about it
//! (`ledger-spec/records.md`). Every format of the audit shows these records, and so does `why`.
//!
//! In direct mode, each landed change counts as a merge. All texts here are untrusted.

pub(crate) mod approvers;
pub(crate) mod checks;
pub(crate) mod defects;
mod exceptions;
mod moved_line;
mod observations;
pub(crate) mod record;
pub(crate) mod recorder;
mod search;
