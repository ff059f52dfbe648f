//! The pages, one a file. The files that export nothing here are parts of pages.

mod board;
mod change;
mod changed_words;
mod controls;
mod design;
mod failure;
mod findings;
mod history;
mod index;
mod material;
mod needs;
mod patch;
mod remarks;
mod sidebar;
mod status;
mod transcript;
mod waiting;

pub use board::board;
pub use change::change;
pub use design::design;
pub use failure::{failure, not_found};
pub use history::history;
pub use index::index;
pub use transcript::{branch_log, transcript};
pub use waiting::{headline, waiting};
