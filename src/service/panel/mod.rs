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
mod history;
mod main_checks;
mod notify;
mod preflight;
pub(crate) mod proof;
pub(crate) mod report;
mod reviews;
mod round;
mod seats;
pub(crate) mod serve;
pub(crate) mod settings;
pub(crate) mod slots;
mod testers;

pub(crate) use by_hand::{ByHand, review_by_program};
pub(crate) use preflight::{check_settings, log_in};
pub(crate) use proof::{Proof, Trial};
pub(crate) use report::{Report, context_of_panel};
pub(crate) use serve::{PanelEvent, PanelNews, Serve, serve};
