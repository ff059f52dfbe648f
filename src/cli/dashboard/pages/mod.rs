//! The pages, one a file. `status.rs`, `patch.rs`, `remarks.rs` and `sidebar.rs` are parts of them.

mod board;
mod change;
mod failure;
mod history;
mod index;
mod patch;
mod remarks;
mod sidebar;
mod status;
mod transcript;

pub use board::board;
pub use change::change;
pub use failure::{failure, not_found};
pub use history::history;
pub use index::index;
pub use transcript::transcript;
