//! When a protected ref may move: its chain of decisions must lead there. Pure, and knows nothing
//! of objects.

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::landing::{RefMove, landed_count, path};
use git_quorum_core::consensus::{Chain, Proposal, State};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;

use super::commands::PushedRef;
use super::forge_branch;
use super::refusal::{Refusal, RefusalCode};
use super::scene::{RefChain, Scene, proposed, proposed_again, short_value, status_command};

/// Returns the moves that these decided proposals make, in order.
pub(super) fn steps(proposals: &[&RefProposal]) -> Vec<RefMove> {
    proposals
        .iter()
        .map(|proposal| RefMove {
            from: proposal.from,
            to: proposal.to,
        })
        .collect()
}

/// Returns the decisions that lead a protected ref to its pushed value, in order. Their proposals
/// must also match their objects.
pub(super) fn backing_decisions(
    scene: &Scene<'_>,
    pushed: &PushedRef,
) -> Result<Vec<EntryId>, Refusal> {
    let Ok(name) = pushed.name.parse::<RefName>() else {
        let reason = "the name is protected, and no decision can name it";
        return Err(Refusal::bad_name(RefusalCode::NoProposal, reason));
    };
    forge_branch::refuse_push(scene, pushed)?;
    let current = scene.value(&pushed.name);
    let ahead = scene
        .decisions_after(&name, current)
        .ok_or_else(unprotected_now)?;
    if let Some(run) = path(&steps(&ahead.proposals), current, pushed.new) {
        return Ok(ahead.ids.get(run).unwrap_or_default().to_vec());
    }
    // The usual refusal needs no look at the whole chain.
    let tally = scene.tally;
    let was_decided = tally
        .proposals_of(pushed.new)
        .any(|it| it.slot.subject.ref_name() == Some(&name) && tally.is_decided(it.id));
    if !was_decided && tally.broken_slots().next().is_none() {
        return Err(undecided(scene, &name, pushed.new));
    }
    let chain = scene.chain(&name).ok_or_else(unprotected_now)?;
    Err(not_backed(scene, &name, &chain, current, pushed.new))
}

fn unprotected_now() -> Refusal {
    let reason = "the ref is protected until the entries of this push count";
    let help = "push the entries first, then the ref";
    Refusal::new(RefusalCode::UnprotectedNow, reason, help)
}

/// Explains why no decision backs a move.
pub(super) fn not_backed(
    scene: &Scene<'_>,
    name: &RefName,
    RefChain { chain, proposals }: &RefChain<'_>,
    current: Option<Oid>,
    new: Option<Oid>,
) -> Refusal {
    if !chain.rivals.is_empty() {
        return agreement_broken(scene, name, chain);
    }
    let steps = steps(proposals);
    let Some(place) = steps.iter().rposition(|step| step.to == new) else {
        return undecided(scene, name, new);
    };
    let decided = chain.decided.get(place);
    let decision = decided.map(EntryId::short).unwrap_or_default();
    if place < landed_count(&steps, current) {
        let reason = format!("the ref only moves forward, and is already past decision {decision}");
        let help = format!(
            "to return to {} and drop what has landed since, propose that value again",
            short_value(new)
        );
        let propose = scene.propose_command(name.as_str(), &proposed_again(new));
        return Refusal::new(RefusalCode::WentBack, reason, help).then(propose);
    }
    let from = steps.get(place).and_then(|step| step.from);
    let (from, current) = (short_value(from), short_value(current));
    let reason =
        format!("decision {decision} moves the ref from {from}, but the ref is at {current}");
    let help = format!(
        "no chain of decisions leads from there to the pushed value; propose again from {current}"
    );
    let propose = scene.propose_command(name.as_str(), &proposed(new));
    Refusal::new(RefusalCode::WrongFrom, reason, help).then(propose)
}

fn agreement_broken(scene: &Scene<'_>, name: &RefName, chain: &Chain) -> Refusal {
    let rivals: Vec<_> = chain.rivals.iter().map(EntryId::short).collect();
    let reason = format!(
        "agreement is broken: one slot of {name} has several decisions: {}",
        rivals.join(" and ")
    );
    let help = format!(
        "{}; the ref cannot move until the members settle this",
        scene.culprits(&chain.next)
    );
    Refusal::new(RefusalCode::AgreementBroken, reason, help).then("git quorum verify")
}

/// Explains why a value is not decided, by the proposal that is closest to a decision.
fn undecided(scene: &Scene<'_>, name: &RefName, new: Option<Oid>) -> Refusal {
    let mut ranked = Vec::new();
    for id in scene.tally.proposals_of(new).map(|proposal| proposal.id) {
        if let Some(proposal) = scene.tally.ref_change(id)
            && proposal.name == *name
            && let Some(state) = scene.tally.state(id)
        {
            ranked.push((rank(state), state, id));
        }
    }
    let Some((_, state, id)) = ranked.into_iter().min() else {
        return no_proposal(scene, name, new);
    };
    explain_state(scene, id, state)
}

/// Explains why a proposal in this state moves no ref.
pub(super) fn explain_state(scene: &Scene<'_>, id: EntryId, state: State) -> Refusal {
    let is_stopped = state == State::Open && !scene.tally.objections(id).is_empty();
    let reason = match state {
        State::Rejected => return final_rejection(scene, id),
        State::Open if is_stopped && scene.rejecters(id).is_some() => {
            return final_rejection(scene, id);
        }
        State::Superseded | State::Queued => return lost_slot(scene, id, state),
        State::Decided => format!(
            "{} was decided before the ref's present chain of decisions began",
            scene.titled(id)
        ),
        State::Withdrawn => withdrawn(scene, id),
        State::Stale => hidden_reason(scene, id).unwrap_or_else(|| {
            format!(
                "{} is out of date: the ref or its rules have changed",
                scene.titled(id)
            )
        }),
        State::Open | State::Approved => format!("{} is not decided", scene.titled(id)),
    };
    let mut help = Vec::new();
    if matches!(state, State::Open | State::Approved) {
        help.extend(
            scene
                .rejecters(id)
                .map(|members| format!("it was rejected by {members}")),
        );
    }
    help.extend(
        scene
            .failed_checks(id)
            .map(|checks| format!("it has {checks}")),
    );
    help.push(scene.approvals(id));
    Refusal::new(RefusalCode::NotDecided, reason, help.join("\n")).then(status_command(id))
}

fn no_proposal(scene: &Scene<'_>, name: &RefName, new: Option<Oid>) -> Refusal {
    let what = match new {
        Some(oid) => format!("moves it to {}", oid.short()),
        None => "deletes it".to_owned(),
    };
    let reason = format!("the ref is protected, and no proposal {what}");
    let help = "if you have proposed this, push the proposal first: git quorum sync";
    let propose = scene.propose_command(name.as_str(), &proposed(new));
    Refusal::new(RefusalCode::NoProposal, reason, help).then(propose)
}

/// More approvals would not help such a proposal, so the refusal does not count them.
fn final_rejection(scene: &Scene<'_>, id: EntryId) -> Refusal {
    let help = "read the reasons, and propose a corrected change";
    Refusal::new(RefusalCode::NotDecided, rejected(scene, id), help).then(status_command(id))
}

fn rejected(scene: &Scene<'_>, id: EntryId) -> String {
    match scene.rejecters(id) {
        Some(members) => format!("{} was rejected by {members}", scene.titled(id)),
        None => format!("{} was rejected", scene.titled(id)),
    }
}

fn withdrawn(scene: &Scene<'_>, id: EntryId) -> String {
    format!("{} was withdrawn", scene.titled(id))
}

/// Returns the withdrawal, the rejections or the failed checks of a superseded or stale proposal,
/// which its state hides. `None` if there are none, or if a renewal carries the change on.
fn hidden_reason(scene: &Scene<'_>, id: EntryId) -> Option<String> {
    let latest = scene.tally.current_version(id);
    match scene.tally.state(latest)? {
        State::Decided | State::Approved | State::Open | State::Queued => None,
        _ if scene.tally.is_withdrawn(id) => Some(withdrawn(scene, id)),
        _ if scene.rejecters(id).is_some() => Some(rejected(scene, id)),
        _ => Some(format!(
            "{} has {}",
            scene.titled(id),
            scene.failed_checks(id)?
        )),
    }
}

fn lost_slot(scene: &Scene<'_>, id: EntryId, state: State) -> Refusal {
    if scene.tally.proposal(id).is_some_and(Proposal::is_stacked) {
        stacked(scene, id)
    } else {
        superseded(scene, id, state)
    }
}

fn stacked(scene: &Scene<'_>, id: EntryId) -> Refusal {
    let tally = scene.tally;
    let reason = hidden_reason(scene, id).unwrap_or_else(|| {
        format!(
            "{} is stacked on another change, so it lands as a new commit",
            scene.titled(id)
        )
    });
    let help = if let Some(decision) = tally.decisions_bringing(id).next() {
        format!("decision {} has that commit", decision.short())
    } else if let Some(lowest) = tally.undecided_below(id).last() {
        format!("{} is below it, and is not decided", scene.titled(lowest))
    } else {
        "it can land only when a member's tool renews it".to_owned()
    };
    Refusal::new(RefusalCode::NotDecided, reason, help).then(status_command(id))
}

fn superseded(scene: &Scene<'_>, id: EntryId, state: State) -> Refusal {
    let winner = if let Some(proposal) = scene.tally.proposal(id)
        && let Some(decided) = scene.tally.decided_in(&proposal.slot).first()
    {
        decided.short()
    } else {
        String::new()
    };
    if let Some(reason) = hidden_reason(scene, id) {
        let help = format!("proposal {winner} was decided instead");
        return Refusal::new(RefusalCode::Superseded, reason, help).then(status_command(id));
    }
    let reason = format!(
        "proposal {} was superseded by {winner}, which was decided",
        id.short()
    );
    let help = if state == State::Queued {
        "its author's next `git quorum sync` renews it, if no file conflicts"
    } else {
        "propose again, on top of the decided value"
    };
    Refusal::new(RefusalCode::Superseded, reason, help).then(format!("git quorum status {winner}"))
}

/// Orders states by how close they are to a decision, the closest first.
pub(super) fn rank(state: State) -> u8 {
    match state {
        State::Decided => 0,
        State::Approved => 1,
        State::Open | State::Queued => 2,
        State::Rejected | State::Withdrawn => 3,
        State::Superseded => 4,
        State::Stale => 5,
    }
}
