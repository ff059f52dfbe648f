//! The pages, one a file. The files that export nothing here are parts of pages.

mod board;
mod change;
mod design;
mod failure;
mod findings;
mod history;
mod index;
mod needs;
mod patch;
mod remarks;
mod sidebar;
mod status;
mod transcript;

pub use board::board;
pub use change::change;
pub use design::design;
pub use failure::{failure, not_found};
pub use history::history;
pub use index::index;
pub use transcript::{branch_log, transcript};
