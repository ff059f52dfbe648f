//! Everything that a member, an observer or an auditor of a ledger can do.
//!
//! A caller opens a [`Session`] to read a ledger, a [`Writer`] to sign as a member, or a
//! [`Participant`] for either. Each operation returns an [`Answer`] with plain data, or an [`Error`]
//! with a stable [`Code`]. This crate reads no argument, environment variable or terminal: the
//! caller passes a [`Context`].
//!
//! Any release may change this crate. Programs use `git-quorum`.
#![warn(unreachable_pub)]
#![allow(
    missing_docs,
    reason = "most items are public only for our other crates"
)]

pub mod agent_program;
mod answer;
pub mod approver;
pub mod background;
pub mod branch_trial;
mod bypass;
mod change_step;
pub mod changes;
pub mod charter;
pub mod ci_change;
mod clock;
mod code;
mod context;
pub mod delivery;
pub mod design;
pub mod detection;
pub mod entry;
pub mod error;
pub mod evidence;
pub mod excerpt;
pub mod file;
pub mod hints;
pub mod host;
mod input;
pub mod instructions;
mod list;
pub mod logs;
pub mod masking;
pub mod network;
pub mod note;
pub mod overview;
mod pasted_key;
pub mod questions;
pub mod reviewer_answer;
pub mod runtime;
mod schema;
pub mod session;
pub mod setup;
mod withdrawn_question;

pub use answer::{Answer, Outcome};
pub use bypass::Bypass;
pub use clock::{Clock, SystemClock};
pub use code::{Code, Exit, Retry};
pub use context::{Context, Terminal, WriteOptions};
pub use error::{Error, Result};
pub use git_quorum_core::consensus::Timers;
pub use git_quorum_owners::{Effect, Place, Remark};
pub use git_quorum_repository::time::{parse_date, rfc3339};
pub use input::{parse_name, public_key};
pub use list::{Bounded, SHOWN};
pub use note::{CharterWarning, Note, describe_lane_event};
pub use note::{describe_refused_proposal, replace_refused};
pub use pasted_key::pasted_key;
pub(crate) use runtime::seen_tasks::SeenTasks;
pub use session::identity::Identity;
pub use session::identity::check_may_judge;
pub use session::identity::own_sign_state;
pub use session::participant::Participant;
pub use session::remote::{GitRemote, Remote};
pub use session::settings::configured_owner;
pub use session::workspace::{MemberClone, Workspace};
pub use session::writer::Writer;
pub use session::{Session, check_whole, choose_remote, pinned_ledger, usual_remote};
