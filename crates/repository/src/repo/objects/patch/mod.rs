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

pub(crate) use escape::visible;
pub(crate) use file::FileChange;
pub(crate) use files::{Patch, Pathspecs};
pub(crate) use history_only::{HistoryLimits, HistoryOnly};
pub(crate) use numbered::{LineKind, NumberedFile, NumberedLine};
pub use render::{Coverage, FileStat};
pub(crate) use render::{PatchText, TextOptions};
pub(crate) use revision::Span;
