//! Which refs move when a push is allowed: its own refs, the protected refs that land by
//! themselves, and the proposal refs that are of no more use. Pure: plans, and moves nothing.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::landing::furthest;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LaneRef;
use git_quorum_repository::repo::RefEdit;
use git_quorum_repository::store::{Purpose, purpose_of_ref};

use super::protected::steps;
use super::ruling::Ruling;
use super::scene::Scene;
use super::worktrees;

/// A protected ref that moves by itself, in the push that decides it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct AutoLanding {
    pub name: String,
    /// The decision that the ref moves to.
    pub decision: EntryId,
    pub to: Option<Oid>,
}

/// What moves.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct UpdatePlan {
    /// All moves, in the order in which Git must make them.
    pub edits: Vec<RefEdit>,
    pub landings: Vec<AutoLanding>,
    /// For each landing that cannot happen now: why, for people.
    pub held_up: Vec<String>,
    /// Proposals whose objects a landing depends on and that nobody has looked at yet. The plan
    /// provisionally counts them as matching, so it must not be carried out while this has entries.
    pub unchecked: Vec<EntryId>,
}

/// Plans the moves of a push. With `auto_land`, decided refs that are not pushed move too.
pub(super) fn plan_updates(scene: &Scene<'_>, rulings: &[Ruling], auto_land: bool) -> UpdatePlan {
    let mut plan = UpdatePlan::default();
    let mut after = allowed_values(scene, rulings);
    if auto_land && !scene.lane_tips.is_empty() {
        for name in scene.tally.proposed_refs() {
            if !after.contains_key(name.as_str())
                && let Err(why) = plan.add_landing(scene, name)
            {
                plan.held_up.push(why);
            }
        }
    }
    let landed = plan.landings.clone();
    after.extend(landed.iter().map(|it| (it.name.as_str(), it.to)));
    let spent = spent_proposals(scene, &after);
    after.extend(spent.iter().map(|name| (name.as_str(), None)));
    plan.edits = after
        .into_iter()
        .filter(|(name, new)| scene.value(name) != *new)
        .map(|(name, new)| RefEdit::change(name.to_owned(), scene.value(name), new))
        .collect();
    plan.edits.sort_by_key(|edit| rank(scene, &edit.name));
    plan
}

/// Returns the new values of all pushed refs that the gate moves.
fn allowed_values<'a>(scene: &Scene<'a>, rulings: &[Ruling]) -> BTreeMap<&'a str, Option<Oid>> {
    let judged = scene.pushed.iter().zip(rulings);
    judged
        .filter(|(_, ruling)| **ruling == Ruling::Allow)
        .map(|(pushed, _)| (pushed.name.as_str(), pushed.new))
        .collect()
}

/// Orders the edits of a transaction.
///
/// Git moves the refs of a transaction one by one, in this order, and deletes some last. If Git is
/// killed in the middle, the server may hold entries that nothing has landed from yet. It never
/// holds a protected ref without the entries that back it.
fn rank(scene: &Scene<'_>, name: &str) -> u8 {
    match scene.refs.read(name) {
        Some(LaneRef::Genesis) => 0,
        Some(LaneRef::Proposal(_)) => 1,
        // The sort is stable, so the refs of a lane stay in the order of their versions.
        Some(LaneRef::Lane(_)) => 2,
        _ => 3,
    }
}

impl UpdatePlan {
    /// Returns the moves of the protected refs that the push does not name.
    pub(super) fn landed(&self) -> Vec<RefEdit> {
        let mut landed = Vec::new();
        for edit in &self.edits {
            if self.landings.iter().any(|it| it.name == edit.name) {
                landed.push(edit.clone());
            }
        }
        landed
    }

    /// Adds the landing of a ref at the last decision that it can reach, if any decision leads
    /// further. The error says why the landing is held up.
    fn add_landing(&mut self, scene: &Scene<'_>, name: &RefName) -> Result<(), String> {
        let from = scene.value(name.as_str());
        let Some(ahead) = scene.decisions_after(name, from) else {
            return Ok(());
        };
        let Some(run) = furthest(&steps(&ahead.proposals), from) else {
            return Ok(());
        };
        if scene.links.contains(name.as_str()) {
            return Err(format!("{name} is a symbolic ref on this server"));
        }
        if let Err(refusal) = worktrees::refuse_if_held(scene.held, name.as_str()) {
            let mend = refusal.next.map(|next| format!("; {next}"));
            let why = format!("{}{}", refusal.reason, mend.unwrap_or_default());
            return Err(why);
        }
        let decisions = ahead.ids.get(run.clone()).unwrap_or_default();
        let proposals = ahead.proposals.get(run).unwrap_or_default();
        let (Some(decision), Some(proposal)) = (decisions.last(), proposals.last()) else {
            return Ok(());
        };
        if !is_commit_here(scene, *decision, proposal.to) {
            let (short, proposal_ref) = (decision.short(), scene.refs.proposal(*decision));
            return Err(format!(
                "{name} waits for the commit of {short}: push {proposal_ref}"
            ));
        }
        self.unchecked.extend(scene.checked.unchecked(decisions));
        if let Err(refusal) = scene.require_match(decisions) {
            return Err(format!("{name} cannot move: {refusal}"));
        }
        self.landings.push(AutoLanding {
            name: name.to_string(),
            decision: *decision,
            to: proposal.to,
        });
        Ok(())
    }
}

/// Whether the commit that a proposal moves its ref to is on the server or in the push. The
/// proposal's own ref shows it.
fn is_commit_here(scene: &Scene<'_>, id: EntryId, to: Option<Oid>) -> bool {
    let name = scene.refs.proposal(id);
    to.is_none() || scene.pushed_value(&name).or(scene.value(&name)) == to
}

/// Returns the proposal refs, present or pushed, that are of no more use.
fn spent_proposals(scene: &Scene<'_>, after: &BTreeMap<&str, Option<Oid>>) -> BTreeSet<String> {
    let pushed = scene.pushed.iter().map(|pushed| &pushed.name);
    let names: BTreeSet<&String> = scene.values.keys().chain(pushed).collect();
    let mut spent = BTreeSet::new();
    for name in names {
        if let Some(LaneRef::Proposal(id)) = scene.refs.read(name)
            && is_spent(scene, after, id)
        {
            spent.insert(name.clone());
        }
    }
    spent
}

/// Whether the ref of a proposal has no more use once refs have these values.
fn is_spent(scene: &Scene<'_>, after: &BTreeMap<&str, Option<Oid>>, id: EntryId) -> bool {
    let (Some(proposal), Some(content)) = (scene.tally.proposal(id), scene.tally.ref_change(id))
    else {
        return false;
    };
    match purpose_of_ref(scene.tally, proposal) {
        Purpose::Deciding | Purpose::Renewing => false,
        Purpose::Keeping(decision) => scene
            .checked
            .kept
            .has(decision, |name| after.contains_key(name)),
        Purpose::Landing(decision) => {
            let name = content.name.as_str();
            let value = match after.get(name) {
                Some(value) => *value,
                None => scene.value(name),
            };
            scene.has_landed(&content.name, value, decision)
        }
        Purpose::Spent => true,
    }
}
