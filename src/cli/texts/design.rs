//! Design decisions as text.

use git_quorum_core::charter::MemberName;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_team::Bounded;
use git_quorum_team::design::DesignState;
use git_quorum_team::questions::design_list::DesignDecisionView;

use crate::cli::style::Text;

pub(crate) fn state(state: DesignState) -> &'static str {
    match state {
        DesignState::Pending => "pending",
        DesignState::InForce => "in force",
        DesignState::Rejected => "rejected",
        DesignState::Replaced => "replaced",
        DesignState::Withdrawn => "withdrawn",
    }
}

/// Names an agent by its branch, because all agents of a panel's clone are one member.
pub(crate) fn author(member: &MemberName, branch: Option<&str>) -> String {
    match branch {
        Some(branch) => format!("by branch {}", quote::line(branch)),
        None => format!("by {member}"),
    }
}

/// Returns the topic, the author, the state and the text.
pub(crate) fn decision(view: &DesignDecisionView) -> String {
    let (first_line, rest) = view.text.split_once('\n').unwrap_or((&view.text, ""));
    let mut text = format!(
        "{} ({}, {}): {}{}",
        view.topic,
        author(&view.member, view.branch.as_deref()),
        state(view.state),
        Untrusted(first_line).last_field(),
        Untrusted(rest).barred(),
    );
    if let Some(reason) = &view.reason {
        let label = match view.state {
            DesignState::Rejected => "rejected by",
            DesignState::Withdrawn => "reason:",
            _ => "it waits for the owner, says",
        };
        text += &format!("\n    {label} {}", Untrusted(reason).last_field());
    }
    text
}

/// Returns an indented item for each design decision, and says how to read what is left out.
pub(crate) fn list(decisions: &Bounded<DesignDecisionView>) -> Vec<Text> {
    let mut lines = Vec::new();
    for view in &decisions.shown {
        lines.push(Text::from(format!("  {}", decision(view))));
    }
    if decisions.shown.iter().any(|it| it.is_cut) {
        let hint = "Some have only their first line. To read one: git quorum decide TOPIC";
        lines.push(Text::from(hint));
    }
    let more = "earlier ones: git quorum decide --all";
    lines.extend(Text::left_out(decisions.more, more));
    lines
}
