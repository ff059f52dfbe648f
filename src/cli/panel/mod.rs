//! The commands and texts that only a panel needs.
//!
//! The other commands reach a panel through the items below. In a program without the feature
//! `panel`, they come from `absent.rs`, and no clone has a panel on this machine.

mod interface;

pub(crate) use interface::{ModelProposal, Panel, ProgramReview};

#[cfg(not(feature = "panel"))]
mod absent;
#[cfg(not(feature = "panel"))]
pub(crate) use absent::{
    Health, ModelThread, add_model, await_delivery, commands, export, finish_moves, has_directory,
    of_clone, offer_model, prompt, remove, require, review, roster, set_up_models, stop_service,
    takeover, voting_reviewers,
};

#[cfg(feature = "panel")]
pub(crate) mod commands;
#[cfg(feature = "panel")]
mod doctor;
#[cfg(feature = "panel")]
mod forge_wait;
#[cfg(feature = "panel")]
mod home;
#[cfg(feature = "panel")]
mod local;
#[cfg(feature = "panel")]
mod model_thread;
#[cfg(feature = "panel")]
mod models;
#[cfg(feature = "panel")]
mod person;
#[cfg(feature = "panel")]
mod program_review;
#[cfg(feature = "panel")]
mod stop;
#[cfg(feature = "panel")]
pub(crate) mod texts;
#[cfg(feature = "panel")]
pub(crate) use self::{
    forge_wait::await_delivery,
    local::{Health, finish_moves, of_clone, require, roster, takeover},
    model_thread::ModelThread,
    models::{add_model, offer_model, set_up_models, voting_reviewers},
    program_review::{prompt, review},
    stop::{export, has_directory, remove, stop_service},
};
