//! Panels: members whose reviews and checks come from programs (`ledger-spec/steps.md`,
//! "Panels").
//!
//! A panel runs the same loop as a member, but without a key. After each tick it compares the
//! ledger with the results of its jobs. That gives the jobs to start and the statements to sign, so
//! a crash at any moment loses only running jobs. A member gets a tick of its own when it has
//! something to sign.

mod by_hand;
mod cache;
mod checks;
mod directory;
mod health;
mod history;
mod main_checks;
mod memory;
pub(crate) mod mirror;
mod notify;
mod preflight;
mod proof;
mod reviews;
mod round;
mod seats;
mod serve;
mod settings;
mod signed;
mod slots;
mod supervisor;
mod testers;

pub(crate) use by_hand::{ByHand, review_by_program};
pub(crate) use health::{Health, MainCheck, ReviewerHealth, ReviewerState, RunningJob, Usage};
pub(crate) use memory::Record;
pub(crate) use preflight::{check_settings, log_in};
pub(crate) use proof::{Proof, Trial};
pub(crate) use serve::{PanelEvent, PanelNews, Serve, serve};
pub(crate) use signed::SignedSettings;
pub(crate) use supervisor::{Report, Supervised, context_of_panel, supervise};
