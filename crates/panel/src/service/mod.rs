//! Panels, and the service that runs them for one person.
//!
//! Each directory uses only those after it: `daemon`, `dashboard`, `panel`, `forge`, `state`.

pub(crate) mod attention;
pub(crate) mod daemon;
pub(crate) mod dashboard;
pub(crate) mod forge;
pub(crate) mod health;
pub(crate) mod own_machine;
pub(crate) mod panel;
pub(crate) mod restore;
pub(crate) mod state;
pub(crate) mod takeover;
