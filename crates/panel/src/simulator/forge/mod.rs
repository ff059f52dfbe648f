//! A forge in memory, and the models through which the real driver reaches it.

mod api;
pub(crate) mod branch;
pub(crate) mod clone;
pub(crate) mod connection;
pub(crate) mod git;
pub(crate) mod page;
pub(crate) mod site;
pub(crate) mod tasks;
