//! What the files of a project say about its tests, its CI and its tools.
//!
//! Nothing here runs a command of the project, or knows of ledgers and panels.

pub mod cause;
pub mod ci;
pub(crate) mod ecosystems;
pub mod files;
pub mod links;
pub mod patterns;
pub mod test_output;
pub mod test_variables;
pub mod tool_settings;
