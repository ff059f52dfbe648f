//! The views that releases have promised to programs. Each is a one-way conversion of an
//! examination or an explanation, and neither those nor the renderers import this module.

pub mod audit;
pub(crate) mod conclusions;
pub mod decision_record;
pub mod verify;
pub mod violations;
pub mod why;
