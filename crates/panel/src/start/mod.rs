//! `start` and `stop`: a panel, a gate and a service for one person (ADR 0017).
//!
//! `create.rs` builds a new ledger in a draft directory, which one rename makes a panel. Every later
//! step compares what is wanted with what exists. So an interrupted run can be repeated.

mod amend;
mod announce;
mod attach;
mod authority;
mod cause;
mod charter;
mod command;
mod comparison;
mod copies;
mod create;
mod detect;
mod document;
mod environment;
mod first_value;
mod forge;
mod guarded_paths;
mod inheritance;
mod instructions;
mod locate;
mod lost_entries;
mod machines;
mod main_branch;
mod moving;
mod names;
mod naming;
mod own_clone;
mod owner;
mod owners;
mod request;
mod running;
mod stop;
mod subject;
mod team;
mod trial_log;
mod update;

pub(crate) use command::{Started, start};
pub(crate) use comparison::show_ci;
pub(crate) use detect::{forge_remote, installed_presets, preset_and_model};
pub(crate) use forge::access::{Access, PLAN_ADVICE};
pub(crate) use forge::address::note_on_mirror;
pub(crate) use forge::advice::Advice;
pub(crate) use forge::ci::CiOverview;
pub(crate) use forge::doctor::{ExaminedForge, examine_forge};
pub(crate) use forge::maintainers::OWN_ACCOUNT_ADVICE;
pub(crate) use forge::request_mode::RequestMode;
pub(crate) use forge::status_source::StatusSource;
pub(crate) use guarded_paths::unguarded_paths;
pub(crate) use locate::dashboard_of;
pub(crate) use machines::Team;
pub(crate) use machines::local::OwnMachine;
pub(crate) use machines::membership::{MachineChange, change_machines};
pub(crate) use machines::settings::{SettingsChange, change_settings};
pub(crate) use moving::departure::finish_moves;
pub(crate) use moving::export::export;
pub(crate) use request::{AppOptions, BranchOptions, Person, RequestOptions, Site, Start};
pub(crate) use running::rule_text;
pub(crate) use stop::{remove, stop};
