//! Runs the service's driver, reconciler, planner and members in virtual time
//! (`docs/internals/simulator.md`).
//!
//! `panel` has the machine of a panel, and `forge` has the models of Git and the forge. `direct` and
//! `requests` put them together for the two modes. `team` has members with separate keys.

mod direct;
mod forge;
mod panel;
mod requests;
mod team;
mod truth;
