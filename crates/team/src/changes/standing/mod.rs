//! Where each change stands, and whose turn it is.

pub(crate) mod check_steps;
pub(crate) mod conflicts;
pub mod dormant;
pub(crate) mod forge_status;
pub mod lists;
pub mod lost;
pub(crate) mod lost_to;
pub(crate) mod missing_runs;
pub(crate) mod open_steps;
pub mod origins;
pub mod outvotable;
pub mod pending;
pub(crate) mod private_stack;
pub mod proposal;
pub(crate) mod stack_status;
pub mod status;
pub mod stopped;
pub(crate) mod tests_first;
pub(crate) mod unreviewed;
pub mod view;
pub(crate) mod way_back;
