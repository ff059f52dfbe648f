//! Offers the gate what members have pushed to the forge, and finds the refs there that must go
//! (`ledger-spec/steps.md`, "Members on a forge"). `updates.rs` repairs the published refs.
//!
//! No ref of the panel's clone gets a value from the forge. An entry counts only once the gate has
//! taken it.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Tally, leads_to};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{EntryIndex, LaneRef};
use git_quorum_repository::quote;
use git_quorum_repository::repo::RefPush;
use git_quorum_repository::store::{is_genesis_name, keeper_of, lane_of};
use git_quorum_team::Result;
use git_quorum_team::session::Session;
use git_quorum_team::session::published::{Geneses, LEDGERS_NAMED};

use super::lacking::{GateView, RefGroup, commit_of, is_undecided, linked};
use super::publication::{ever_had_forge_branch, is_for_machines, present_refs};
use super::remote::{ForgeRemote, deletion, forward, words_of};
use super::rival::{find_rival, unknown_lanes};
use crate::service::state::Rival;

/// The most refs that one push deletes.
const MAX_DELETIONS: usize = 100;

/// Compares one listing of the forge with the ledger.
pub(super) struct Intake<'a> {
    /// Gets the forge's entries in memory only.
    session: Session,
    /// The ledger without them.
    known: Tally,
    forge: &'a ForgeRemote,
    /// The panel's remote, which has the gate.
    home: &'a str,
    /// The refs of all ledgers on the forge.
    listed: &'a BTreeMap<String, Oid>,
    /// The refs that the panel publishes.
    published: BTreeMap<String, Oid>,
    /// The refs whose objects could not be fetched.
    unfetched: BTreeSet<String>,
    findings: Findings,
}

/// What came of one listing.
#[derive(Default)]
pub(crate) struct Findings {
    pub has_open_change: bool,
    /// Whether the gate has taken something.
    pub has_relayed: bool,
    /// Whether the same listing needs another look.
    pub must_repeat: bool,
    /// Why well-formed entries or branches on the forge do not reach the panel.
    pub refusals: Vec<String>,
    /// The updates that take rubbish and spent proposals from the forge.
    pub deletions: Vec<RefPush>,
    /// An entry that one of the panel's keys has signed elsewhere. Nothing is relayed then.
    pub rival: Option<Rival>,
    /// The first few ledgers on the forge that claim to continue this one.
    pub rival_ledgers: Vec<EntryId>,
}

impl<'a> Intake<'a> {
    pub(crate) fn new(
        session: Session,
        forge: &'a ForgeRemote,
        home: &'a str,
        listed: &'a BTreeMap<String, Oid>,
    ) -> Result<Self> {
        Ok(Self {
            published: present_refs(&session)?,
            known: session.loaded.tally.clone(),
            session,
            forge,
            home,
            listed,
            unfetched: BTreeSet::new(),
            findings: Findings::default(),
        })
    }

    /// `own` are the members whose keys the panel has.
    pub(crate) fn run(mut self, own: &[MemberName]) -> Result<Findings> {
        let listed = self.listed;
        self.findings.has_open_change = !self.session.open_proposals(1)?.shown.is_empty();
        let lanes = unknown_lanes(&self.session.loaded, listed);
        let mut chains = self.changed_chains();
        self.fetch(&[lanes, chains.clone()].concat());
        chains.retain(|name| !self.unfetched.contains(name));
        // First, because a member's lane would bring a rival's entries to the gate, and hide them.
        self.findings.rival = find_rival(&mut self.session.loaded, listed, own)?;
        if self.findings.rival.is_some() {
            self.findings.must_repeat = true;
            return Ok(self.findings);
        }
        let mut ends = Vec::new();
        for (name, value) in listed {
            if let Some(LaneRef::Lane(member)) = self.session.loaded.refs.read(name)
                && !own.contains(&member)
                && !self.unfetched.contains(name)
            {
                ends.extend(self.read_lane(name, *value, &member)?);
            }
        }
        let mut groups = self.gate().lacking(&ends, &chains);
        self.fetch_commits(&mut groups);
        self.offer(&groups);
        for (name, value) in listed {
            if let Some(LaneRef::Proposal(id)) = self.session.loaded.refs.read(name)
                && let Some(commit) = commit_of(&self.session.loaded.tally, id)
                && (commit != *value || self.is_spent(name, id))
            {
                self.delete(name, *value);
            }
        }
        self.findings.rival_ledgers = self.find_rival_ledgers()?;
        Ok(self.findings)
    }

    fn find_rival_ledgers(&mut self) -> Result<Vec<EntryId>> {
        let own = self.session.loaded.refs.genesis();
        let mut others = self.listed.clone();
        others.retain(|name, _| is_genesis_name(name) && *name != own);
        self.fetch(&Vec::from_iter(others.keys().cloned()));
        let on_forge = BTreeSet::from_iter(others.into_values());
        let geneses = Geneses::read(&self.session.repo, &BTreeSet::new(), &on_forge)?;
        let mut rivals = geneses.successors(self.session.ledger());
        rivals.truncate(LEDGERS_NAMED);
        Ok(rivals)
    }

    fn gate(&self) -> GateView<'_> {
        GateView {
            known: &self.known,
            loaded: &self.session.loaded,
            home: self.home,
            listed: self.listed,
        }
    }

    /// Returns the `kept/` refs that may have the only copy of a cleared commit.
    fn changed_chains(&self) -> Vec<String> {
        let mut names = Vec::new();
        for (name, value) in self.listed {
            if let Some(LaneRef::Kept(_)) = self.session.loaded.refs.read(name)
                && self.gate().value(name) != Some(*value)
                && ever_had_forge_branch(&self.known)
            {
                names.push(name.clone());
            }
        }
        names
    }

    /// Returns the entry to which a lane of the gate should move. Notes what is wrong with it.
    fn read_lane(
        &mut self,
        name: &str,
        value: Oid,
        member: &MemberName,
    ) -> Result<Option<EntryIndex>> {
        let read = self.session.loaded.load_lane(name, value, member)?;
        let dag = self.session.loaded.tally.dag();
        let last_good = match read {
            Ok(tip) => Some(tip),
            Err(problem) => problem.last_good.and_then(|id| dag.find(id)),
        };
        let Some(tip) = last_good.filter(|it| lane_of(dag, *it) == name) else {
            if self.session.charter()?.1.member(member).is_some() {
                // The member could never push her first entry.
                self.delete(name, value);
            }
            return Ok(None);
        };
        let Some(end) = self.gate().wanted_end(tip) else {
            return Ok(None);
        };
        match self.published.get(name).and_then(|oid| dag.find_oid(*oid)) {
            Some(at_home) if dag.reaches(end, at_home) => Ok(None),
            Some(at_home) if !dag.reaches(at_home, end) => {
                self.refuse(member, "its lane there does not build on the panel's");
                Ok(None)
            }
            _ => Ok(Some(end)),
        }
    }

    /// Fetches the proposed commits of the groups, and leaves out those that do not arrive.
    fn fetch_commits(&mut self, groups: &mut Vec<RefGroup>) {
        let mut names = Vec::new();
        for (name, value) in groups.iter().flat_map(|it| &it.refs) {
            if let Some(LaneRef::Proposal(_)) = self.session.loaded.refs.read(name)
                && self.listed.get(name) == Some(value)
            {
                names.push(name.clone());
            }
        }
        self.fetch(&names);
        for group in groups.iter_mut() {
            group.refs.retain(|name, _| !self.unfetched.contains(name));
        }
        groups.retain(|it| !it.refs.is_empty());
    }

    /// Pushes all groups at once, because one lane can hold the votes that another one needs. If
    /// the gate refuses that, each group gets a push of its own.
    fn offer(&mut self, groups: &[RefGroup]) {
        if groups.len() > 1 && self.push(groups).is_ok() {
            return;
        }
        for group in groups {
            if let Err(why) = self.push(std::slice::from_ref(group)) {
                self.refuse(&group.member, &why);
            }
        }
    }

    /// Pushes to the gate. The error says why nothing has moved.
    fn push(&mut self, groups: &[RefGroup]) -> std::result::Result<(), String> {
        // A busy gate refuses too, so even a refused lane is offered again.
        self.findings.must_repeat = true;
        let refs = BTreeMap::from_iter(groups.iter().flat_map(|it| &it.refs));
        let pushes = Vec::from_iter(refs.into_iter().map(|(name, value)| forward(name, *value)));
        let pushed = self.session.repo.push(self.home, &pushes, true);
        let report = pushed.map_err(|error| error.to_string())?;
        if !report.is_ok() {
            let words = words_of(&report);
            // The gate's further lines are advice for the pusher.
            return Err(Vec::from_iter(words.lines().take(2).map(str::trim)).join(" "));
        }
        self.findings.has_relayed = true;
        Ok(())
    }

    /// Returns whether the forge has no more use for a proposed commit.
    fn is_spent(&self, name: &str, id: EntryId) -> bool {
        let tally = &self.session.loaded.tally;
        let charter = self.session.loaded.charter();
        let mut objections = tally.objections(id).into_iter();
        let is_vetoed = objections.any(|it| {
            it.is_about_this_change && charter.is_some_and(|rules| rules.may_override(&it.member))
        });
        if is_vetoed && !is_for_machines(tally, id) {
            return true;
        }
        !is_undecided(tally, id)
            && self.gate().value(name).is_none()
            && self.has_published_entries()
            && !self.awaits_link(id)
    }

    /// Returns whether the lanes on the forge lead to all entries of the gate.
    fn has_published_entries(&self) -> bool {
        let loaded = &self.session.loaded;
        let dag = loaded.tally.dag();
        let ends = |refs: &BTreeMap<String, Oid>| {
            let lanes = refs
                .iter()
                .filter(|(name, _)| loaded.refs.owner(name).is_some());
            Vec::from_iter(lanes.filter_map(|(_, value)| dag.find_oid(*value)))
        };
        let on_forge = ends(self.listed);
        ends(&self.published)
            .into_iter()
            .all(|own| leads_to(dag, &on_forge, own))
    }

    /// Returns whether the forge lacks the link that takes the place of a proposal's own ref.
    fn awaits_link(&self, id: EntryId) -> bool {
        let loaded = &self.session.loaded;
        let Some((keeper, decision)) = keeper_of(loaded, id) else {
            return false;
        };
        let name = loaded.refs.kept(keeper);
        let chain = self.listed.get(&name).copied();
        (loaded.tally.is_for_forge(id) || self.published.contains_key(&name))
            && linked(loaded, keeper, chain, &BTreeSet::from([decision])).is_empty()
    }

    fn fetch(&mut self, names: &[String]) {
        self.unfetched
            .extend(self.forge.fetch_listed(names, self.listed).into_keys());
        self.findings.must_repeat |= !self.unfetched.is_empty();
    }

    fn refuse(&mut self, member: &MemberName, why: &str) {
        self.findings.refusals.push(format!(
            "The panel cannot take what {member} has pushed to the forge: {}",
            quote::line(why)
        ));
    }

    /// Deletes a ref, unless the panel publishes it, or somebody moves it meanwhile.
    fn delete(&mut self, name: &str, value: Oid) {
        if self.findings.deletions.len() < MAX_DELETIONS && !self.published.contains_key(name) {
            self.findings.deletions.push(deletion(name, value));
        }
    }
}
