//! `start` and `stop`: a panel, a gate and a service for one person (ADR 0017).
//!
//! `create.rs` builds a new ledger in a draft directory, which one rename makes a panel. Every later
//! step compares what is wanted with what exists. So an interrupted run can be repeated.

mod amend;
mod announce;
mod attach;
mod authority;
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
mod locate;
mod lost_entries;
mod machines;
mod main_branch;
mod models;
mod moving;
mod names;
mod naming;
mod own_clone;
mod owner;
mod owners;
mod request;
mod running;
pub(crate) mod standing_rejections;
mod stop;
mod team;
mod trial_log;
mod update;

pub use command::{Started, start};
pub use comparison::show_ci;
pub(crate) use detect::{forge_remote, installed_presets, preset_and_model};
pub use forge::access::{Access, PLAN_ADVICE};
pub use forge::address::note_on_mirror;
pub use forge::advice::Advice;
pub use forge::ci::CiOverview;
pub use forge::doctor::{ExaminedForge, examine_forge};
pub use forge::maintainers::OWN_ACCOUNT_ADVICE;
pub use forge::request_mode::RequestMode;
pub use forge::status_source::StatusSource;
pub use guarded_paths::unguarded_paths;
pub use locate::dashboard_of;
pub use machines::Team;
pub use machines::local::OwnMachine;
pub use machines::membership::{MachineChange, change_machines};
pub use machines::settings::{SettingsChange, change_settings};
pub use models::{TeamModels, installed_model, is_about_models};
pub use moving::departure::finish_moves;
pub use moving::export::export;
pub use request::{AppOptions, BranchOptions, Person, RequestOptions, Site, Start};
pub use running::rule_text;
pub use stop::{remove, stop};
