//! A ledger in memory, and the production writer on it. The writer's copy is the ledger's home.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ed25519_dalek::{Signer as _, SigningKey};
use git_quorum_core::charter::{Charter, MemberName, PublicKey};
use git_quorum_core::consensus::{
    Draft, Slot, Tally, agreement_statement, pre_authentication_encoding,
};
use git_quorum_core::id::{Digest, EntryId, LedgerNonce, ObjectFormat, Oid};
use git_quorum_core::ledger::{
    GenesisPayload, Payload, Precommit, RefProposal, Round, Statement, Unsigned, encode,
    encode_genesis, parse, signed_data,
};
use git_quorum_repository::store::{HomeLane, Lacking, NewEntry, PushOutcome, RefUpdate};
use git_quorum_team::runtime::tick::Merges;
use git_quorum_team::{Clock, Error, Note, Remote, Result, Timers, Workspace, Writer};

use super::edits::conflicts;

pub(crate) fn name(text: &str) -> MemberName {
    text.parse().unwrap()
}

/// Returns the keys of a member. Making them is slow, so they are kept.
pub(crate) fn keys_of(member: &MemberName) -> (SigningKey, PublicKey) {
    static KNOWN: Mutex<BTreeMap<MemberName, (SigningKey, PublicKey)>> =
        Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().unwrap();
    let keys = known.entry(member.clone()).or_insert_with(|| {
        let secret = SigningKey::from_bytes(Digest::of(member.as_str().as_bytes()).bytes());
        let public = PublicKey::admit(secret.verifying_key().to_bytes()).unwrap();
        (secret, public)
    });
    keys.clone()
}

/// Returns a made-up id of a commit.
pub(crate) fn commit(content: impl AsRef<[u8]>) -> Oid {
    Oid::read_bytes(&Digest::of(content.as_ref()).bytes()[..20]).unwrap()
}

fn signed(unsigned: &Unsigned, member: &MemberName) -> Arc<[u8]> {
    let (secret, public) = keys_of(member);
    let signature = secret.sign(&signed_data(&unsigned.signed_bytes)).to_bytes();
    unsigned.with_signature(&public, &signature).unwrap().into()
}

/// A copy of a ledger.
#[derive(Clone)]
pub(crate) struct Ledger {
    pub tally: Tally,
    /// The commits of the entries after the genesis, parents first.
    pub entries: Vec<Arc<[u8]>>,
}

impl Ledger {
    pub(crate) fn new(founder: &MemberName, charter: Charter) -> Self {
        let payload = GenesisPayload {
            succeeds: None,
            v: charter.version().number,
            charter,
            member: founder.clone(),
            nonce: LedgerNonce::new([7; 16]),
        };
        let unsigned = encode_genesis(&payload, ObjectFormat::Sha1, 1).unwrap();
        let raw = signed(&unsigned, founder);
        Self {
            tally: Tally::found(parse(&raw).unwrap(), commit(&raw)).unwrap(),
            entries: Vec::new(),
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn charter(&self) -> &Charter {
        let id = self.tally.charter_in_force();
        &self.tally.dag().charter(id).unwrap().charter
    }

    /// Returns the `from` and the `to` of a proposal.
    pub(crate) fn commits_of(&self, id: EntryId) -> (Oid, Oid) {
        let change = self.tally.ref_change(id).unwrap();
        (change.from.unwrap(), change.to.unwrap())
    }

    /// Adds the entries of another copy.
    pub(crate) fn take_in(&mut self, other: &Self) {
        self.take_entries(&other.entries);
    }

    pub(crate) fn take_entries(&mut self, entries: &[Arc<[u8]>]) {
        for raw in entries {
            if self.tally.dag().find_oid(commit(raw)).is_none() {
                self.insert(raw.clone());
            }
        }
    }

    fn insert(&mut self, raw: Arc<[u8]>) {
        let entry = parse(&raw).unwrap();
        self.tally.insert(entry, commit(&raw)).unwrap();
        self.entries.push(raw);
    }

    /// Returns the writer of a member on a copy of this ledger.
    pub(crate) fn writer(
        &self,
        member: &MemberName,
        now: i64,
        timers: Timers,
        power: Power,
    ) -> SimWriter {
        let desk = Desk {
            ledger: self.clone(),
            member: member.clone(),
            power,
        };
        Writer::new(desk, (None, true), Arc::new(StoppedClock(now)), timers)
    }
}

/// Counts durable writes, and ends the process before one of them. Clones share the count.
#[derive(Clone, Default)]
pub(crate) struct Power {
    writes: Rc<Cell<usize>>,
    fails_at: Rc<Cell<Option<usize>>>,
}

impl Power {
    pub(crate) fn writes(&self) -> usize {
        self.writes.get()
    }

    /// Lets so many more writes succeed. `None` lets all succeed.
    pub(crate) fn fail_after(&self, writes: Option<usize>) {
        self.fails_at.set(writes.map(|it| self.writes() + it + 1));
    }

    pub(crate) fn is_off(&self) -> bool {
        self.fails_at.get().is_some_and(|at| self.writes() >= at)
    }

    /// Begins a write. Fails if the process ends before it, or has ended.
    pub(crate) fn write(&self) -> Result<()> {
        self.writes.set(self.writes() + 1);
        if self.is_off() {
            return Err(Error::internal("The process has crashed."));
        }
        Ok(())
    }
}

struct StoppedClock(i64);

impl Clock for StoppedClock {
    fn now(&self) -> i64 {
        self.0
    }

    fn sleep(&self, _: Duration) {
        panic!("nothing in the simulator sleeps");
    }
}

pub(crate) type SimWriter = Writer<Desk, NoRemote>;

/// The workspace of a member.
pub(crate) struct Desk {
    pub ledger: Ledger,
    member: MemberName,
    power: Power,
}

impl Workspace for Desk {
    fn member(&self) -> &MemberName {
        &self.member
    }

    fn tally(&self) -> &Tally {
        &self.ledger.tally
    }

    fn catch_up(&mut self, _: HomeLane) -> Result<Lacking> {
        Ok(Lacking::Nothing)
    }

    fn has_unshown(&self) -> bool {
        false
    }

    fn drop_unshown(&mut self) -> Result<()> {
        Ok(())
    }

    fn repair_refs(&mut self, _: &dyn Fn(&str) -> bool) -> Result<()> {
        Ok(())
    }

    fn precommit(
        &self,
        draft: &Draft,
        charter: EntryId,
        proposal: EntryId,
        round: Round,
    ) -> Result<Statement> {
        let body = agreement_statement(draft.tally(), charter, proposal, round).unwrap();
        let (secret, _) = keys_of(&self.member);
        Ok(Statement::Precommit(Precommit {
            proposal,
            round,
            signature: secret.sign(&pre_authentication_encoding(&body)).to_bytes(),
        }))
    }

    fn is_sound(&self, _: EntryId) -> bool {
        true
    }

    fn append(&mut self, entry: NewEntry<'_>) -> Result<EntryId> {
        self.power.write()?;
        let dag = self.ledger.tally.dag();
        let parents = Vec::from_iter(entry.parents.iter().map(|it| dag.entry(*it)));
        let own = parents.iter().filter(|it| it.member == self.member);
        let payload = Payload {
            charter: entry.charter,
            ledger: dag.ledger(),
            member: self.member.clone(),
            parents: parents.iter().map(|it| it.id).collect(),
            seq: own.map(|it| it.seq).max().unwrap_or(0) + 1,
            statements: entry.statements,
            v: dag.version(entry.charter).number,
        };
        let commits = Vec::from_iter(parents.iter().map(|it| it.oid));
        let unsigned = encode(&payload, &commits, entry.time).unwrap();
        self.ledger.insert(signed(&unsigned, &self.member));
        Ok(unsigned.id)
    }

    fn save_timers(&mut self, _: &Timers) -> Result<()> {
        Ok(())
    }

    fn note(&mut self, _: Note) {}
}

impl Merges for Desk {
    fn can_renew(&self, change: EntryId, slot: &Slot) -> Result<bool> {
        Ok(self.tally().ref_change(slot.base).is_some() && !conflicts(self.tally(), change))
    }

    fn can_batch(&self, _: &[EntryId], _: &Slot) -> Result<bool> {
        Ok(true)
    }

    fn renewal(&self, change: EntryId, slot: &Slot) -> Result<Option<(RefProposal, usize)>> {
        let renewal = RefProposal {
            base: slot.base,
            from: self.tally().ref_change(slot.base).unwrap().to,
            renews: Some(change),
            to: Some(commit(format!("{change} on {}", slot.base))),
            ..self.tally().ref_change(change).unwrap().clone()
        };
        Ok(Some((renewal, 0)))
    }

    fn batch(&self, parts: &[EntryId], slot: &Slot) -> Result<Option<RefProposal>> {
        let base = self.tally().ref_change(slot.base).unwrap();
        let mut carries = parts.to_vec();
        carries.sort();
        let mut touches = Vec::new();
        for part in parts {
            touches.extend(self.tally().ref_change(*part).unwrap().touches.clone());
        }
        touches.sort();
        touches.dedup();
        Ok(Some(RefProposal {
            base: slot.base,
            change: Digest::of(format!("{carries:?}").as_bytes()),
            from: base.to,
            renews: None,
            text: String::new(),
            title: RefProposal::batch_title(carries.len()),
            to: Some(commit(format!("{carries:?} on {}", slot.base))),
            carries,
            touches,
            ..base.clone()
        }))
    }
}

/// The type of a remote that does not exist.
pub(crate) enum NoRemote {}

impl Remote<Desk> for NoRemote {
    fn name(&self) -> &str {
        match *self {}
    }

    fn fetch(&mut self, _: &mut Desk) -> Result<()> {
        match *self {}
    }

    fn value(&self, _: &str) -> Option<Oid> {
        match *self {}
    }

    fn push(&mut self, _: &mut Desk, _: &[RefUpdate]) -> Result<PushOutcome> {
        match *self {}
    }

    fn pass_on(&mut self, _: &mut Desk) {
        match *self {}
    }
}
