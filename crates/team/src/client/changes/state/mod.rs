//! Where each change stands, why, and whose turn it is.

pub(crate) mod alerts;
pub mod authors_in_turn;
mod check_steps;
pub(crate) mod conflicts;
pub mod dormant;
pub mod former_members;
pub mod lost;
mod lost_to;
pub mod next;
pub mod objection;
pub mod open_steps;
pub mod origins;
pub mod outvotable;
pub mod pending;
pub mod progress;
pub mod proposal;
pub(super) mod proposal_state;
pub mod proposal_step;
pub(crate) mod rivals;
mod stack_status;
pub mod stacks;
pub mod standing_out;
pub mod status;
pub mod stopped;
pub(crate) mod unreviewed;
pub mod versions;
pub(crate) mod withheld;
