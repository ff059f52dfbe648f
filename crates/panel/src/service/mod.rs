//! Panels, and the service that runs them for one person.
//!
//! Each directory uses only those after it: `daemon`, `dashboard`, `panel`, `forge`, `state`.

pub mod attention;
pub mod daemon;
pub mod dashboard;
pub mod forge;
pub mod health;
pub mod own_machine;
pub mod panel;
pub mod pause;
pub(crate) mod replaced_design;
pub(crate) mod restore;
pub mod state;
pub mod takeover;
