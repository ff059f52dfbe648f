//! Questions, and the answers that members decide on.

pub mod ask;
pub(crate) mod closed;
pub mod list;
