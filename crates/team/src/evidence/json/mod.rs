//! What `verify`, `why` and `audit` print as JSON. Each view is a one-way conversion of an
//! examination or an explanation, and neither those nor the renderers import this module.

pub mod audit;
pub(crate) mod conclusions;
pub mod decision_row;
pub mod verify;
pub(crate) mod violations;
pub mod why;
