//! One review by a program: what it gets, how it runs, and what its answer means
//! (`docs/panels/reference/reviewer-contract.md`).
//!
//! Our code derives the verdict. Anything but a well-formed answer is no result.

mod answer_schema;
mod briefing;
mod conclusion;
mod conventions;
mod design;
pub(crate) mod endpoint;
pub(crate) mod export;
mod facts;
pub(crate) mod finding_likeness;
mod fingerprint;
pub(crate) mod inherited_findings;
pub(crate) mod isolation;
pub(crate) mod lock_files;
mod material;
pub(crate) mod no_result;
mod notebook;
mod output;
pub(crate) mod patch_only;
pub(crate) mod preset;
pub(crate) mod program;
pub(crate) mod prompt;
mod readable_files;
mod readable_patch;
pub(crate) mod reading;
pub(crate) mod rules;
mod secrets;
pub(crate) mod settings;
mod version;
