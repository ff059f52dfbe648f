//! Brings the `kept/` refs of a clone and of a remote up to the decisions (`ledger-spec/gate.md`,
//! section 2, "Kept first versions").

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LaneRef;
use tracing::info;

use super::kept_chain::{KeptChain, KeptError};
use super::proposal_refs::{Purpose, holds_first_versions, kept_versions, purpose_of_ref};
use crate::repo::Repo;
use crate::store::read::budget::Budget;
use crate::store::read::loaded::Loaded;

/// How the `kept/` refs of a remote compare with those here.
#[derive(Debug, Default)]
pub(in crate::store) struct KeptUpdate {
    /// The values that the remote should get. Each builds on the value that it has.
    pub lacking: BTreeMap<String, Oid>,
    /// The refs of the remote that hold something else than links, each with the reason.
    pub broken: BTreeMap<String, String>,
}

/// Moves each `kept/` ref here to a chain with the links of the remote, its own links, and those
/// that are due. Drops the refs of first versions here that it has taken over.
///
/// A failure loses nothing, because those refs stay. So it is only logged.
pub(in crate::store) fn update_kept(
    repo: &Repo,
    loaded: &mut Loaded,
    remote_refs: &BTreeMap<String, Oid>,
) -> KeptUpdate {
    let mut update = KeptUpdate::default();
    if !holds_first_versions(&loaded.tally) {
        return update;
    }
    let mut edits = Vec::new();
    for (member, due) in due_decisions(loaded, remote_refs) {
        let name = loaded.refs.kept(&member);
        let shown = remote_refs.get(&name).copied();
        let here = loaded.tips.get(&name).copied();
        let budget = &mut Budget::default();
        let mut chain = KeptChain::new(loaded, &member, budget);
        let joined = chain.join(shown, here);
        // The other failures can pass: the remote may be ahead of what was fetched.
        if let Err(
            error @ (KeptError::Malformed(_) | KeptError::NotPicked(_) | KeptError::Repeated(_)),
        ) = &joined
        {
            update.broken.insert(name.clone(), error.to_string());
        }
        let base = joined.as_ref().map_or(here, |tip| *tip);
        let Some((tip, kept)) = extend(&mut chain, base, &due) else {
            continue;
        };
        if joined.is_ok() && shown != Some(tip) {
            update.lacking.insert(name.clone(), tip);
        }
        if here != Some(tip) {
            edits.push(loaded.edit(name, Some(tip)));
        }
        for first in kept.iter().flat_map(|id| kept_versions(&loaded.tally, *id)) {
            let name = loaded.refs.proposal(*first);
            if loaded.tips.contains_key(&name) {
                edits.push(loaded.edit(name, None));
            }
        }
    }
    if let Err(error) = loaded.move_refs(repo, edits) {
        info!(%error, "kept refs not moved");
    }
    update
}

/// Returns each member that has a `kept/` ref or needs one. With it come the decisions that still
/// have a `proposal/` ref, or whose first versions do.
fn due_decisions(
    loaded: &Loaded,
    remote_refs: &BTreeMap<String, Oid>,
) -> BTreeMap<MemberName, BTreeSet<EntryId>> {
    let mut due: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    let mut proposals = BTreeSet::new();
    for name in loaded.tips.keys().chain(remote_refs.keys()) {
        if let Some(LaneRef::Kept(member)) = loaded.refs.read(name) {
            due.entry(member).or_default();
        } else if let Some((_, digits)) = name.rsplit_once("/proposal/")
            && let Ok(id) = digits.parse::<EntryId>()
        {
            proposals.insert(id);
        }
    }
    for id in proposals {
        if let Some((member, decision)) = keeper_of(loaded, id).or_else(|| as_pick(loaded, id)) {
            due.entry(member.clone()).or_default().insert(decision);
        }
    }
    due
}

/// Returns the decision whose link keeps a first version, and the member whose ref gets the link.
pub fn keeper_of(loaded: &Loaded, first: EntryId) -> Option<(&MemberName, EntryId)> {
    let tally = &loaded.tally;
    match purpose_of_ref(tally, tally.proposal(first)?) {
        Purpose::Keeping(decision) => Some((&tally.proposal(decision)?.proposer, decision)),
        _ => None,
    }
}

/// Returns a decision that needs a link, after the member that proposed it.
fn as_pick(loaded: &Loaded, id: EntryId) -> Option<(&MemberName, EntryId)> {
    let tally = &loaded.tally;
    if !tally.is_decided(id) || kept_versions(tally, id).is_empty() {
        return None;
    }
    Some((&tally.proposal(id)?.proposer, id))
}

/// Adds the due decisions that a chain lacks, as far as their first versions are here. Returns the
/// new tip, and the due decisions that it has. Returns `None` if the chain is empty or unreadable.
fn extend(
    chain: &mut KeptChain<'_>,
    mut tip: Option<Oid>,
    due: &BTreeSet<EntryId>,
) -> Option<(Oid, BTreeSet<EntryId>)> {
    let mut kept = chain.find(tip, due).ok()?;
    let mut lacking: Vec<_> = due.difference(&kept).copied().collect();
    // Tools that work at the same time then make the same commits.
    lacking.sort_by_key(|id| chain.seq(*id));
    for decision in lacking {
        // The first versions of a decision that is not added keep their own refs.
        if let Ok(link) = chain.add(tip, decision) {
            tip = Some(link);
            kept.insert(decision);
        }
    }
    Some((tip?, kept))
}

/// Returns the first versions that have a ref on a remote although its `kept/` refs reach them.
pub fn kept_on_remote(loaded: &Loaded, remote_refs: &BTreeMap<String, Oid>) -> BTreeSet<EntryId> {
    let mut firsts = BTreeSet::new();
    for (member, due) in due_decisions(loaded, remote_refs) {
        let name = loaded.refs.kept(&member);
        // Only the chain here is checked.
        let here = loaded.tips.get(&name);
        if here != remote_refs.get(&name) {
            continue;
        }
        let budget = &mut Budget::default();
        let mut chain = KeptChain::new(loaded, &member, budget);
        // If the chain cannot be read, the refs stay.
        for decision in chain.find(here.copied(), &due).unwrap_or_default() {
            firsts.extend(kept_versions(&loaded.tally, decision));
        }
    }
    firsts
}
