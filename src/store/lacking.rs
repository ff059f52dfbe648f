//! Finds the refs of the ledger that a remote lacks.

use std::collections::BTreeMap;

use super::loaded::Loaded;
use crate::charter::MemberName;
use crate::consensus::{ShownLanes, lanes_to_relay, leads_to};
use crate::id::Oid;
use crate::ledger::LaneRef;
use crate::repo::RepoError;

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
                Some(&proposal.proposer) == member && tally.decided_in(&proposal.slot).is_empty()
            }),
            _ => false,
        };
        if is_own && remote_refs.get(name) != Some(oid) {
            lacking.insert(name.clone(), *oid);
        }
    }
    lacking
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
    for (name, oid) in remote_refs {
        if let Some(LaneRef::Lane(owner)) = loaded.refs.read(name) {
            shown.insert(owner, dag.find_oid(*oid));
        }
    }
    let tips = lanes_to_relay(tally, member, &shown);
    let mut lacking = BTreeMap::new();
    for tip in &tips {
        let entry = dag.entry(*tip);
        lacking.insert(loaded.refs.lane(&entry.member), entry.oid);
    }
    // The ends of all lanes on the remote after the push. It refuses a proposal without its entry.
    let ends: Vec<_> = shown.into_values().flatten().chain(tips).collect();
    for proposal in tally.unsettled() {
        if proposal.proposer == *member || !tally.decided_in(&proposal.slot).is_empty() {
            continue;
        }
        let Some(commit) = tally.ref_change(proposal.id).and_then(|change| change.to) else {
            continue;
        };
        let name = loaded.refs.proposal(proposal.id);
        let entry = dag.find(proposal.id);
        let is_entry_there = entry.is_some_and(|entry| leads_to(dag, &ends, entry));
        let is_lacking = is_entry_there && !remote_refs.contains_key(&name);
        if is_lacking && loaded.objects().contains(commit)? {
            lacking.insert(name, commit);
        }
    }
    Ok(lacking)
}
