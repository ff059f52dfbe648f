//! Which requests the panel takes, and their proposals.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Receipt, Statement, Withdraw};
use git_quorum_forge::Answer;
use git_quorum_team::Result;

use super::cause::Cause;
use super::input::{HeadFacts, Input};
use super::live::{self, Liveness};
use super::machines::{speaker, waiting};
use super::plan::{Action, NewProposal, Planning};
use super::untrusted;
use crate::service::forge::requests::view::SeenRequest;
use crate::service::state::request::HeadState;

/// Returns whether the panel takes the present head of a request. A draft or a fork needs the label.
fn is_admitted(seen: &SeenRequest) -> bool {
    let request = &seen.request;
    if !request.is_draft && !request.is_fork {
        return true;
    }
    let conversation = seen.conversation.as_ref();
    let Some(labelling) = conversation.and_then(|it| it.labelling.as_ref()) else {
        return false;
    };
    // The label on a fork covers only the head that the writer has seen.
    !request.is_fork
        || match (labelling.is_pushed_since, seen.head_before_label) {
            (Answer::Yes, _) => false,
            (_, Some(head)) => head == seen.head,
            (answer, None) => answer == Answer::No,
        }
}

/// Returns where a request stands that waits for the label, or `None` if it is admitted. Removes a
/// label that does not count, so that a writer can add it again.
pub(super) fn wait_for_label(planning: &mut Planning<'_>, seen: &SeenRequest) -> Option<HeadState> {
    if is_admitted(seen) {
        return None;
    }
    if seen.has_label() {
        if seen.conversation.is_none() {
            return Some(HeadState::Unknown);
        }
        let removal = Action::RemoveLabel(seen.request.number);
        planning.plan.actions.push(removal);
    }
    Some(HeadState::NeedsLabel)
}

/// Removes the label from a fork's request whose head has its proposal.
pub(super) fn use_up_label(planning: &mut Planning<'_>, seen: &SeenRequest) {
    if seen.request.is_fork && seen.has_label() {
        let removal = Action::RemoveLabel(seen.request.number);
        planning.plan.actions.push(removal);
    }
}

/// Returns where a request stands whose merge base is not known to have been the branch's value.
pub(super) fn wait_for_base(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    facts: &HeadFacts,
) -> HeadState {
    let input = planning.input;
    if facts.merge_base == Some(input.value) {
        // The voters' tips are on their way.
        let tips = input.tally.tips_at(input.period, input.value);
        return waiting::for_tips(
            planning,
            input.value,
            &tips.iter().map(|it| it.member).collect(),
        );
    }
    let update = Action::Update(seen.request.number, seen.head);
    let is_ours = input.merges(seen) || input.local_change_of(seen).is_some();
    if is_ours && !planning.plan.actions.contains(&update) {
        planning.plan.actions.push(update);
    }
    outdated(input, seen)
}

fn outdated(input: &Input<'_>, seen: &SeenRequest) -> HeadState {
    if input.is_from_protected(seen) {
        HeadState::NeedsCopy
    } else {
        HeadState::NeedsUpdate
    }
}

/// Proposes the head of a request that has no live proposal of the panel. Returns where the request
/// stands.
pub(super) fn propose(
    planning: &mut Planning<'_>,
    (seen, proposals): (&SeenRequest, &[EntryId]),
    facts: &HeadFacts,
) -> Result<HeadState> {
    let input = planning.input;
    let last = proposals.iter().copied().rfind(|id| input.is_own(*id));
    let known_base = facts
        .merge_base
        .filter(|it| input.known_position(*it).is_some());
    let mut content = known_base.map(|base| (base, facts.head.tree));
    if let Some(last) = last
        && let Some(earlier) = content_of(input, last)
    {
        let is_repeated = content == Some(earlier);
        match live::fit(input, facts, last)? {
            // The reviewers remember their verdicts on this content.
            Liveness::Live(_) => content = Some(earlier),
            // The same proposal would end in the same way, again and again.
            Liveness::Ended(Cause::Outdated) if is_repeated => return Ok(outdated(input, seen)),
            Liveness::Ended(_) if is_repeated => return Ok(HeadState::Malformed),
            Liveness::Ended(_) | Liveness::Waiting => {}
        }
    }
    if let Some(state) = wait_for_label(planning, seen) {
        return Ok(state);
    }
    let Some(content) = content else {
        return Ok(wait_for_base(planning, seen, facts));
    };
    add_proposal(planning, seen, content, last, None)?;
    Ok(HeadState::Deciding)
}

/// Returns the `from` and the tree of a proposal. `None` if its commit is gone, as that of a
/// withdrawn proposal can be.
fn content_of(input: &Input<'_>, id: EntryId) -> Option<(Oid, Oid)> {
    let change = input.tally.ref_change(id)?;
    Some((change.from?, input.history.tree_of(change.to?).ok()?))
}

/// Plans a proposal from a commit to a tree. Its entry withdraws `last`, as that of any revision does.
pub(super) fn add_proposal(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    (from, tree): (Oid, Oid),
    last: Option<EntryId>,
    receipt: Option<Receipt>,
) -> Result<()> {
    let input = planning.input;
    planning.plan.requests.insert(seen.request.number);
    if !speaker::claim(planning, seen.head) {
        return Ok(());
    }
    if let Some(own) = planning.plan.statements.get_mut(input.proposer) {
        let withdrawal = last.map(|proposal| Statement::Withdraw(Withdraw { proposal }));
        own.retain(|it| Some(it) != withdrawal.as_ref());
    }
    planning.plan.proposals.push(NewProposal {
        period: input.period.clone(),
        from,
        tree,
        title: untrusted::title(&seen.request.title),
        text: untrusted::text(&seen.request.body),
        request: untrusted::request(&seen.request, None)?,
        replaces: last,
        receipt,
    });
    Ok(())
}
