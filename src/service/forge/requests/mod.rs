//! Pull requests: a panel proposes them, posts what the quorum says, and records their merges.
//!
//! A `visit` reads the forge into a `view`. The pure `reconciler` compares that with the ledger,
//! and plans what the members sign and what the next visit writes. `running` drives this loop.

pub(crate) mod actions;
pub(crate) mod attempts;
mod history;
pub(crate) mod reader;
pub(crate) mod reconciler;
mod running;
mod settings;
mod signing;
pub(crate) mod view;
mod visit;

pub(crate) use reconciler::{CheckedHead, LiveProposal};
pub(crate) use running::{Requests, Step};
pub(crate) use settings::{CI_CHECK, RequestSettings, STATUS};
pub(crate) use signing::SigningPlan;
pub(crate) use view::LABEL;
