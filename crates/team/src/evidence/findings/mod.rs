//! Turns the facts of an examination into findings, each with its class. Nothing else decides what
//! needs attention. Their words are in `wording/`.

pub(super) mod changes;
pub(super) mod charters;
pub(crate) mod doubts;
pub mod index;
pub mod kind;
pub(super) mod ledger;
pub mod model;
pub(super) mod names;
pub(super) mod refs;
pub(super) mod rejections;
