//! The standings of changes, as each member needs to know them: tasks, and the end of a wait.

mod author_turn;
pub mod authors_in_turn;
mod change_tasks;
pub mod feedback;
mod member_turns;
pub mod next;
pub mod one_change;
pub mod progress;
pub mod standing_out;
pub mod task;
pub mod unanswered;
