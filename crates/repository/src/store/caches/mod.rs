//! What a clone remembers to save work. Deleting it changes no verdict.

pub(super) mod cache;
pub(super) mod layer_access;
pub(super) mod layer_file;
pub(super) mod merge_cache;
mod recall;
pub(super) mod snapshot;
pub(super) mod spill;
