//! What is known, as plain data. Views read a [`Session`](super::Session); they do no network and
//! change nothing.

pub mod attest;
pub mod audit;
pub mod certificate;
pub mod charter;
pub mod charter_import;
pub(in crate::client) mod closed_question;
pub mod compare;
pub mod diff;
pub mod dossier;
pub mod entry;
mod excerpt;
pub mod export;
pub mod fault;
pub mod faults;
pub mod log;
pub mod lost;
pub mod merged;
pub mod next;
pub mod objection;
pub mod open_steps;
pub mod proof;
pub mod proposal;
pub(super) mod proposal_step;
pub mod question;
pub mod queue;
pub(in crate::client) mod remarks;
mod rivals;
pub(in crate::client) mod said;
pub mod show;
pub mod since;
pub mod status;
mod successor;
pub mod verify;
pub mod why;
