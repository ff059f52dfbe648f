//! Panels of scripted reviewers and testers, served by the real program.

mod mirror;
mod order;
