//! Changes on their way to a protected ref: proposing, reading, judging and landing them.

pub(crate) mod alerts;
pub(crate) mod attention;
pub mod background;
mod branch;
pub(crate) mod branch_change;
pub(crate) mod by_hand;
pub(crate) mod bypass;
pub mod check;
pub(crate) mod cited_answers;
pub mod comment;
pub(crate) mod comments;
pub mod diff;
pub(crate) mod draft;
pub mod findings;
pub mod land;
pub(crate) mod last_word;
pub mod lost;
pub mod merged;
pub mod next;
pub(crate) mod no_result;
pub(crate) mod notices;
pub mod objection;
pub mod open_steps;
pub(crate) mod overruling;
mod own_merge;
pub(crate) mod owners_override;
pub(crate) mod pause;
pub mod pending;
pub(crate) mod progress;
pub mod proposal;
pub(crate) mod proposal_step;
pub mod propose;
mod propose_request;
mod proposed_value;
pub mod queue;
pub(crate) mod ref_standing;
pub(crate) mod renew;
pub(crate) mod renewable;
pub(crate) mod response;
pub mod review;
pub(crate) mod rivals;
pub mod show;
pub mod since;
mod squash;
mod squash_text;
mod stack;
mod stack_files;
pub(crate) mod stacking;
pub mod status;
pub(crate) mod stopped;
pub(crate) mod successor;
pub(crate) mod withdrawn;

// A released path.
#[doc(hidden)]
pub use super::overview;
