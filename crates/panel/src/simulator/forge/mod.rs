//! A forge in memory, and the models through which the real driver reaches it.

mod api;
pub mod branch;
pub mod clone;
pub mod connection;
pub mod git;
pub mod page;
pub mod site;
pub mod tasks;
