//! `git quorum charter history`: lists the charters that were in force.

use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::charter::show::{CharterHistory, charter_history};
use git_quorum_team::evidence::register::model::CharterPeriod;

use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};

/// List all charters that were in force, and what each changed.
#[derive(Debug, clap::Args)]
pub(crate) struct HistoryArgs {}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum charter history",
    "See who could decide, and when.",
)];

pub(crate) const DATA: Data = Data::of::<CharterHistory>();

pub(crate) fn run(_args: HistoryArgs) -> CommandResult {
    let session = shell::open_session(&shell::context())?;
    let text = |view: &CharterHistory| Text::lines(view.charters.iter().map(period_text));
    reply(charter_history(&session)?, text, never)
}

fn period_text(period: &CharterPeriod) -> Text {
    let title = Untrusted(period.title.as_deref().unwrap_or("the first charter")).last_field();
    let mut text = Text::of(Role::Id, period.charter.short()).with(
        Role::Plain,
        format!(
            "  since {}: {title}; {} of {} decide: {}",
            period.since,
            period.quorum,
            period.voters,
            with_commas(period.members.iter().map(|member| &member.name))
        ),
    );
    for change in period.news() {
        text.push_str(&format!("\n      {change}"));
    }
    text
}
