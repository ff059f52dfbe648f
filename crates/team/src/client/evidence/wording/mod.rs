//! The sentences of the audit: pure functions from its typed facts to text, which can contain
//! untrusted parts. They are in the client because the library's released views hold sentences too.

pub(crate) mod findings;
pub(crate) mod handovers;
pub(crate) mod incidents;
pub(crate) mod labels;
pub(crate) mod limits;
pub(crate) mod phrases;
pub(crate) mod rows;
pub(crate) mod rules;
pub(crate) mod terms;
pub(crate) mod violations;
