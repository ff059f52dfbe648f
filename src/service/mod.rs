//! Panels, and the service that runs them for one person.
//!
//! Each directory uses only those after it: `preview`, `start`, `daemon`, `dashboard`, `panel`,
//! `requests`, `mirror`, `state`, `reviewer`.

pub(crate) mod attention;
pub(crate) mod daemon;
pub(crate) mod dashboard;
pub(crate) mod health;
pub(crate) mod mirror;
pub(crate) mod panel;
pub(crate) mod preview;
pub(crate) mod requests;
pub(crate) mod restore;
pub(crate) mod reviewer;
pub(crate) mod start;
pub(crate) mod state;
pub(crate) mod takeover;
