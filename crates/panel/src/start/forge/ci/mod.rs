//! The forge's CI in `start` and `doctor`: what the project has, what the owner chooses to wait
//! for, and what follows from both (`docs/panels/reference/forge-setup.md`, "The forge's CI").

mod choice;
mod overview;
mod questions;
mod survey;
#[cfg(test)]
mod tests;
mod warnings;

pub(crate) use choice::CiChoice;
pub use overview::CiOverview;
pub(crate) use questions::choose;
pub(crate) use survey::CiSurvey;
pub(crate) use warnings::warnings;
