//! `git quorum charter history`: lists the charters that were in force.

use crate::cli::commands::audit::period_text;
use crate::cli::reply::{never, reply};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};
use crate::client::charter::show::{CharterHistory, charter_history};

/// List all charters that were in force, and what each changed.
#[derive(Debug, clap::Args)]
pub struct HistoryArgs {}

pub const EXAMPLES: Examples = &[(
    "git quorum charter history",
    "See who could decide, and when.",
)];

pub const DATA: Data = Data::of::<CharterHistory>();

pub fn run(_args: HistoryArgs) -> CommandResult {
    let session = shell::open_session(&shell::context())?;
    let text = |view: &CharterHistory| Text::lines(view.charters.iter().map(period_text));
    reply(charter_history(&session)?, text, never)
}
