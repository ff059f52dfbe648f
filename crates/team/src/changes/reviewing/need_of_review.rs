//! Whether a change still needs the review that a member is about to give.

use git_quorum_audit::second_person::MissingConsent;
use git_quorum_core::charter::MemberName;
use git_quorum_repository::wording::with_and;

use crate::changes::standing::proposal::{ProposalState, ProposalView};
use crate::session::Session;

/// Returns the sentence that can save a reader her work: the change has landed, is rejected, or has
/// its approvals. `None` if it needs reviews, and for a member who has written or judged it.
pub fn why_no_review(
    session: &Session,
    change: &ProposalView,
    reader: Option<&MemberName>,
) -> Option<String> {
    let tally = &session.loaded.tally;
    let reader = reader?;
    if *reader == change.proposer || tally.opinion(reader, change.id).is_some() {
        return None;
    }
    let id = change.change_id.short();
    if change.state.is_decided()
        && MissingConsent::of(tally, change.id).is_some_and(|it| it.asks(tally, reader))
    {
        return Some(format!(
            "{id} is decided, and still needs the consent of a second person."
        ));
    }
    if matches!(
        change.state,
        ProposalState::Landed | ProposalState::Contained
    ) {
        return Some(format!("{id} has landed already."));
    }
    if !change.rejections.is_empty() && !change.state.is_decided() {
        let members = with_and(&change.rejections);
        return Some(format!("{id} has been rejected by {members}."));
    }
    let has_approvals =
        change.state.is_decided() || (change.state.is_open() && tally.is_reviewed(change.id));
    has_approvals.then(|| format!("{id} needs no more reviews."))
}
