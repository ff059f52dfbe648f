//! Finds the refs of the ledger that a remote lacks.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{
    Admission, Proposal, ShownLanes, Tally, lanes_to_relay, leads_to, own_tips,
};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{EntryIndex, LaneRef};

use crate::repo::RepoError;
use crate::store::read::loaded::Loaded;
use crate::store::refs::proposal_refs::{
    Purpose, holds_first_versions, is_given_up, picked_versions, purpose_of_ref, undecided_below,
};
use crate::store::refs::upgrade::{Upgrade, lane_in, lane_refs, versions_of};

/// Returns the genesis, the member's lane and the member's undecided proposals if the remote lacks
/// them or has other values.
pub(super) fn own_refs_to_push(
    loaded: &Loaded,
    remote_refs: &BTreeMap<String, Oid>,
    member: Option<&MemberName>,
) -> BTreeMap<String, Oid> {
    let tally = &loaded.tally;
    let mut lacking = BTreeMap::new();
    for (name, oid) in &loaded.tips {
        let is_own = match loaded.refs.read(name) {
            Some(LaneRef::Genesis) => true,
            Some(LaneRef::Lane(owner)) => Some(&owner) == member,
            // A proposal's ref never moves, so a remote that has it lacks nothing.
            Some(LaneRef::Proposal(_)) if remote_refs.contains_key(name) => false,
            Some(LaneRef::Proposal(id)) => tally.proposal(id).is_some_and(|proposal| {
                Some(&proposal.proposer) == member
                    && (is_pending(tally, proposal)
                        || (is_decided_alone(loaded, remote_refs, id) && !is_given_up(tally, id)))
            }),
            _ => false,
        };
        if is_own && remote_refs.get(name) != Some(oid) {
            lacking.insert(name.clone(), *oid);
            if let Some(LaneRef::Proposal(id)) = loaded.refs.read(name) {
                lacking.extend(first_versions_to_push(loaded, remote_refs, id));
            }
        }
    }
    lacking
}

/// Returns whether a proposal and those below it can still be decided. Its ref publishes the commits of
/// all of them.
pub(super) fn is_pending(tally: &Tally, proposal: &Proposal) -> bool {
    can_be_decided(tally, proposal)
        && undecided_below(tally, proposal).all(|lower| can_be_decided(tally, lower))
}

/// Returns whether a proposal can still be decided, itself or through a renewal or batch.
fn can_be_decided(tally: &Tally, proposal: &Proposal) -> bool {
    if proposal.is_for_forge() {
        return purpose_of_ref(tally, proposal) == Purpose::Deciding;
    }
    let has_a_way = !tally.has_lost_slot(proposal)
        || (holds_first_versions(tally)
            && purpose_of_ref(tally, proposal) == Purpose::Renewing
            && !tally.is_withdrawn(proposal.id)
            // Members may have rejected it for a secret, which an operator has removed since.
            && !tally.is_rejected(tally.charter_in_force(), proposal.id)
            && !tally.objections(proposal.id).iter().any(|it| it.is_about_this_change));
    has_a_way && !is_given_up(tally, proposal.id)
}

/// Returns the refs of first versions that the remote lacks to check a renewal or batch.
pub(super) fn first_versions_to_push(
    loaded: &Loaded,
    remote_refs: &BTreeMap<String, Oid>,
    id: EntryId,
) -> BTreeMap<String, Oid> {
    let mut lacking = BTreeMap::new();
    for first in picked_versions(&loaded.tally, id) {
        let name = loaded.refs.proposal(*first);
        if !remote_refs.contains_key(&name)
            && let Some(commit) = loaded.tally.ref_change(*first).and_then(|change| change.to)
            // An unreadable commit cannot be pushed. The gate then says what it lacks.
            && loaded.objects().contains(commit).unwrap_or(false)
        {
            lacking.insert(name, commit);
        }
    }
    lacking
}

/// Whether a quorum of one has decided a proposal that has not landed. Such a proposal is decided
/// before its first push, and whoever lands it needs its commit.
fn is_decided_alone(loaded: &Loaded, remote_refs: &BTreeMap<String, Oid>, id: EntryId) -> bool {
    let tally = &loaded.tally;
    if loaded.charter().is_none_or(|it| it.threshold().q > 1) {
        return false;
    }
    let Some(change) = tally.ref_change(id) else {
        return false;
    };
    let value = remote_refs.get(change.name.as_str()).copied();
    // The last decision is enough: its commit builds on those before it.
    tally
        .ref_progress(&change.name, value)
        .is_some_and(|progress| progress.ahead.last() == Some(&id))
}

/// Returns refs of other members that the remote lacks: undecided proposals, and lanes whose tip
/// the remote cannot reach. Only its owner chooses the tip from which a forked lane continues.
pub(super) fn others_refs_to_push(
    loaded: &Loaded,
    remote_refs: &BTreeMap<String, Oid>,
    member: &MemberName,
) -> Result<BTreeMap<String, Oid>, RepoError> {
    let (tally, dag) = (&loaded.tally, loaded.tally.dag());
    let mut shown = ShownLanes::new();
    // The refs of a lane sort by version, so the value of the latest one stays.
    for (name, oid) in remote_refs {
        if let Some(LaneRef::Lane(owner)) = loaded.refs.read(name) {
            shown.insert(owner, dag.find_oid(*oid));
        }
    }
    let tips = lanes_to_relay(tally, member, &shown);
    let mut lacking = BTreeMap::new();
    for tip in &tips {
        lacking.extend(lane_refs(loaded, *tip));
    }
    // The ends of all lanes on the remote after the push. It refuses a proposal without its entry.
    let ends: Vec<_> = shown.into_values().flatten().chain(tips).collect();
    lacking.extend(proposals_to_push(loaded, remote_refs, &ends, |proposer| {
        proposer != member
    })?);
    Ok(lacking)
}

/// Returns the refs of undecided proposals that the remote lacks, and that these entries lead to.
fn proposals_to_push(
    loaded: &Loaded,
    remote_refs: &BTreeMap<String, Oid>,
    ends: &[EntryIndex],
    is_wanted: impl Fn(&MemberName) -> bool,
) -> Result<BTreeMap<String, Oid>, RepoError> {
    let (tally, dag) = (&loaded.tally, loaded.tally.dag());
    let mut lacking = BTreeMap::new();
    for proposal in tally.unsettled() {
        let name = loaded.refs.proposal(proposal.id);
        if remote_refs.contains_key(&name)
            || !is_wanted(&proposal.proposer)
            || !is_pending(tally, proposal)
        {
            continue;
        }
        let Some(commit) = tally.ref_change(proposal.id).and_then(|change| change.to) else {
            continue;
        };
        let entry = dag.find(proposal.id);
        let is_entry_there = entry.is_some_and(|entry| leads_to(dag, ends, entry));
        if is_entry_there && loaded.objects().contains(commit)? {
            lacking.insert(name, commit);
            lacking.extend(first_versions_to_push(loaded, remote_refs, proposal.id));
        }
    }
    Ok(lacking)
}

/// Corrects the lanes of a push in an upgraded ledger. No remote gets a lane of a later version
/// unless its earlier lanes show the upgrade to older programs.
pub(super) fn fit_to_upgrades(
    loaded: &Loaded,
    remote_refs: &BTreeMap<String, Oid>,
    wanted: &mut BTreeMap<String, Oid>,
) -> Result<(), RepoError> {
    // A lane that is added for one upgrade can need a lane for the upgrade before it.
    for upgrade in Upgrade::all(&loaded.tally).iter().rev() {
        fit_to_upgrade(loaded, upgrade, remote_refs, wanted)?;
    }
    Ok(())
}

fn fit_to_upgrade(
    loaded: &Loaded,
    upgrade: &Upgrade<'_>,
    remote_refs: &BTreeMap<String, Oid>,
    wanted: &mut BTreeMap<String, Oid>,
) -> Result<(), RepoError> {
    let (tally, dag, old) = (&loaded.tally, loaded.tally.dag(), upgrade.old_version());
    let mut old_ends = Vec::new();
    let mut has_later_lane = false;
    for member in dag.authors() {
        let lane = lane_in(dag, old, member);
        let later: Vec<_> = versions_of(tally)
            .filter(|version| *version > old)
            .map(|version| lane_in(dag, version, member))
            .collect();
        let goes_on = later.iter().any(|name| wanted.contains_key(name));
        has_later_lane |= goes_on;
        // A late entry of another machine forks the old ref for good. A later ref joins the fork.
        if (goes_on || later.iter().any(|name| remote_refs.contains_key(name)))
            && wanted
                .get(&lane)
                .is_some_and(|new| !moves_forward(loaded, remote_refs.get(&lane), *new))
        {
            wanted.remove(&lane);
        }
        if let Some(end) = wanted.get(&lane).or(remote_refs.get(&lane))
            && let Some(index) = dag.find_oid(*end)
        {
            old_ends.push(index);
        }
    }
    if upgrade.is_shown_by(&old_ends) || !has_later_lane {
        return Ok(());
    }
    // A member that came after the upgrade has no old ref. Another member's closed lane is enough.
    let admission = Admission::of(tally);
    for member in dag.authors() {
        let lane = lane_in(dag, old, member);
        if let Some(tip) = own_tips(tally, member).first()
            && let Some(end) = upgrade.old_end(loaded, *tip)
            && upgrade.is_shown_by(&[end])
            && admission.admits(end)
            && moves_forward(loaded, remote_refs.get(&lane), dag.entry(end).oid)
        {
            wanted.insert(lane, dag.entry(end).oid);
            wanted.extend(proposals_to_push(
                loaded,
                remote_refs,
                &[end],
                |proposer| proposer == member,
            )?);
            break;
        }
    }
    Ok(())
}

/// Returns whether a lane is new, or moves to a later entry that builds on its old one.
fn moves_forward(loaded: &Loaded, old: Option<&Oid>, new: Oid) -> bool {
    let dag = loaded.tally.dag();
    let Some(old) = old else {
        return true;
    };
    match (dag.find_oid(*old), dag.find_oid(new)) {
        (Some(from), Some(to)) => from != to && dag.reaches(from, to),
        _ => false,
    }
}
