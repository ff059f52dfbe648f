//! Signs the observation of a merged request (`ledger-spec/records.md`, section 1).

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_forge::Account;
use git_quorum_team::changes::messages::notice_format::Observation;

use super::plan::Planning;
use super::untrusted;
use crate::service::forge::requests::view::SeenRequest;

/// Plans the observation of a request whose merge left the branch at `commit`, unless it has one.
pub(super) fn advance(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    proposals: &[EntryId],
    commit: Oid,
) {
    let input = planning.input;
    let number = seen.request.number;
    // Another member's proposal can name this request, and have any content and any reviews.
    let Some(id) = input.handled_proposals(seen).pop() else {
        return;
    };
    if proposals
        .iter()
        .flat_map(|id| Observation::all_on(input.tally, *id))
        .any(|(entry, _)| entry.member == *input.proposer)
    {
        return;
    }
    planning.plan.requests.insert(number);
    let Some(merge) = input.view.merges.get(&number).filter(|it| it.is_final) else {
        return;
    };
    let mut reviews = merge.reviews.clone();
    for review in reviews.iter_mut().flatten() {
        review.by = fitted(&review.by);
    }
    let observation = Observation {
        number,
        url: untrusted::evidence(&seen.request.url),
        author: fitted(&seen.request.author),
        branch: Some(untrusted::title(&seen.request.branch)),
        head: seen.head,
        commit,
        merged_by: merge.merged_by.as_ref().map(fitted),
        reviews,
        omitted: 0,
    };
    planning.sign(input.proposer, observation.on(id));
}

fn fitted(account: &Account) -> Account {
    Account {
        id: untrusted::title(&account.id),
        login: untrusted::title(&account.login),
    }
}
