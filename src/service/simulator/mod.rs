//! Runs the service's driver, reconciler, planner and members in virtual time
//! (`docs/internals/simulator.md`).
//!
//! `panel` has the machine of a panel, and `forge` has the models of Git and the forge. `direct` and
//! `requests` put them together for the two modes.

mod direct;
mod forge;
mod panel;
mod requests;
mod truth;
