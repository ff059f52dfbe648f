//! Where each change stands, why, and whose turn it is.

pub(crate) mod alerts;
pub(crate) mod authors_in_turn;
pub(crate) mod conflicts;
pub(crate) mod dormant;
pub(crate) mod former_members;
pub mod lost;
mod lost_to;
pub mod next;
pub mod objection;
pub mod open_steps;
pub(crate) mod origins;
pub(crate) mod outvotable;
pub mod pending;
pub(crate) mod progress;
pub mod proposal;
pub(super) mod proposal_state;
pub(crate) mod proposal_step;
pub(crate) mod rivals;
pub(crate) mod standing_out;
pub mod status;
pub(crate) mod stopped;
pub(crate) mod unreviewed;
pub(crate) mod versions;
