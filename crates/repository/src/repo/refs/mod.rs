//! Reads refs, and moves them in transactions. Knows nothing of what a ref is for.

pub(super) mod checked_out;
mod files;
pub(super) mod hold;
mod list;
pub(super) mod lookup;
mod packed;
pub(super) mod stand_in;
mod stray_files;
pub(super) mod symbolic;
mod tables;
pub(super) mod temporary;
pub(super) mod transaction;

pub(crate) use list::RefValue;
pub(super) use list::check_ref_name;
pub use list::valid_ref_name;
