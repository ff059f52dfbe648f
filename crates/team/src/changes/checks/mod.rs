//! What the reports on checks, and the tests themselves, say about a change.

pub mod by_hand;
pub(crate) mod ci_cause;
pub(crate) mod disputes;
pub(crate) mod earlier_failures;
pub mod early_success;
pub mod failures;
pub mod giving_way;
pub mod no_result;
pub mod retry;
pub(crate) mod test_edits;
pub(crate) mod test_files;
pub mod test_result;
pub mod unusual_passes;
