//! Builds the patch between two trees, for everybody who reads a change.
//!
//! The changed files come from the walk that also computes the digest of a change. libgit2 compares
//! their bytes outside any repository, so no attribute or setting can hide a line. `git` only
//! matches pathspecs and suggests renames.
//!
//! Knows nothing of what the trees are for.

mod escape;
mod file;
mod files;
mod history_only;
mod numbered;
mod render;
mod revision;
#[cfg(test)]
mod tests;

pub use escape::visible;
pub use file::FileChange;
pub use files::{Patch, Pathspecs};
pub use history_only::{HistoryLimits, HistoryOnly};
pub use numbered::{LineKind, NumberedFile, NumberedLine};
pub use render::TextOptions;
pub use render::{Coverage, FileStat};
pub use revision::Span;
