//! Names for refs that carry a whole ledger to another repository. A clone keeps entries under the
//! names of its remotes, which mean nothing elsewhere.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LaneRef;

use super::upgrade::lane_refs;
use crate::store::read::loaded::Loaded;

/// Returns refs that lead to every entry of the ledger, and to the proposed commits that refs of
/// this repository keep. The same entries give the same lanes.
pub fn portable_refs(loaded: &Loaded) -> BTreeMap<String, Oid> {
    let (refs, tally) = (&loaded.refs, &loaded.tally);
    let dag = tally.dag();
    let mut found = BTreeMap::new();
    if let Some(genesis) = loaded.tips.get(&refs.genesis()) {
        found.insert(refs.genesis(), *genesis);
    }
    for member in dag.authors() {
        let mut tips = dag.tips(member);
        tips.sort_by_key(|tip| (Reverse(dag.entry(*tip).seq), dag.entry(*tip).id));
        for (place, tip) in tips.into_iter().enumerate() {
            if place == 0 {
                found.extend(lane_refs(loaded, tip));
            } else {
                let entry = dag.entry(tip);
                found.insert(refs.fork(member, entry.id), entry.oid);
            }
        }
    }
    for (name, oid) in &loaded.tips {
        if matches!(refs.read(name), Some(LaneRef::Kept(_))) || *name == refs.archive() {
            found.insert(name.clone(), *oid);
        }
        // A remote can show any commit under this name, so the proposal must confirm it.
        if let Some((_, digits)) = name.rsplit_once("/proposal/")
            && let Ok(id) = digits.parse::<EntryId>()
            && let Some(change) = tally.ref_change(id)
            && change.to == Some(*oid)
        {
            found.insert(refs.proposal(id), *oid);
        }
    }
    found
}
