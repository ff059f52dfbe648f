//! Panels: members whose reviews and checks come from programs (`ledger-spec/steps.md`,
//! "Panels").
//!
//! `survey` reads the ledger and the panel's memory, and the pure `planner` says what to do about
//! them. `executor` does that, through `jobs` and `members`, and then waits at its `queue`. `runner`
//! gives each panel a thread. A crash at any moment loses only running jobs.

mod by_hand;
mod cache;
mod executor;
mod forge_duties;
mod guards;
mod jobs;
mod keys;
mod main_branch;
pub(crate) mod members;
mod model_marks;
pub(crate) mod opening;
mod overlaps;
pub(crate) mod planner;
mod preflight;
pub(crate) mod proof;
mod proxy_logins;
mod publisher;
mod queue;
pub(crate) mod readiness;
mod repetition;
pub(crate) mod report;
mod runner;
mod serve;
pub(crate) mod settings;
pub(crate) mod ssh_agent;
mod survey;
pub(crate) mod team_settings;
mod test_run;
mod testers;
mod waiters;
mod watchdog;

pub use by_hand::{ByHand, review_by_program};
pub(crate) use executor::{LoopEnd, Panel, Polling};
pub(crate) use preflight::{check_settings, log_in};
pub use proof::Trial;
pub(crate) use proof::{Proof, try_reviewers};
pub(crate) use proxy_logins::ProxyLogins;
pub(crate) use publisher::Publisher;
pub(crate) use queue::{Wake, Waker};
pub use report::Report;
pub(crate) use report::{TriedNow, context_of_panel};
pub(crate) use runner::{Link, Runner, Wakers};
pub use runner::{PanelEvent, PanelNews, Serve};
pub use serve::{serve, serve_models};
pub(crate) use watchdog::unlock_repositories;
