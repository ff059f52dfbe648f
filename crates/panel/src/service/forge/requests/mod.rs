//! Pull-request mode: a panel proposes requests, posts what the quorum says, and records merges.
//!
//! A `visit` reads the forge into a `view`. The pure `reconciler` compares that with the ledger, and
//! plans what the members sign and what the next visit writes. The `tracker` holds both in between.

mod actions;
mod attempts;
mod ci_reader;
mod command;
mod conversation;
mod conversation_reader;
mod failures;
pub(super) mod history;
pub(crate) mod marker;
mod merge_reader;
mod near_miss;
mod reader;
pub(crate) mod reconciler;
mod settings;
mod signing;
pub(crate) mod tracker;
mod verb;
pub(crate) mod view;
pub(super) mod visit;
mod waits;

pub(crate) use reconciler::{CheckedHead, LiveProposal, layout, markdown};
pub use settings::STATUS;
pub(crate) use settings::{CI_CHECK, CiRule, MAINTAINER_REQUIREMENT, OutsideCi, RequestSettings};
pub(crate) use signing::SigningPlan;
pub(crate) use view::LABEL;
