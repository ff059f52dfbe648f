//! What the texts about proposals and branches add if a forge merges a ref.

use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{counted, with_and};
use git_quorum_team::changes::forge::branches::ForgeBranchView;
use git_quorum_team::changes::forge::request::RequestView;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::runtime::events::{Event, EventKind};

use crate::cli::style::{Role, Text};

/// Returns an indented line with the pull request of a proposal. It is empty without a request.
pub(crate) fn line(view: &ProposalView) -> String {
    match &view.status.request {
        Some(request) => format!("\n    {}", request.link()),
        None => String::new(),
    }
}

/// Returns what a forge proposal waits for, as words that follow "it". Returns `None` if the missing
/// reviews, checks or votes say it best, and for other proposals.
pub(crate) fn waits_for(view: &ProposalView) -> Option<String> {
    if !view.status.is_for_forge {
        return None;
    }
    let words = match view.status.blocker()? {
        Blocker::Request => "waits for the panel to open its pull request",
        Blocker::Votes if view.missing.is_empty() => "waits for the voters to clear its head",
        Blocker::Merge => "waits for the forge to merge it",
        Blocker::Objection => "waits for its author",
        Blocker::FailedCheck => "fails a check, and waits for a fix or for another run",
        Blocker::Outdated => "needs a new proposal",
        Blocker::Conflict => {
            let branch = quote::line(view.subject.ref_name()?.short());
            return Some(format!("conflicts with {branch}, and waits for its author"));
        }
        _ => return None,
    };
    Some(words.to_owned())
}

/// The same as [`waits_for`] for an author who follows the change. An objection then has other
/// words, and the checks are named.
pub(crate) fn pending(view: &ProposalView) -> Option<String> {
    match view.status.blocker()? {
        Blocker::Objection => None,
        Blocker::Checks if view.status.request.is_some() => {
            let open = view.conditions.iter().filter(|it| !it.satisfied);
            let names = Vec::from_iter(open.filter_map(|it| it.name.as_ref()));
            Some(format!("waits for {} to pass", with_and(names)))
        }
        _ => waits_for(view),
    }
}

/// Returns an event in a line, which begins with the number of its pull request if it has one.
pub(crate) fn event_text(event: &Event, request: Option<&RequestView>) -> String {
    let Some(request) = request else {
        return super::event::event_text(event);
    };
    let mut text = match (event.kind, event.change_id) {
        (EventKind::Proposed, Some(id)) if !request.is_local => {
            let author = quote::line(&request.author);
            format!(
                "proposed by {author}: {} {}",
                id.short(),
                Untrusted(&event.title).quoted()
            )
        }
        _ => super::event::event_text(event),
    };
    if let (EventKind::Proposed, Some(url)) = (event.kind, &request.url) {
        text.push_str(&format!(" {url}"));
    }
    format!("#{} {text}", request.number)
}

/// Returns a line for each branch that has gaps or was rewritten.
pub(crate) fn troubles(branches: &[ForgeBranchView]) -> Vec<Text> {
    let mut lines = Vec::new();
    for branch in branches {
        if let Some(trouble) = branch.trouble() {
            let words = format!("{} {trouble}: git quorum audit", branch.short_name());
            lines.push(Text::of(Role::Bad, words));
        }
    }
    lines
}

/// Returns [`troubles`], and a line for each branch that is not fully checked yet.
pub(crate) fn branch_lines(branches: &[ForgeBranchView]) -> Vec<Text> {
    let mut lines = troubles(branches);
    for branch in branches {
        let name = branch.short_name();
        if branch.unconfirmed > 0 {
            let commits = counted(branch.unconfirmed, "new commit");
            let words = format!("{name} has {commits} that the voters have not seen yet");
            lines.push(Text::of(Role::Pending, words));
        }
        if let Some(error) = &branch.error {
            let words = format!("{name} cannot be checked here: {}", quote::continued(error));
            lines.push(Text::of(Role::Pending, words));
        }
    }
    lines
}
