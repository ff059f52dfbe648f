//! Takes each turn to its holder: an author's to its agent, and a person's to her desktop
//! (`ledger-spec/duties.md`, "Delivering turns").
//!
//! The [`Courier`] runs in a watcher, and reads whose turn it is. `rules` decides what to do about an
//! author's turn, and `conversations` does it. Claude Code's hook only waits at a `mailbox`.

mod conversations;
mod courier;
mod desktop;
pub mod mailbox;
mod resume;
mod rules;
#[cfg(test)]
mod simulator;

pub use courier::Courier;
pub use resume::ResumeCommand;
