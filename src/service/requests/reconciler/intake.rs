//! Which requests the panel takes, and their proposals.

use git_quorum_forge::Answer;

use super::live::{self, Liveness};
use super::merging;
use super::plan::{Action, NewProposal, Planning};
use super::revoking::Cause;
use super::scene::{HeadFacts, Scene};
use super::status::{self, Standing};
use super::untrusted;
use crate::client::Result;
use crate::id::{EntryId, Oid};
use crate::ledger::{Receipt, Statement, Verdict, Withdraw};
use crate::service::requests::sighting::SightedRequest;

/// Returns whether the panel takes the present head of a request. A draft or a fork needs the label.
pub(super) fn is_admitted(sighted: &SightedRequest) -> bool {
    let request = &sighted.request;
    if !request.is_draft && !request.is_fork {
        return true;
    }
    let conversation = sighted.conversation.as_ref();
    let Some(labelling) = conversation.and_then(|it| it.labelling.as_ref()) else {
        return false;
    };
    // The label on a fork covers only the head that the writer has seen.
    !request.is_fork
        || match (labelling.is_pushed_since, sighted.head_before_label) {
            (Answer::Yes, _) => false,
            (_, Some(head)) => head == sighted.head,
            (answer, None) => answer == Answer::No,
        }
}

/// Asks for the label. Removes one that does not count, so that a writer can add it again.
pub(super) fn wait_for_label(planning: &mut Planning<'_>, sighted: &SightedRequest) {
    if sighted.has_label() {
        let removal = Action::RemoveLabel(sighted.request.number);
        planning.plan.actions.push(removal);
    }
    status::set(planning, sighted.head, Standing::NeedsLabel);
}

/// Removes the label from a fork's request whose head has its proposal.
pub(super) fn use_up_label(planning: &mut Planning<'_>, sighted: &SightedRequest) {
    if sighted.request.is_fork && sighted.has_label() {
        let removal = Action::RemoveLabel(sighted.request.number);
        planning.plan.actions.push(removal);
    }
}

/// Returns where a request stands whose merge base is not known to have been the branch's value.
pub(super) fn wait_for_base(
    planning: &mut Planning<'_>,
    sighted: &SightedRequest,
    facts: &HeadFacts,
) -> Standing {
    let scene = planning.scene;
    if facts.merge_base == Some(scene.value) {
        // The voters' tips are on their way.
        return Standing::Deciding;
    }
    if merging::matches_pattern(scene, sighted) || sighted.local_change().is_some() {
        let update = Action::Update(sighted.request.number, sighted.head);
        planning.plan.actions.push(update);
    }
    Standing::NeedsUpdate
}

/// Proposes the head of a request that has no live proposal of the panel. Returns where the request
/// stands, or `None` if that is not known yet.
pub(super) fn propose(
    planning: &mut Planning<'_>,
    (sighted, proposals): (&SightedRequest, &[EntryId]),
    facts: &HeadFacts,
) -> Result<Option<Standing>> {
    let scene = planning.scene;
    let last = proposals.iter().copied().rfind(|id| scene.is_own(*id));
    if let Some(last) = last
        && let Some(standing) = obstacle_to_repeating(scene, facts, last)?
    {
        return Ok(Some(standing));
    }
    if !is_admitted(sighted) {
        if sighted.conversation.is_some() {
            wait_for_label(planning, sighted);
        }
        return Ok(None);
    }
    let known_base = facts
        .merge_base
        .filter(|it| scene.known_position(*it).is_some());
    let Some(base) = known_base else {
        return Ok(Some(wait_for_base(planning, sighted, facts)));
    };
    add_proposal(planning, sighted, (base, facts.head.tree), last, None)?;
    Ok(Some(Standing::Deciding))
}

/// Returns why another proposal would end like the last one, if the head still has its change.
fn obstacle_to_repeating(
    scene: &Scene<'_>,
    facts: &HeadFacts,
    last: EntryId,
) -> Result<Option<Standing>> {
    let tally = scene.tally;
    let mut opinions = tally.opinions(last);
    opinions.retain(|it| it.verdict == Verdict::Reject && scene.charter.may_override(&it.member));
    let has_same_base = tally.ref_change(last).map(|it| it.from) == Some(facts.merge_base);
    if opinions.is_empty() && !has_same_base {
        return Ok(None);
    }
    // The commit of an old proposal may be gone. Then nothing can be compared.
    if !scene.history.matches(last).unwrap_or(false) {
        return Ok(None);
    }
    Ok(match live::fit(scene, facts, last)? {
        Liveness::Ended(Cause::Outdated) if has_same_base => Some(Standing::NeedsUpdate),
        Liveness::Live(_) if !opinions.is_empty() => {
            let by = opinions.into_iter().map(|it| it.member).collect();
            Some(Standing::Rejected { by })
        }
        _ => None,
    })
}

/// Plans a proposal from a commit to a tree. Its entry withdraws `last`, as that of any revision does.
pub(super) fn add_proposal(
    planning: &mut Planning<'_>,
    sighted: &SightedRequest,
    (from, tree): (Oid, Oid),
    last: Option<EntryId>,
    receipt: Option<Receipt>,
) -> Result<()> {
    let scene = planning.scene;
    if let Some(own) = planning.plan.statements.get_mut(scene.proposer) {
        let withdrawal = last.map(|proposal| Statement::Withdraw(Withdraw { proposal }));
        own.retain(|it| Some(it) != withdrawal.as_ref());
    }
    planning.plan.proposals.push(NewProposal {
        from,
        tree,
        title: untrusted::title(&sighted.request.title),
        text: untrusted::text(&sighted.request.body),
        request: untrusted::request(&sighted.request, None)?,
        replaces: last,
        receipt,
    });
    planning.plan.requests.insert(sighted.request.number);
    Ok(())
}
