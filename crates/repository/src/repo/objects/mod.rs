//! Reads and writes objects, and computes with them: ancestry, changes, merges, bundles.
//!
//! [`Objects`] is the object database of a repository. Nothing here moves a ref.

pub(super) mod ancestry;
mod attributes;
pub(super) mod blame;
pub(super) mod blobs;
pub(super) mod bundle;
pub(super) mod carry;
pub mod change;
pub mod changed_lines;
mod commit_cache;
mod commits;
mod conflict_markers;
mod database;
pub(super) mod export;
mod fingerprint;
mod git_conflicts;
pub(super) mod graph;
mod hashed_blobs;
pub mod history;
mod history_bundle;
mod known_digests;
pub(super) mod links;
pub(super) mod lock_files;
pub(crate) mod merge;
mod outline;
mod packing;
pub mod patch;
mod paths;
mod reach;
pub mod readable_change;
mod rev_list;
mod single_file;
pub mod stacks;
pub(super) mod submodule_pointers;
pub(crate) mod text_merge;
mod tree;

pub(crate) use database::blob_id;
pub use database::{Object, ObjectKind, Objects, commit_id};
