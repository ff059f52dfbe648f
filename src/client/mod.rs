//! Everything that a member, an observer or an auditor can do, as a library.
//!
//! A program opens a [`Session`] to read a ledger, a [`Writer`] to sign as a member, or a
//! [`Participant`] for either. It calls *actions* ([`actions`]) and reads *views* ([`views`]).
//! Each returns an [`Answer`] with plain data, or an [`Error`] with a stable [`Code`].
//!
//! Inputs are values. This module knows no command line, no environment variable, no working
//! directory and no terminal, and it holds no process-wide state: the caller passes a [`Context`].
//! `examples/orchestrator.rs` is a complete program.

pub mod actions;
mod answer;
mod bound;
pub mod charter_edit;
pub mod charter_file;
pub mod charter_first_check;
mod charter_mistake;
mod charter_warnings;
pub mod charter_workflow;
mod clock;
mod closing;
mod code;
mod context;
mod error;
mod file;
mod going_on;
mod identity;
mod input;
mod landing_account;
mod list;
mod missing_refs;
mod next_step;
mod note;
pub mod owed;
mod participant;
mod ref_choice;
mod remembered;
mod remote;
mod schema;
mod seen;
mod session;
mod time;
mod timer_file;
mod timers;
pub mod views;
mod watch_mark;
mod workspace;
mod writer;

pub use answer::{Answer, Outcome};
pub use charter_warnings::charter_warnings;
pub use clock::{Clock, SystemClock};
pub use code::{Code, Exit, Retry};
pub use context::{Context, WriteOptions};
pub use error::{Error, Result};
pub use git_quorum_owners::{Effect, Place, Remark};
pub use identity::Identity;
pub use input::{parse_key, parse_name, public_key};
pub use list::{Bounded, SHOWN};
pub use next_step::{NextStep, Repeat, Replacement};
pub use note::{CharterWarning, Note, describe_lane_event};
pub use participant::{Observer, Participant};
pub use remote::{GitRemote, Remote};
pub use seen::SeenTasks;
pub use session::{Session, check_whole, choose_remote, find_id, pinned_ledger, usual_remote};
pub use time::{parse_date, rfc3339};
pub use timers::Timers;
pub use workspace::{MemberClone, Workspace};
pub use writer::Writer;
