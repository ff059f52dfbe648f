//! Why a decision does not count as approved, and what the members can do about that.

use git_quorum_audit::Violation;
use git_quorum_audit::doubts::{Doubt, DoubtKind};
use git_quorum_repository::quote;
use git_quorum_repository::wording::{and_more, with_and};

use super::phrases;
use super::violations::{differs, violation};
use crate::evidence::findings::model::DoubtFacts;
use crate::evidence::unexplained::MoveContent;

pub(super) fn sentence(facts: &DoubtFacts, fails: bool) -> String {
    let doubt = &facts.doubt;
    let cause = match Violation::from(doubt) {
        Violation::DecisionDiffers { field, .. } => format!("; {}", differs(field)),
        unread if fails => return violation(&unread),
        _ => String::new(),
    };
    format!(
        "decision {} on {} {}: {}{cause}",
        doubt.decision.short(),
        doubt.name.short(),
        doubt.kind().words(),
        phrases::decision(&facts.head)
    )
}

pub(super) fn details(facts: &DoubtFacts) -> Vec<String> {
    let doubt = &facts.doubt;
    let mut lines = vec![format!("decided by {}", with_and(&facts.voters))];
    if doubt.kind() == DoubtKind::Mismatch {
        lines.push(differing(&facts.differing));
    }
    lines.push(outcome(doubt));
    lines
}

/// Names the files in which a mismatch differs from what the rules determine.
pub fn differing(content: &MoveContent) -> String {
    let files = &content.files;
    let mut parts = Vec::new();
    if !files.shown.is_empty() {
        parts.push(format!(
            "files that nobody approved in this form: {}{}",
            quote::paths(files.shown.iter().take(phrases::NAMED)),
            and_more(files.shown.len().saturating_sub(phrases::NAMED) + files.more)
        ));
    }
    if let Some(why) = &content.unreadable {
        parts.push(format!("not all files can be listed: {}", quote::line(why)));
    }
    if parts.is_empty() {
        return "its result has the approved files, but its commits or its digests are wrong"
            .to_owned();
    }
    parts.join("; ")
}

/// Says who has accepted a decision, or else how the members settle the doubt.
pub fn outcome(doubt: &Doubt) -> String {
    match &doubt.accepted {
        Some(acceptance) => phrases::acceptance(acceptance),
        None => format!("way out: {}", way_out(doubt)),
    }
}

pub(crate) fn way_out(doubt: &Doubt) -> String {
    let command = format!("git quorum acknowledge {}", doubt.decision.short());
    match doubt.kind() {
        DoubtKind::Mismatch => format!(
            "read the differing lines, revert what must not stay, and let the members accept the \
             decision: {command}"
        ),
        _ => format!(
            "get the missing object from a member who has it, by `git quorum sync` there and then \
             here. If nobody has it, let the members read and accept the decision: {command}"
        ),
    }
}
