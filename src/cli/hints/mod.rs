//! The next step as a hint for people, and as a command line for people and programs.

mod errors;
mod forge;
mod steps;
#[cfg(test)]
mod tests;

pub use errors::{after, usual};
pub use steps::{choices, repeat_advice, step, withdraw_command};
