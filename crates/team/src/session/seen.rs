//! Notes what the home remote shows of protected refs, and says which of that a member still has to
//! sign (`ledger-spec/accounts.md`, sections 5 and 6).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::account::Book;
use git_quorum_audit::account::notebook::{Notebook, Noted};
use git_quorum_audit::account::notices::{Seen, Sighting, Topic};
use git_quorum_audit::account::sightings::{MOST_SIGHTINGS, Sighted};
use git_quorum_audit::account::starts::{Starts, Transition, Values, is_witness};
use git_quorum_core::charter::{Charter, MemberName, RefName, Version};
use git_quorum_core::consensus::{Slot, State, Subject};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::store::{Exchange, LaneEvent};

use super::Session;
use crate::clock::{Clock as _, SystemClock};
use crate::{Error, Result};

impl Session {
    /// Returns the starts and sightings of this clone.
    pub fn noted(&self) -> Result<Vec<Noted>> {
        let notebook = Notebook::of(&self.repo, self.ledger());
        notebook
            .read()
            .map_err(|error| Error::file(notebook.directory(), error))
    }

    /// Returns what the members and this clone have seen without a decision.
    pub(crate) fn sighted(&self) -> Result<Vec<Sighted>> {
        let noted = self.noted()?;
        let member = self.member()?;
        Ok(Sighted::all(
            &self.loaded.tally,
            self.loaded.objects(),
            &noted,
            member.as_ref(),
        ))
    }

    fn write_down(&self, ledger: EntryId, seen: Seen, signer: Option<&MemberName>) -> Result<()> {
        let notebook = Notebook::of(&self.repo, ledger);
        let noted = Noted {
            seen,
            signer: signer.cloned(),
            time: SystemClock::default().entry_time(),
            charter: Some(self.loaded.tally.charter_in_force()),
        };
        let written = notebook.write(self.repo.sharing()?, &noted);
        written.map_err(|error| Error::file(notebook.directory(), error))
    }

    /// Returns this ledger with its starts. `present` are the values of the protected refs.
    pub(crate) fn book(&self, present: &Values) -> Result<Book<'_>> {
        let tally = &self.loaded.tally;
        Ok(Book {
            tally,
            starts: Starts::read(tally, &self.noted()?, present),
            succession: self.succession()?,
        })
    }

    /// Returns the protected refs that a remote had at the last fetch.
    pub(super) fn refs_last_shown(&self, remote: &str) -> BTreeSet<RefName> {
        let refs = &self.loaded.refs;
        let prefix = refs.incoming_prefix(remote);
        let fetched = self.loaded.tips.keys().filter(|it| it.starts_with(&prefix));
        fetched
            .filter_map(|it| refs.read_incoming(it)?.name.parse().ok())
            .collect()
    }

    /// Returns the values in a fetch that nothing explains, and that this clone has yet to note.
    /// `earlier` are the refs that the remote had before.
    pub(super) fn new_sightings(
        &self,
        found: &Exchange,
        earlier: &BTreeSet<RefName>,
    ) -> Result<Vec<Sighting>> {
        let tally = &self.loaded.tally;
        let shown = values_among(&found.remote_refs);
        let mut names = BTreeSet::from_iter(shown.keys());
        // A server without the ledger is a new one, on which nobody has deleted anything.
        if found.remote_refs.contains_key(&self.loaded.refs.genesis()) {
            names.extend(earlier);
        }
        let unbacked = Vec::from_iter(
            names
                .into_iter()
                .filter_map(|it| Sighting::unless_backed(tally, it, shown.get(it).copied())),
        );
        if unbacked.is_empty() {
            return Ok(unbacked);
        }
        let mut known: BTreeMap<EntryId, BTreeSet<RefName>> = BTreeMap::new();
        for noted in self.noted()? {
            if let Seen::Sighting(sighting) = noted.seen {
                known
                    .entry(sighting.after)
                    .or_default()
                    .insert(sighting.name);
            }
        }
        let book = self.book(&shown)?;
        let mut new = Vec::new();
        for sighting in unbacked {
            let names = known.entry(sighting.after).or_default();
            let is_named = self
                .charter()?
                .1
                .protected()
                .iter()
                .any(|it| it.as_str() == sighting.name.as_str());
            if (is_named || names.len() < MOST_SIGHTINGS)
                && !names.contains(&sighting.name)
                && !sighting.is_explained(&book, self.loaded.objects())
                && !self.may_lack_votes(&sighting, found)
            {
                names.insert(sighting.name.clone());
                new.push(sighting);
            }
        }
        Ok(new)
    }

    /// Returns whether the votes for a value may be among what a fetch or a restored server lacks.
    fn may_lack_votes(&self, sighting: &Sighting, found: &Exchange) -> bool {
        let tally = &self.loaded.tally;
        let slot = Slot {
            subject: Subject::Ref(sighting.name.clone()),
            base: sighting.after,
        };
        found.events.iter().any(|event| match event {
            LaneEvent::NotFetched { .. } => true,
            LaneEvent::WentBack { .. } => tally.rivals(&slot).any(|it| {
                tally.state(it.id) == Some(State::Approved)
                    && tally
                        .ref_change(it.id)
                        .is_some_and(|change| change.to == sighting.value)
            }),
            _ => false,
        })
    }

    /// Notes the sightings that a `second` fetch has not explained.
    pub(super) fn note_sightings(&self, sightings: Vec<Sighting>, second: &Exchange) -> Result<()> {
        let book = self.book(&values_among(&second.remote_refs))?;
        for sighting in sightings {
            if !sighting.is_explained(&book, self.loaded.objects())
                && !self.may_lack_votes(&sighting, second)
            {
                self.write_down(self.ledger(), Seen::Sighting(sighting), None)?;
            }
        }
        Ok(())
    }

    /// Notes where the refs stand that a charter begins or ceases to protect, unless the member has
    /// done so. Without a `remote`, this repository is their home.
    pub fn note_start(
        &self,
        member: &MemberName,
        charter: EntryId,
        remote: Option<&str>,
    ) -> Result<()> {
        let tally = &self.loaded.tally;
        let Some(transition) = Transition::to(tally, charter) else {
            return Ok(());
        };
        if transition.patterns().is_empty() || self.has_noted_start(member, charter)? {
            return Ok(());
        }
        let mut shown = self.values_at_home(transition, remote)?;
        if charter == self.ledger() && shown.is_empty() {
            // The creator has yet to push her project.
            shown = values_among(&self.repo.list(&["refs/heads/"])?);
        }
        let start = transition.start(shown);
        self.write_down(self.ledger(), Seen::Start(start), Some(member))
    }

    fn has_noted_start(&self, member: &MemberName, charter: EntryId) -> Result<bool> {
        Ok(self.noted()?.iter().any(|it| {
            it.signer.as_ref() == Some(member) && it.seen.topic() == Topic::Start(charter)
        }))
    }

    /// Notes where the refs stand when a voter or a holder of the approval rule first joins, which
    /// confirms the creator's start.
    pub(crate) fn note_joining(&self, member: &MemberName, remote: Option<&str>) -> Result<()> {
        let tally = &self.loaded.tally;
        // A late start of the creator could make a bypass look old.
        let is_creator = self.loaded.creator().is_some_and(|it| it.name == *member);
        let is_new = !is_creator && tally.dag().authors().all(|it| it != member);
        if is_new
            && is_witness(self.charter()?.1, member)
            && !self.is_fetch_incomplete()
            && self.reaches_home(remote)?
            && !self.has_noted_start(member, self.ledger())?
            && let Some(transition) = Transition::to(tally, self.ledger())
            && !transition.patterns().is_empty()
        {
            let start = transition.start(self.protected_values()?);
            self.write_down(self.ledger(), Seen::Start(start), Some(member))?;
        }
        Ok(())
    }

    /// Notes the start of this ledger. Call it only while the ledger is new to `remote`, because a
    /// later start could make a bypass look old. Does nothing unless `member` is the creator.
    pub(crate) fn note_first_start(&self, member: &MemberName, remote: Option<&str>) -> Result<()> {
        let tally = &self.loaded.tally;
        if self.loaded.creator().is_some_and(|it| it.name == *member)
            && !tally.proposals().any(|it| tally.is_decided(it.id))
            && self.reaches_home(remote)?
        {
            self.note_start(member, self.ledger(), remote)?;
        }
        Ok(())
    }

    /// Notes the start of a successor, which its creator signs once she has switched to it.
    pub(crate) fn note_start_of_successor(
        &self,
        successor: EntryId,
        charter: &Charter,
        creator: &MemberName,
        remote: Option<&str>,
    ) -> Result<()> {
        let transition = Transition::to_first(successor, charter);
        if transition.patterns().is_empty() || !self.reaches_home(remote)? {
            return Ok(());
        }
        let start = transition.start(self.values_at_home(transition, remote)?);
        self.write_down(successor, Seen::Start(start), Some(creator))
    }

    fn values_at_home(&self, transition: Transition<'_>, remote: Option<&str>) -> Result<Values> {
        let patterns = Vec::from_iter(transition.patterns().iter().map(|it| it.as_str()));
        Ok(values_among(&match remote {
            Some(remote) => self.repo.ls_remote(remote, &patterns)?,
            None => self.repo.list(&["refs/"])?,
        }))
    }

    /// Notes a start for each undecided charter that a member has proposed, or approves with these
    /// statements.
    pub(super) fn note_starts(
        &self,
        member: &MemberName,
        statements: &[Statement],
        remote: Option<&str>,
    ) -> Result<()> {
        let tally = &self.loaded.tally;
        let slot = Slot {
            subject: Subject::Charter,
            base: tally.charter_in_force(),
        };
        for proposal in tally.rivals(&slot) {
            let approves = statements.iter().any(|it| {
                matches!(it, Statement::Review(review) if review.proposal == proposal.id && review.verdict == Verdict::Approve)
            });
            if (approves || proposal.proposer == *member) && self.reaches_home(remote)? {
                self.note_start(member, proposal.id, remote)?;
            }
        }
        Ok(())
    }

    /// Returns what this clone has noted for a member, and the ledger lacks.
    pub fn unsigned(&self, member: &MemberName) -> Result<Vec<Seen>> {
        let mut noted = self.noted()?;
        noted.retain(|it| self.is_for(it, member));
        if noted.is_empty() || self.charter()?.1.version() == Version::ONE {
            return Ok(Vec::new());
        }
        for (entry, seen) in Seen::signed_in(&self.loaded.tally) {
            noted.retain(|it| entry.member != *member || it.seen.topic() != seen.topic());
        }
        Ok(noted.into_iter().map(|it| it.seen).collect())
    }

    /// A key that joined later has seen nothing of what this clone noted before.
    fn is_for(&self, noted: &Noted, member: &MemberName) -> bool {
        if let Some(signer) = &noted.signer {
            return signer == member;
        }
        let then = noted
            .charter
            .and_then(|it| self.loaded.tally.dag().charter(it));
        then.is_none_or(|it| it.charter.member(member).is_some())
    }
}

/// Leaves out the refs whose names no proposal can have.
fn values_among(refs: &BTreeMap<String, Oid>) -> Values {
    refs.iter()
        .filter_map(|(name, value)| Some((name.parse().ok()?, *value)))
        .collect()
}
