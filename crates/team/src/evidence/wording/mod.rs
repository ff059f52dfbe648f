//! The sentences of the audit: pure functions from its typed facts to text, which can contain
//! untrusted parts. They are in the client because the library's released views hold sentences too.

pub mod doubts;
pub mod findings;
pub mod handovers;
pub(crate) mod incidents;
pub mod labels;
pub mod limits;
pub mod phrases;
pub mod rows;
pub mod rules;
pub mod terms;
pub(crate) mod violations;
