//! Running commands on proposed files: trials by a reviewer, and checks that the charter names.

mod checker;
mod command;
mod due;
mod job;
mod trial;
mod turns;

pub use checker::{CheckNews, CheckStage, Checker};
pub use command::{RunOptions, charter_command, confirm_failure, shell_command};
pub use trial::{Switched, Trial, Tried, checkout, try_proposal};
