//! Reports on checks, and what they and their tests say about a change.

pub(crate) mod by_hand;
pub mod check;
pub(crate) mod earlier_failures;
pub(crate) mod giving_way;
pub(crate) mod no_result;
pub(crate) mod retry;
pub(crate) mod test_edits;
mod test_files;
pub(crate) mod test_result;
