//! The standings of changes, as each member needs to know them: tasks, and the end of a wait.

pub mod authors_in_turn;
pub mod feedback;
pub mod next;
pub mod progress;
pub mod standing_out;
pub mod unanswered;
