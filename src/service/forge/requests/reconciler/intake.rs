//! Which requests the panel takes, and their proposals.

use git_quorum_forge::Answer;

use super::cause::Cause;
use super::live::{self, Liveness};
use super::merging;
use super::plan::{Action, NewProposal, Planning};
use super::scene::{HeadFacts, Scene};
use super::standing::Standing;
use super::untrusted;
use crate::client::Result;
use crate::id::{EntryId, Oid};
use crate::ledger::{Receipt, Statement, Withdraw};
use crate::service::forge::requests::sighting::SightedRequest;

/// Returns whether the panel takes the present head of a request. A draft or a fork needs the label.
fn is_admitted(sighted: &SightedRequest) -> bool {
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

/// Returns where a request stands that waits for the label, or `None` if it is admitted. Removes a
/// label that does not count, so that a writer can add it again.
pub(super) fn wait_for_label(
    planning: &mut Planning<'_>,
    sighted: &SightedRequest,
) -> Option<Standing> {
    if is_admitted(sighted) {
        return None;
    }
    if sighted.has_label() {
        if sighted.conversation.is_none() {
            return Some(Standing::Unknown);
        }
        let removal = Action::RemoveLabel(sighted.request.number);
        planning.plan.actions.push(removal);
    }
    Some(Standing::NeedsLabel)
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
    let update = Action::Update(sighted.request.number, sighted.head);
    let is_ours =
        merging::matches_pattern(scene, sighted) || scene.local_change_of(sighted).is_some();
    if is_ours && !planning.plan.actions.contains(&update) {
        planning.plan.actions.push(update);
    }
    Standing::NeedsUpdate
}

/// Proposes the head of a request that has no live proposal of the panel. Returns where the request
/// stands.
pub(super) fn propose(
    planning: &mut Planning<'_>,
    (sighted, proposals): (&SightedRequest, &[EntryId]),
    facts: &HeadFacts,
) -> Result<Standing> {
    let scene = planning.scene;
    let last = proposals.iter().copied().rfind(|id| scene.is_own(*id));
    let known_base = facts
        .merge_base
        .filter(|it| scene.known_position(*it).is_some());
    let mut content = known_base.map(|base| (base, facts.head.tree));
    if let Some(last) = last
        && let Some(earlier) = content_of(scene, last)
    {
        let is_repeated = content == Some(earlier);
        match live::fit(scene, facts, last)? {
            // The reviewers remember their verdicts on this content.
            Liveness::Live(_) => content = Some(earlier),
            // The same proposal would end in the same way, again and again.
            Liveness::Ended(Cause::Outdated) if is_repeated => return Ok(Standing::NeedsUpdate),
            Liveness::Ended(_) if is_repeated => return Ok(Standing::Malformed),
            Liveness::Ended(_) | Liveness::Waiting => {}
        }
    }
    if let Some(standing) = wait_for_label(planning, sighted) {
        return Ok(standing);
    }
    let Some(content) = content else {
        return Ok(wait_for_base(planning, sighted, facts));
    };
    add_proposal(planning, sighted, content, last, None)?;
    Ok(Standing::Deciding)
}

/// Returns the `from` and the tree of a proposal. `None` if its commit is gone, as that of a
/// withdrawn proposal can be.
fn content_of(scene: &Scene<'_>, id: EntryId) -> Option<(Oid, Oid)> {
    let change = scene.tally.ref_change(id)?;
    Some((change.from?, scene.history.tree_of(change.to?).ok()?))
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
