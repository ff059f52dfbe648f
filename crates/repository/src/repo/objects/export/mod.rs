//! Writes the files of a commit into a directory, with those of submodules and of Git LFS.

mod budget;
mod conversions;
pub(in crate::repo) mod files;
pub(in crate::repo) mod lfs;
pub(in crate::repo) mod listing;
mod submodules;
pub(in crate::repo) mod whole;
