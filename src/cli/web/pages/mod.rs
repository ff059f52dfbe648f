//! The pages, one a file. The files that export nothing here are parts of pages.

mod annotation;
mod board;
mod change;
mod changed_words;
mod controls;
mod design;
mod failure;
mod file;
mod findings;
mod history;
mod index;
mod latest_words;
mod material;
mod needs;
mod patch;
mod remarks;
mod sidebar;
mod status;
mod transcript;
mod waiting;
mod white_space;

pub(crate) use board::board;
pub(crate) use change::change;
pub(crate) use design::design;
pub(crate) use failure::{failure, not_found};
pub(crate) use history::history;
pub(crate) use index::index;
pub(crate) use transcript::{branch_log, transcript};
pub(crate) use waiting::{headline, waiting};
