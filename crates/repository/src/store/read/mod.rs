//! Reads lanes into a judged ledger.

pub(super) mod budget;
pub(super) mod incoming;
pub(super) mod inherited;
pub(super) mod load;
pub(super) mod loaded;
pub(super) mod other_copy;
mod read_ahead;
mod reading;
pub(super) mod stamps;
mod walk;
