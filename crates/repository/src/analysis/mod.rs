//! Views of a team that decide nothing: its choreography, what its reviewers did, and whether
//! honest review pays. Pure functions. No rule, gate or vote reads them.

pub mod absences;
pub mod flow;
pub mod game;
pub mod reviewers;
