//! What the dashboard shows, as plain data. All of it is a projection of the status of changes, and
//! of the files that a panel writes about itself. Nothing here signs, fetches or writes.

pub(crate) mod board;
pub(crate) mod change;
mod design;
pub(crate) mod history;
pub(crate) mod progress;
mod reader;
mod sensor;
pub(crate) mod transcript;

pub(crate) use reader::Reader;
