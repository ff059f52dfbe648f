//! The line that tells coding agents how changes get in, in the files that their programs read.

pub mod agent_line;
pub mod claude_settings;
mod files;
mod first_change;
mod subject;

pub use files::{Guidance, Instructed, commit, preview, remove};
pub use first_change::{FirstChange, propose_line};
