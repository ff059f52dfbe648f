//! Finds the refs that a panel's gate lacks, and groups them so that a bad one holds up no other
//! (`ledger-spec/steps.md`, "Members on a forge").

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Admission, Proposal, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{EntryIndex, LaneRef};
use git_quorum_repository::store::{Budget, KeptChain, Loaded, Purpose, lane_of, purpose_of_ref};

/// Among how many of a member's last entries the panel looks for a clearance that no ref keeps.
const RECENT_ENTRIES: u64 = 500;

/// Refs of one member that the gate must get in the same push.
pub(super) struct RefGroup {
    pub member: MemberName,
    pub refs: BTreeMap<String, Oid>,
}

/// The gate as the panel's clone saw it last, beside a listing of the forge.
pub(super) struct GateView<'a> {
    /// The ledger without the forge's entries.
    pub known: &'a Tally,
    /// The ledger with them.
    pub loaded: &'a Loaded,
    /// The panel's remote, which has the gate.
    pub home: &'a str,
    pub listed: &'a BTreeMap<String, Oid>,
}

impl GateView<'_> {
    pub(crate) fn value(&self, name: &str) -> Option<Oid> {
        let fetched = self.loaded.refs.incoming(self.home, name);
        self.loaded.tips.get(&fetched).copied()
    }

    /// Returns the entry that the gate should get of a lane which ends at `tip` on the forge.
    pub(crate) fn wanted_end(&self, mut tip: EntryIndex) -> Option<EntryIndex> {
        let dag = self.loaded.tally.dag();
        let member = &dag.entry(tip).member;
        let charter = self.loaded.charter()?;
        if charter.member(member).is_some() {
            return Some(tip);
        }
        if !charter.removed().iter().any(|it| it.name == *member) {
            return None;
        }
        // The vote of a former member may have decided the charter that removes it.
        let admission = Admission::of(&self.loaded.tally);
        while self.known.dag().find(dag.entry(tip).id).is_none() {
            if admission.admits(tip) {
                return Some(tip);
            }
            let parents = &dag.entry(tip).parents;
            tip = *parents
                .iter()
                .find(|it| dag.entry(**it).member == *member)?;
        }
        None
    }

    /// Returns what the gate lacks, in an order in which it can take the groups one by one. `ends`
    /// are the new ends of lanes, and `chains` are the fetched `kept/` refs.
    pub(crate) fn lacking(&self, ends: &[EntryIndex], chains: &[String]) -> Vec<RefGroup> {
        let dag = self.loaded.tally.dag();
        let mut groups = Vec::new();
        for member in dag.authors() {
            // An entry can arrive as an ancestor, even if the gate refuses its own lane.
            let (known, new): (Vec<_>, Vec<_>) = self
                .lacking_commits(member)
                .into_iter()
                .partition(|it| self.known.proposal(it.id).is_some());
            groups.push(self.group_of(member, known));
            for end in ends.iter().filter(|it| dag.entry(**it).member == *member) {
                let in_lane = new.iter().filter(|it| dag.reaches(it.place.entry, *end));
                let mut group = self.group_of(member, in_lane.copied());
                group.refs.insert(lane_of(dag, *end), dag.entry(*end).oid);
                groups.push(group);
            }
        }
        groups.extend(chains.iter().filter_map(|name| self.lacking_links(name)));
        groups.retain(|it| !it.refs.is_empty());
        groups
    }

    /// Returns a member's proposals whose commits the gate needs and can get.
    fn lacking_commits(&self, member: &MemberName) -> Vec<&Proposal> {
        let loaded = self.loaded;
        let tally = &loaded.tally;
        let mut undecided = BTreeSet::new();
        let mut cleared = self.recent_clearances(member);
        for (name, value) in self.listed {
            if let Some(LaneRef::Proposal(id)) = loaded.refs.read(name)
                && let Some(proposal) = tally.proposal(id)
                && proposal.proposer == *member
                && commit_of(tally, id) == Some(*value)
            {
                if is_undecided(tally, id) {
                    undecided.insert(id);
                } else if is_clearance(tally, id) {
                    cleared.insert(id);
                }
            }
        }
        let chain = self.value(&loaded.refs.kept(member));
        let kept = linked(loaded, member, chain, &cleared);
        let needed = undecided.iter().chain(cleared.difference(&kept));
        needed
            .filter(|id| self.value(&loaded.refs.proposal(**id)).is_none())
            .filter_map(|id| tally.proposal(*id))
            .collect()
    }

    /// Returns a member's last clearances whose commits the clone has. Votes can cross a
    /// withdrawal, so every gate may have dropped such a commit before it was decided.
    fn recent_clearances(&self, member: &MemberName) -> BTreeSet<EntryId> {
        let tally = &self.loaded.tally;
        let tips = tally.dag().tips(member).into_iter();
        let last = tips.map(|it| tally.dag().entry(it).seq).max().unwrap_or(0);
        let mut found = BTreeSet::new();
        for proposal in tally.proposals_by(member, last.saturating_sub(RECENT_ENTRIES)) {
            if is_clearance(tally, proposal.id)
                && let Some(commit) = commit_of(tally, proposal.id)
                // A commit that cannot be read cannot be pushed either.
                && self.loaded.objects().contains(commit).unwrap_or(false)
            {
                found.insert(proposal.id);
            }
        }
        found
    }

    /// Returns the gate's chain with the links of the forge's added. `None` if it has them all, or
    /// if the forge has something else than links, which `updates.rs` repairs.
    fn lacking_links(&self, name: &str) -> Option<RefGroup> {
        let LaneRef::Kept(member) = self.loaded.refs.read(name)? else {
            return None;
        };
        let at_gate = self.value(name);
        let on_forge = self.listed.get(name).copied();
        let mut budget = Budget::default();
        let mut chain = KeptChain::new(self.loaded, &member, &mut budget);
        // A join checks only its first chain.
        chain.join_selected(on_forge, at_gate, |_| false).ok()?;
        let tip = chain.join(at_gate, on_forge).ok()??;
        if Some(tip) == at_gate {
            return None;
        }
        let refs = BTreeMap::from([(name.to_owned(), tip)]);
        Some(RefGroup { member, refs })
    }

    fn group_of<'p>(
        &self,
        member: &MemberName,
        proposals: impl IntoIterator<Item = &'p Proposal>,
    ) -> RefGroup {
        let mut refs = BTreeMap::new();
        for proposal in proposals {
            if let Some(commit) = commit_of(&self.loaded.tally, proposal.id) {
                refs.insert(self.loaded.refs.proposal(proposal.id), commit);
            }
        }
        let member = member.clone();
        RefGroup { member, refs }
    }
}

/// Returns those of `decisions` that a member's chain under `kept/` has.
pub(super) fn linked(
    loaded: &Loaded,
    member: &MemberName,
    chain: Option<Oid>,
    decisions: &BTreeSet<EntryId>,
) -> BTreeSet<EntryId> {
    let found = KeptChain::new(loaded, member, &mut Budget::default()).find(chain, decisions);
    // A chain that cannot be read keeps nothing.
    found.unwrap_or_default()
}

pub(super) fn commit_of(tally: &Tally, id: EntryId) -> Option<Oid> {
    tally.ref_change(id)?.to
}

pub(super) fn is_undecided(tally: &Tally, id: EntryId) -> bool {
    let purpose = tally.proposal(id).map(|it| purpose_of_ref(tally, it));
    matches!(purpose, Some(Purpose::Deciding | Purpose::Renewing))
}

fn is_clearance(tally: &Tally, id: EntryId) -> bool {
    tally.is_for_forge(id) && tally.is_decided(id)
}
