//! Divides a push that is too much for a gate, as for a server that was restored from an old backup
//! (`ledger-spec/duties.md`, "Pushes in parts").

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::consensus::landing::path;
use git_quorum_core::consensus::{Admission, leads_to, own_tips};
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{EntryIndex, LaneRef};

use super::lacking::{first_versions_to_push, is_pending};
use super::ref_update::RefUpdate;
use crate::repo::RepoError;
use crate::store::read::budget::Budget;
use crate::store::read::loaded::Loaded;
use crate::store::refs::kept_chain::KeptChain;
use crate::store::refs::proposal_refs::is_exempt_from_ref;
use crate::store::refs::upgrade::{lane_end, lane_refs};

type Refs = BTreeMap<String, Oid>;

/// How many entries are tried as the end of a part.
const ENDS_TRIED: usize = 1024;

/// A push that prepares a larger one.
pub(super) struct Part {
    pub refs: Refs,
    pub update: Option<RefUpdate>,
}

/// Returns about the first half of a push. `None` if the push cannot be divided.
pub(super) fn first_half(
    loaded: &Loaded,
    remote_refs: &Refs,
    wanted: &Refs,
    updates: &[RefUpdate],
) -> Result<Option<Part>, RepoError> {
    let refill = Refill {
        loaded,
        remote_refs,
    };
    let of_ledger = refill
        .half_of_entries(wanted)?
        .or_else(|| refill.half_of_links(wanted));
    if let Some(refs) = of_ledger {
        return Ok(Some(Part { refs, update: None }));
    }
    let landing = updates.iter().find_map(|it| refill.half_of_landing(it));
    Ok(landing.map(|update| Part {
        refs: wanted.clone(),
        update: Some(update),
    }))
}

struct Refill<'a> {
    loaded: &'a Loaded,
    remote_refs: &'a Refs,
}

impl Refill<'_> {
    /// Moves one lane to an entry in the middle. That brings all entries which it builds on.
    fn half_of_entries(&self, wanted: &Refs) -> Result<Option<Refs>, RepoError> {
        let lacking = self.lacking_entries(wanted);
        // The last entry is no candidate, so that each part is smaller than its whole.
        let mut candidates = Vec::from_iter(lacking.iter().enumerate().skip(1));
        candidates.sort_by_key(|(position, _)| position.abs_diff(lacking.len() / 2));
        for (_, end) in candidates.into_iter().take(ENDS_TRIED) {
            if let Some(mut refs) = self.refs_up_to(*end)? {
                let genesis = self.loaded.refs.genesis();
                refs.extend(wanted.get(&genesis).map(|oid| (genesis, *oid)));
                refs.retain(|name, value| self.remote_refs.get(name) != Some(value));
                return Ok(Some(refs));
            }
        }
        Ok(None)
    }

    /// Returns the entries that a push would bring, children before their parents.
    fn lacking_entries(&self, wanted: &Refs) -> Vec<EntryIndex> {
        let dag = self.loaded.tally.dag();
        let ends = |refs| {
            self.loaded
                .lane_ends(refs)
                .filter_map(|oid| dag.find_oid(oid))
        };
        let shown = Vec::from_iter(ends(self.remote_refs));
        let mut pending = BTreeSet::from_iter(ends(wanted));
        let mut lacking = Vec::new();
        while let Some(index) = pending.pop_last() {
            let entry = dag.entry(index);
            if entry.id != dag.ledger() && !leads_to(dag, &shown, index) {
                lacking.push(index);
                pending.extend(&entry.parents);
            }
        }
        lacking
    }

    /// Returns the refs that move a lane to this entry, with the proposals that are open there.
    /// `None` if the lane must not end there, or if a gate would ask for a commit that stays here.
    fn refs_up_to(&self, end: EntryIndex) -> Result<Option<Refs>, RepoError> {
        let Self {
            loaded,
            remote_refs,
        } = *self;
        let tally = &loaded.tally;
        let dag = tally.dag();
        let member = &dag.entry(end).member;
        let shown = lane_end(tally, member, |name| remote_refs.get(name).copied());
        let first_seq = match shown.map(|oid| dag.find_oid(oid)) {
            None => 0,
            Some(Some(start)) if dag.reaches(start, end) => dag.entry(start).seq + 1,
            Some(_) => return Ok(None),
        };
        // Only its owner chooses the tip from which a forked lane continues.
        if own_tips(tally, member).len() != 1 || !Admission::of(tally).admits(end) {
            return Ok(None);
        }
        let mut refs = lane_refs(loaded, end);
        for proposal in tally.proposals_by(member, first_seq) {
            if dag.entry(proposal.place.entry).seq > dag.entry(end).seq {
                break;
            }
            let id = proposal.id;
            let Some(commit) = tally.ref_change(id).and_then(|it| it.to) else {
                continue;
            };
            if !dag.reaches(proposal.place.entry, end)
                || proposal.is_stacked()
                || tally.shows_decision(end, &proposal.slot)
                || (is_exempt_from_ref(tally, id) && tally.shows_withdrawal(end, id))
            {
                continue;
            }
            // A rejected or withdrawn commit may hold a secret.
            let may_publish = tally.was_decided(id) || is_pending(tally, proposal);
            if !may_publish || !loaded.objects().contains(commit)? {
                return Ok(None);
            }
            refs.insert(loaded.refs.proposal(id), commit);
            refs.extend(first_versions_to_push(loaded, remote_refs, id));
        }
        Ok(Some(refs))
    }

    /// Moves a `kept/` ref to a link in the middle.
    fn half_of_links(&self, wanted: &Refs) -> Option<Refs> {
        for (name, tip) in wanted {
            let Some(LaneRef::Kept(member)) = self.loaded.refs.read(name) else {
                continue;
            };
            let shown = self.remote_refs.get(name).copied();
            let budget = &mut Budget::default();
            // A chain that cannot be read is not divided, and the gate's refusal stands.
            if let Ok(Some(link)) =
                KeptChain::new(self.loaded, &member, budget).halfway(shown, *tip)
            {
                return Some(Refs::from([(name.clone(), link)]));
            }
        }
        None
    }

    /// Moves a protected ref to a decision in the middle.
    fn half_of_landing(&self, update: &RefUpdate) -> Option<RefUpdate> {
        let now = self.remote_refs.get(&update.name).copied();
        let progress = self
            .loaded
            .tally
            .ref_progress(&update.name.parse().ok()?, now)?;
        let run = progress
            .moves
            .get(path(&progress.moves, now, update.value)?)?;
        let (early, late) = run.split_at(run.len() / 2);
        // A value that the ref gets again later would stand for the later decision.
        let middle = early
            .iter()
            .rfind(|it| it.to.is_some() && late.iter().all(|later| later.to != it.to))?;
        Some(RefUpdate {
            value: middle.to,
            ..update.clone()
        })
    }
}
