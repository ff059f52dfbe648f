//! Searches under charters of format version 3: objections, override, and renewals by anybody.

mod game;
mod habits;
mod promises;
mod searches;
pub mod team;
