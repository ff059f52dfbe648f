//! Turns the facts of an examination into findings, each with its class and its words. Nothing else
//! decides what needs attention.

pub(super) mod changes;
pub(super) mod charters;
pub(super) mod ledger;
pub(crate) mod model;
pub(super) mod names;
pub(super) mod refs;
