//! How the versions of a change relate, and which of them can still be decided. Reads only the ledger.

pub mod clearance;
pub mod decided_value;
pub mod for_person;
pub mod inherited;
pub mod model_reviews;
pub mod notices;
pub mod open;
pub(crate) mod outsiders;
pub(crate) mod proposal_state;
pub mod replacements;
pub mod request_versions;
pub(crate) mod rivals;
pub(crate) mod second_person;
pub(crate) mod stacks;
