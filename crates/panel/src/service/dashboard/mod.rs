//! What the dashboard shows, as plain data. All of it is a projection of the status of changes, and
//! of the files that a panel writes about itself. Nothing here signs, fetches or writes.

pub mod annotations;
pub mod board;
pub mod change;
mod design;
pub mod folded;
pub mod history;
pub mod model_summary;
pub mod progress;
mod reader;
mod sensor;
pub mod transcript;
pub mod waiting;

pub use reader::Reader;
