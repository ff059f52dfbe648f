//! `start` and `stop`: a panel, a gate and a service for one person
//! ([ADR 0017](../../../docs/internals/adr/0017-one-person.md)).
//!
//! `create.rs` builds a new ledger in a draft directory, which one rename makes a panel. Every later
//! step compares what is wanted with what exists. So an interrupted run can be repeated.

mod amend;
mod announce;
mod attach;
mod cause;
mod charter;
mod ci;
mod command;
mod comparison;
mod connection;
mod copies;
mod create;
mod departure;
mod detect;
mod document;
mod ecosystems;
mod environment;
mod expected_ci;
mod export;
mod export_file;
mod forge_access;
mod forge_address;
mod forge_copy;
mod forge_doctor;
mod forge_token;
mod import;
mod instructions;
mod links;
mod locate;
mod lost_entries;
mod mode;
mod move_claim;
mod moved_lfs;
mod moved_settings;
mod names;
mod naming;
mod offer;
mod own_clone;
mod own_request;
mod owner;
mod owners;
mod patterns;
mod project;
mod rename;
mod request;
mod request_mode;
mod request_table;
mod running;
mod stop;
mod team;
mod tool_settings;
mod trial_log;
mod update;

pub(crate) use ci::{CiCommand, Coverage, Purpose};
pub(crate) use command::{Started, start};
pub(crate) use comparison::show_ci;
pub(crate) use departure::finish_moves;
pub(crate) use detect::{forge_remote, installed_presets, preset_and_model};
pub(crate) use export::export;
pub(crate) use forge_access::{Access, token_advice};
pub(crate) use forge_address::note_on_mirror;
pub(crate) use forge_doctor::examine_forge;
pub(crate) use locate::dashboard_of;
pub(crate) use request::{Person, RequestOptions, Site, Start};
pub(crate) use request_mode::RequestMode;
pub(crate) use running::rule_text;
pub(crate) use stop::{Stopped, remove, stop};
