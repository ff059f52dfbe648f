//! Offers the gate what members have pushed to the forge, and finds the refs there that must go
//! (`ledger-spec/steps.md`, "Members on a forge"). `updates.rs` repairs the published refs.
//!
//! No ref of the panel's clone gets a value from the forge. An entry counts only once the gate has
//! taken it. Each lane is a push of its own, so a bad lane holds up no other.

use std::collections::{BTreeMap, BTreeSet};

use super::publication::present_refs;
use super::remote::ForgeRemote;
use super::rival::{find_rival, unknown_lanes};
use crate::charter::MemberName;
use crate::client::Result;
use crate::client::session::Session;
use crate::id::{EntryId, Oid};
use crate::ledger::{EntryIndex, LaneRef};
use crate::quote;
use crate::repo::{Expect, PushStatus, RefPush};
use crate::service::state::Rival;
use crate::store::{Budget, KeptChain, Purpose, keeper_of, lane_of, purpose_of_ref};

/// The most refs that one push deletes.
const MAX_DELETIONS: usize = 100;

/// Compares one listing of the forge with the ledger.
pub(super) struct Intake<'a> {
    /// Gets the forge's entries in memory only.
    session: Session,
    forge: &'a ForgeRemote,
    /// The panel's remote, which has the gate.
    home: &'a str,
    /// The refs of the ledger on the forge.
    listed: &'a BTreeMap<String, Oid>,
    /// The refs that the panel publishes.
    published: BTreeMap<String, Oid>,
    /// The lanes whose objects could not be fetched.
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
    /// Why well-formed entries on the forge do not reach the panel.
    pub refusals: Vec<String>,
    /// The updates that take rubbish and spent proposals from the forge.
    pub deletions: Vec<RefPush>,
    /// An entry that one of the panel's keys has signed elsewhere. Nothing is relayed then.
    pub rival: Option<Rival>,
}

impl<'a> Intake<'a> {
    pub fn new(
        session: Session,
        forge: &'a ForgeRemote,
        home: &'a str,
        listed: &'a BTreeMap<String, Oid>,
    ) -> Result<Self> {
        Ok(Self {
            published: present_refs(&session)?,
            session,
            forge,
            home,
            listed,
            unfetched: BTreeSet::new(),
            findings: Findings::default(),
        })
    }

    /// `own` are the members whose keys the panel has.
    pub fn run(mut self, own: &[MemberName]) -> Result<Findings> {
        let listed = self.listed;
        self.findings.has_open_change = !self.session.open_proposals(1)?.shown.is_empty();
        let lanes = unknown_lanes(&self.session.loaded, listed);
        self.unfetched = self.forge.fetch_each(&lanes).into_keys().collect();
        self.findings.must_repeat = !self.unfetched.is_empty();
        // First, because a member's lane would bring a rival's entries to the gate, and hide them.
        self.findings.rival = find_rival(&mut self.session.loaded, listed, own)?;
        if self.findings.rival.is_some() {
            self.findings.must_repeat = true;
            return Ok(self.findings);
        }
        for (name, value) in listed {
            if let Some(LaneRef::Lane(member)) = self.session.loaded.refs.read(name)
                && !own.contains(&member)
                && self.session.charter()?.1.member(&member).is_some()
            {
                self.take_lane(name, *value, &member)?;
            }
        }
        for (name, value) in listed {
            if let Some(LaneRef::Proposal(id)) = self.session.loaded.refs.read(name)
                && let Some(commit) = self.commit_of(id)
                && (commit != *value || self.is_spent(name, id))
            {
                self.delete(name, *value);
            }
        }
        Ok(self.findings)
    }

    fn take_lane(&mut self, name: &str, value: Oid, member: &MemberName) -> Result<()> {
        if self.unfetched.contains(name) {
            return Ok(());
        }
        let read = self.session.loaded.load_lane(name, value, member)?;
        let dag = self.session.loaded.tally.dag();
        let last_good = match read {
            Ok(tip) => Some(tip),
            Err(problem) => problem.last_good.and_then(|id| dag.find(id)),
        };
        match last_good {
            Some(tip) if lane_of(dag, tip) == name => self.offer(name, tip)?,
            // The member could never push her first entry.
            _ => self.delete(name, value),
        }
        Ok(())
    }

    /// Pushes a lane with its member's proposals to the gate, unless that has them.
    fn offer(&mut self, lane: &str, tip: EntryIndex) -> Result<()> {
        let mut refs = self.lacking_proposals(tip);
        let dag = self.session.loaded.tally.dag();
        let member = dag.entry(tip).member.clone();
        match self.published.get(lane).and_then(|oid| dag.find_oid(*oid)) {
            Some(at_home) if dag.reaches(tip, at_home) => {}
            Some(at_home) if !dag.reaches(at_home, tip) => {
                self.refuse(&member, "its lane there does not build on the panel's");
                return Ok(());
            }
            _ => {
                refs.insert(lane.to_owned(), dag.entry(tip).oid);
            }
        }
        if refs.is_empty() {
            return Ok(());
        }
        let mut pushes = Vec::new();
        for (name, value) in refs {
            if name != lane && !self.fetch(&name) {
                return Ok(());
            }
            pushes.push(RefPush {
                name,
                old: Expect::Any,
                new: Some(value),
                rewrite: false,
            });
        }
        let report = self.session.repo.push(self.home, &pushes, true)?;
        self.findings.has_relayed |= report.is_ok();
        // A busy gate refuses too, so even a refused lane is offered again.
        self.findings.must_repeat = true;
        let refused = report.refs.values().find_map(|status| match status {
            PushStatus::RemoteRejected(why) => Some(report.remote_lines.first().unwrap_or(why)),
            _ => None,
        });
        if let Some(why) = refused {
            self.refuse(&member, why);
        }
        Ok(())
    }

    /// Returns the refs on the forge that the gate lacks for the proposals in a lane.
    fn lacking_proposals(&self, tip: EntryIndex) -> BTreeMap<String, Oid> {
        let loaded = &self.session.loaded;
        let dag = loaded.tally.dag();
        let mut lacking = BTreeMap::new();
        for (name, value) in self.listed {
            if let Some(LaneRef::Proposal(id)) = loaded.refs.read(name)
                && let Some(proposal) = loaded.tally.proposal(id)
                && proposal.proposer == dag.entry(tip).member
                && dag.reaches(proposal.place.entry, tip)
                && self.commit_of(id) == Some(*value)
                && self.is_undecided(id)
                && !self.is_at_home(name)
            {
                lacking.insert(name.clone(), *value);
            }
        }
        lacking
    }

    /// Returns whether the forge has no more use for a proposed commit.
    fn is_spent(&self, name: &str, id: EntryId) -> bool {
        let tally = &self.session.loaded.tally;
        let charter = self.session.loaded.charter();
        let mut objections = tally.objections(id).into_iter();
        let is_vetoed = objections.any(|it| {
            it.is_about_this_change && charter.is_some_and(|rules| rules.may_override(&it.member))
        });
        is_vetoed || (!self.is_undecided(id) && !self.is_at_home(name) && self.is_replaced(id))
    }

    /// Returns whether the forge has all that an auditor needs in place of a proposal's own ref.
    fn is_replaced(&self, id: EntryId) -> bool {
        let loaded = &self.session.loaded;
        self.published.iter().all(|(name, own)| {
            let theirs = self.listed.get(name).copied();
            // The forge may refuse the commits of other proposals for ever.
            match (loaded.refs.read(name), keeper_of(loaded, id)) {
                _ if theirs == Some(*own) => true,
                (Some(LaneRef::Kept(member)), Some((keeper, decision))) if member == *keeper => {
                    let mut budget = Budget::default();
                    let mut chain = KeptChain::new(loaded, keeper, &mut budget);
                    // A chain that cannot be read keeps nothing.
                    let found = chain.find(theirs, &BTreeSet::from([decision]));
                    found.is_ok_and(|it| !it.is_empty())
                }
                (Some(LaneRef::Kept(_) | LaneRef::Proposal(_)), _) => true,
                _ => false,
            }
        })
    }

    fn is_undecided(&self, id: EntryId) -> bool {
        let tally = &self.session.loaded.tally;
        let purpose = tally.proposal(id).map(|it| purpose_of_ref(tally, it));
        matches!(purpose, Some(Purpose::Deciding | Purpose::Renewing))
    }

    fn is_at_home(&self, name: &str) -> bool {
        let loaded = &self.session.loaded;
        loaded
            .tips
            .contains_key(&loaded.refs.incoming(self.home, name))
    }

    fn commit_of(&self, id: EntryId) -> Option<Oid> {
        self.session.loaded.tally.ref_change(id)?.to
    }

    /// Fetches the objects of a ref. Returns whether that has worked.
    fn fetch(&mut self, name: &str) -> bool {
        let is_fetched = self.forge.fetch_refs(&[name.to_owned()]).is_ok();
        self.findings.must_repeat |= !is_fetched;
        is_fetched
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
            self.findings.deletions.push(RefPush {
                name: name.to_owned(),
                old: Expect::Is(value),
                new: None,
                rewrite: true,
            });
        }
    }
}
