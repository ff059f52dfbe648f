//! Runs the service's rules in virtual time (`docs/internals/simulator.md`).

mod panel;
mod requests;
