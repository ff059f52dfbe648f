//! What the files of a project say about its tests, its CI and its tools.
//!
//! Nothing here runs a command of the project, or knows of ledgers and panels.

pub(crate) mod ci;
pub(crate) mod ecosystems;
pub(crate) mod files;
pub(crate) mod links;
pub(crate) mod patterns;
pub(crate) mod test_variables;
pub(crate) mod tool_settings;
