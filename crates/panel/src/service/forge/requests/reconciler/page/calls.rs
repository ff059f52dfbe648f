//! Mentions the people for whom the panel has begun to wait. An edit would notify nobody.

use std::collections::BTreeSet;

use git_quorum_audit::provenance::is_for_maintainer;
use git_quorum_team::changes::discussion::findings::latest_reviews;

use super::context::Page;
use super::markdown;
use crate::service::forge::requests::marker::Purpose;
use crate::service::forge::requests::reconciler::plan::PageWrite;
use crate::service::state::request::{Actor, CiHold, Decision, HeadState};

pub(super) fn write(page: &Page<'_>) -> Option<PageWrite> {
    let summary = page.conversation.any_summary()?;
    let open = page.open?;
    let everybody = page.all_maintainers();
    let author = Vec::from_iter(author(page));
    let (need, logins, words) = match &open.state {
        // Who may decide depends on a push that the forge is about to record.
        _ if page.conversation.awaits_pushes && page.maintainers()?.people.lacks_last_push() => {
            return None;
        }
        HeadState::WaitsForCi { hold, .. } => match (*hold)? {
            CiHold::NeedsWriter => ("run", everybody, "Please let the CI of this request run."),
            CiHold::Skipped => ("skipped", author, "The CI of this request was skipped."),
        },
        HeadState::NeedsMaintainer { decision, .. } => {
            let (need, words) = match decision {
                Decision::Approval => ("approval", "This request needs your approval."),
                Decision::Findings => {
                    ("findings", "Please decide on the findings of this request.")
                }
                Decision::Ci => ("ci", "This request is stuck on its CI."),
            };
            (need, page.maintainers()?.logins.clone(), words)
        }
        HeadState::WaitsForMachines { .. } | HeadState::NeedsOwner { .. } => (
            "owner",
            everybody,
            "Please pass this request on to the panel's owner.",
        ),
        HeadState::Rejected { by } if by.iter().any(|it| page.input.charter.may_override(it)) => (
            "rejection",
            author,
            "The panel's owner has rejected this request.",
        ),
        _ => {
            // The author is often a bot, which reads no mentions.
            let mut logins = everybody;
            if open.not_merged.as_ref()?.actor()? == Actor::Author {
                logins.retain(|it| !author.contains(it));
                logins.splice(..0, author);
            }
            (
                "merge",
                logins,
                "This request is cleared, but its merge needs help.",
            )
        }
    };
    let key = format!("{need}-{}", versions_with_acts(page));
    if !page.has_result() || logins.is_empty() || page.conversation.has_posted(Purpose::Call, &key)
    {
        return None;
    }
    Some(PageWrite::Comment(format!(
        "{} {words} {} says why, and what to do.\n\n{}",
        markdown::mentions(&logins),
        markdown::link("The summary", &summary.url),
        Purpose::Call.marker(key)
    )))
}

/// Returns `None` for a local change, whose request a panel has opened.
fn author<'a>(page: &Page<'a>) -> Option<&'a str> {
    match page.seen.local_change() {
        Some(_) => None,
        None => Some(&page.seen.request.author.login),
    }
}

/// Counts the earlier versions for which a maintainer has answered a call.
fn versions_with_acts(page: &Page<'_>) -> usize {
    let tally = page.input.tally;
    let change_of = |id| tally.ref_change(id).map(|it| it.change);
    let mut changes = BTreeSet::new();
    for id in page.input.handled_proposals(page.seen) {
        if latest_reviews(tally, id)
            .iter()
            .any(|(_, it)| is_for_maintainer(it))
        {
            changes.insert(change_of(id));
        }
    }
    changes.remove(&page.proposal.and_then(change_of));
    changes.len()
}
