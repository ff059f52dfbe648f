//! `status` in a clone of `start`: the branch and the changes, without the protocol.

use git_quorum_core::charter::RefName;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::agenda::progress::Progress;
use git_quorum_team::changes::standing::origins::Origins;
use git_quorum_team::changes::standing::turn::{Actor, Duty, Turn};
use git_quorum_team::changes::standing::value::Stage;
use git_quorum_team::design::{Design, is_design_decision};
use git_quorum_team::overview::Overview;
use git_quorum_team::{Result, Session};

use super::proposal::heading;
use crate::cli::panel::Panel;
use crate::cli::style::Text;

/// Returns the value of each branch, and two lines for each change that has not landed.
pub(crate) fn lines(
    session: &Session,
    view: &Overview,
    panel: Option<&dyn Panel>,
) -> Result<Vec<Text>> {
    let tally = &session.loaded.tally;
    let mut lines = Vec::new();
    for (name, value) in session.protected_branches()? {
        let name = RefName::shorten(name.as_str());
        lines.push(Text::from(format!("{name} is at {}", value.short())));
    }
    let mut changes = [
        &view.proposals.shown,
        &view.waiting_for_authors.shown,
        &view.stacked,
    ]
    .map(Vec::clone)
    .concat();
    for lost in &view.lost.shown {
        changes.push(session.view(lost.id)?);
    }
    changes.retain(|change| change.parts.is_empty() && !is_design_decision(tally, change.id));
    if changes.is_empty() {
        lines.push(Text::from("no open change"));
    }
    let origins = Origins::of(session)?;
    for change in changes {
        let mut text = heading(&change);
        text.push_str(&format!(" {}", Untrusted(&change.title).last_field()));
        if let Some(branch) = origins.branch(change.change_id).map(quote::line) {
            text.push_str(&if origins.is_elsewhere(change.change_id) {
                format!(" ({branch}, in another worktree)")
            } else {
                format!(" ({branch})")
            });
        }
        if let Some(request) = &change.status.request {
            text.push_str(&format!("\n    {}", request.link_with_author()));
        }
        let usage = panel.and_then(|it| it.usage_text(tally, change.change_id));
        let progress = Progress::of(session, change)?;
        let on_forge = panel.and_then(|it| it.request_state(&progress));
        let state = on_forge.unwrap_or_else(|| state(&progress));
        text.push_str(&format!("\n    {state}"));
        if let Some(usage) = usage {
            text.push_str(&format!(" ({usage})"));
        }
        lines.push(text);
    }
    if let Some(panel) = panel {
        lines.extend(panel.unproposed_lines());
    }
    if view.proposals.more + view.waiting_for_authors.more + view.lost.more > 0 {
        lines.push(Text::from("… and more: git quorum status --all"));
    }
    lines.extend(design_line(&Design::of(tally)).map(Text::from));
    lines.extend(super::question::unanswered(view.questions).map(Text::from));
    Ok(lines)
}

/// Counts the design decisions. Returns `None` if none is in force or pending.
fn design_line(design: &Design<'_>) -> Option<String> {
    let in_force = design.in_force().count();
    let pending = design.current().count() - in_force;
    if in_force + pending == 0 {
        return None;
    }
    Some(format!(
        "design decisions: {in_force} in force, {pending} pending: git quorum decide"
    ))
}

fn is_sync_by_hand(turn: &Turn) -> bool {
    turn.duty == Duty::Renew && turn.actor == Actor::Member
}

fn state(progress: &Progress) -> String {
    let who = progress
        .complaints
        .iter()
        .map(|it| it.check.as_ref().unwrap_or(&it.member));
    let who = with_and(Vec::from_iter(who));
    let view = &progress.proposal;
    if matches!(progress.stage, Stage::Pending | Stage::Outdated)
        && let Some(words) =
            super::request::pending(view).or_else(|| super::conflict_queue::place(view))
    {
        return format!("it {words}");
    }
    match progress.stage {
        Stage::Landed => "it has landed".to_owned(),
        Stage::Objection => format!("rejected by {who}; it waits for its author"),
        Stage::FailedCheck => format!("the check {who} fails; it waits for its author"),
        Stage::NeedsPerson => {
            let reason = quote::continued(progress.reason.as_deref().unwrap_or_default());
            format!("it waits for the owner: {reason}")
        }
        Stage::Outdated => "its author must propose it again".to_owned(),
        Stage::Ended => "it cannot land".to_owned(),
        // An author's sync proposes a stacked change, which the panel does not know before that.
        Stage::Pending if view.status.turns.iter().any(is_sync_by_hand) => {
            "it waits for its author's next git quorum sync".to_owned()
        }
        Stage::Pending => "it waits for the panel".to_owned(),
    }
}
