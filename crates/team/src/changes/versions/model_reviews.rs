//! What the ledger says about the models that read a change first (`ledger-spec/duties.md`, "A model
//! reads first").

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::store::charter_in_force;

use super::for_person::kind_for_person_in;
use super::request_versions::standing_verdict;
use crate::approver::{is_model, models};
use crate::changes::messages::notice_format::Notice;

/// Returns the models that still have a say on a change. They have none once another member has judged
/// it, and so they overrule nobody.
pub fn models_with_say(tally: &Tally, id: EntryId) -> Vec<&MemberName> {
    let Some(charter) = charter_in_force(tally) else {
        return Vec::new();
    };
    let all = models(charter);
    if all.is_empty() || !is_for_models(tally, id) || is_judged(tally, charter, id) {
        return Vec::new();
    }
    all
}

fn is_for_models(tally: &Tally, id: EntryId) -> bool {
    kind_for_person_in(tally, id, false).is_none()
        && !tally.is_for_forge(id)
        && tally
            .ref_change(id)
            .is_some_and(|change| !change.is_batch())
}

fn is_judged(tally: &Tally, charter: &Charter, id: EntryId) -> bool {
    let author = tally.proposal(id).map(|proposal| &proposal.author);
    tally.is_reviewed(id)
        || tally
            .opinions(id)
            .iter()
            .any(|opinion| Some(&opinion.member) != author && !is_model(charter, &opinion.member))
}

/// Returns whether a model rejects a change, and still has a say on it.
pub(crate) fn is_rejected_by_model(tally: &Tally, id: EntryId) -> bool {
    models_with_say(tally, id)
        .into_iter()
        .any(|model| standing_verdict(tally, id, model) == Some(Verdict::Reject))
}

/// Returns the last cause for which a model had no result on a change. `None` if it has named none.
pub fn why_no_result<'a>(tally: &'a Tally, id: EntryId, model: &MemberName) -> Option<&'a str> {
    let mut comments = Vec::from_iter(
        tally
            .versions(id)
            .flat_map(|version| tally.comments(version)),
    );
    comments.retain(|(entry, _)| entry.member == *model);
    comments.sort_by_key(|(entry, _)| entry.seq);
    comments
        .iter()
        .rev()
        .find_map(|(_, comment)| match Notice::parse(&comment.text)? {
            Notice::CouldNotReview(cause) => Some(cause),
            _ => None,
        })
}

/// Returns whether a statement is the approval of a member that is a model under `charter`. Tools read
/// such an approval, although no rule need count it.
pub fn is_approval_of_model(
    tally: &Tally,
    charter: EntryId,
    member: &MemberName,
    statement: &Statement,
) -> bool {
    let node = tally.dag().charter(charter);
    matches!(statement, Statement::Review(review) if review.verdict == Verdict::Approve)
        && node.is_some_and(|node| is_model(&node.charter, member))
}
