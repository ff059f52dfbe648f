//! The commands and texts that only a panel needs.
//!
//! The other commands reach a panel through the items below. In a program without the feature
//! `panel`, they come from `absent.rs`, and no clone has a panel on this machine.

mod interface;

pub(crate) use interface::{Panel, ProgramReview};

#[cfg(not(feature = "panel"))]
mod absent;
#[cfg(not(feature = "panel"))]
pub(crate) use absent::{
    Health, await_delivery, commands, export, finish_moves, has_directory, of_clone, prompt,
    remove, require, review, roster, stop_service, takeover,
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
    program_review::{prompt, review},
    stop::{export, has_directory, remove, stop_service},
};
