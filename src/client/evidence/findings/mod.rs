//! Collects the findings of an examination. Nothing else decides what needs attention.

pub(super) mod changes;
pub(super) mod ledger;
pub(super) mod refs;
