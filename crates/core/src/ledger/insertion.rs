//! Inserts entries into a ledger, and refuses entries that are not well formed in their place
//! (`ledger-spec/entry.md`, section 5). The specification defines the order of the checks.

use super::charter_tree::CharterTree;
use super::dag::{Dag, Entry, Genesis, NewEntry};
use super::entry::{Body, GenesisPayload, Payload};
use super::parse::ParsedEntry;
use super::place::EntryIndex;
use super::reject::{Reject, RejectReason};
use crate::charter::MemberName;
use crate::id::Oid;

impl Dag {
    /// Creates a ledger: checks a genesis and its signature, and returns a ledger that contains
    /// only this entry.
    pub fn found(genesis: ParsedEntry, oid: Oid) -> Result<Self, Reject> {
        let Body::Genesis(payload) = &genesis.body else {
            let why = "only a genesis entry can create a ledger";
            return Err(RejectReason::BadGenesis.because(why));
        };
        genesis.check_format(oid.format())?;
        check_genesis_signer(payload, &genesis)?;
        check_signature(&genesis)?;
        let charters = CharterTree::with_first(genesis.id, payload.charter.clone())?;
        let genesis = Genesis {
            id: genesis.id,
            oid,
            time: genesis.time,
            member: payload.member.clone(),
        };
        Ok(Self::with_genesis(genesis, charters))
    }

    /// Checks an entry and its signature, and inserts the entry. Its parents must be inserted
    /// before. Inserting an entry again changes nothing, also if another commit holds it.
    pub fn insert(&mut self, parsed: ParsedEntry, oid: Oid) -> Result<EntryIndex, Reject> {
        self.check_place(&parsed)?;
        check_signature(&parsed)?;
        self.insert_well_formed(parsed, oid)
    }

    /// Checks and inserts an entry whose signature was checked before.
    pub fn insert_checked(&mut self, parsed: ParsedEntry, oid: Oid) -> Result<EntryIndex, Reject> {
        self.check_place(&parsed)?;
        self.insert_well_formed(parsed, oid)
    }

    fn insert_well_formed(&mut self, parsed: ParsedEntry, oid: Oid) -> Result<EntryIndex, Reject> {
        if let Some(known) = self.find(parsed.id) {
            self.add_commit(oid, known);
            return Ok(known);
        }
        let Body::Entry(payload) = parsed.body else {
            return Err(another_genesis());
        };
        let parents = parsed.parents.iter().filter_map(|oid| self.find_oid(*oid));
        let new = NewEntry {
            id: parsed.id,
            oid,
            time: parsed.time,
            parents: parents.collect(),
            payload,
        };
        Ok(self.add_entry(new))
    }

    /// Checks everything about an entry's place, except for the signature. Checking a signature
    /// takes longest, so it comes last.
    fn check_place(&self, parsed: &ParsedEntry) -> Result<(), Reject> {
        parsed.check_format(self.format())?;
        let payload = match &parsed.body {
            Body::Genesis(genesis) => return self.check_same_genesis(parsed, genesis),
            Body::Entry(payload) => payload,
        };
        if payload.ledger != self.ledger() {
            let found = payload.ledger.to_string();
            return Err(RejectReason::WrongLedger.because(found));
        }
        let parents = self.check_parents(parsed, payload)?;
        let own_parents = self.own_parents(&parents, &payload.member);
        self.check_lane(payload, &parents, &own_parents)?;
        self.check_charter(parsed, payload, &parents, &own_parents)
    }

    /// Checks a genesis that is inserted again. Its author may have signed it twice. Then entries
    /// can have either commit as a parent.
    fn check_same_genesis(
        &self,
        parsed: &ParsedEntry,
        genesis: &GenesisPayload,
    ) -> Result<(), Reject> {
        if parsed.id != self.ledger() {
            return Err(another_genesis());
        }
        check_genesis_signer(genesis, parsed)
    }

    /// Checks that each parent commit holds the entry that the payload names, and returns the
    /// parents.
    fn check_parents(
        &self,
        parsed: &ParsedEntry,
        payload: &Payload,
    ) -> Result<Vec<EntryIndex>, Reject> {
        let mut parents = Vec::with_capacity(parsed.parents.len());
        for (oid, id) in parsed.parents.iter().zip(&payload.parents) {
            let Some(parent) = self.find_oid(*oid) else {
                let found = format!("commit {oid}");
                return Err(RejectReason::BadParent.because(found));
            };
            if self.version(self.entry(parent).charter).number > payload.v {
                let found = format!("commit {oid} has a later format version");
                return Err(RejectReason::BadParent.because(found));
            }
            if self.entry(parent).id != *id {
                let found = format!("commit {oid} is not entry {id}");
                return Err(RejectReason::ParentMismatch.because(found));
            }
            if parents.contains(&parent) {
                let found = format!("entry {id} twice");
                return Err(RejectReason::BadParent.because(found));
            }
            parents.push(parent);
        }
        Ok(parents)
    }

    /// Returns the parents that belong to the member's lane.
    fn own_parents(&self, parents: &[EntryIndex], member: &MemberName) -> Vec<&Entry> {
        let own = parents.iter().filter(|index| self.is_by(**index, member));
        own.map(|index| self.entry(*index)).collect()
    }

    /// Checks that the entry starts or continues its member's lane, with the right sequence number.
    fn check_lane(
        &self,
        payload: &Payload,
        parents: &[EntryIndex],
        own_parents: &[&Entry],
    ) -> Result<(), Reject> {
        let is_in_lane = match parents.first() {
            // The lane starts here, so no other parent may belong to it.
            Some(&EntryIndex::GENESIS) => own_parents.is_empty(),
            Some(first) => self.is_by(*first, &payload.member),
            None => false,
        };
        if !is_in_lane {
            return Err(RejectReason::BadLane.into());
        }
        let highest = own_parents.iter().map(|parent| parent.seq).max();
        let expected = 1 + highest.unwrap_or(0);
        if payload.seq != expected {
            let found = format!("{}, expected {expected}", payload.seq);
            return Err(RejectReason::BadSequence.because(found));
        }
        Ok(())
    }

    /// Checks that the entry's charter is known to the entry, does not precede the charters of the
    /// member's earlier entries, and lists the member with the key that signed.
    fn check_charter(
        &self,
        parsed: &ParsedEntry,
        payload: &Payload,
        parents: &[EntryIndex],
        own_parents: &[&Entry],
    ) -> Result<(), Reject> {
        let id = payload.charter;
        let Some(node) = self.charter(id) else {
            return Err(RejectReason::UnknownCharter.because(id.to_string()));
        };
        let is_known = parents
            .iter()
            .any(|parent| self.reaches(node.entry, *parent));
        if !is_known || node.charter.version().number != payload.v {
            return Err(RejectReason::UnknownCharter.because(id.to_string()));
        }
        for parent in own_parents {
            if !self.charters.has_in_lineage(id, parent.charter) {
                let found = format!("entry {}", parent.id);
                return Err(RejectReason::CharterWentBack.because(found));
            }
        }
        let Some(member) = node.charter.member(&payload.member) else {
            let found = payload.member.to_string();
            return Err(RejectReason::NotAMember.because(found));
        };
        if member.key != parsed.key {
            let found = format!("not signed by the key of {}", member.name);
            return Err(RejectReason::BadSignature.because(found));
        }
        Ok(())
    }
}

fn another_genesis() -> Reject {
    RejectReason::WrongLedger.because("another ledger's genesis")
}

/// Checks that the charter in a genesis lists the author with the key that signed.
fn check_genesis_signer(genesis: &GenesisPayload, parsed: &ParsedEntry) -> Result<(), Reject> {
    let author = genesis.charter.member(&genesis.member);
    if author.is_some_and(|author| author.key == parsed.key) {
        return Ok(());
    }
    let why = "signed by another key than its author's";
    Err(RejectReason::BadGenesis.because(why))
}

fn check_signature(parsed: &ParsedEntry) -> Result<(), Reject> {
    if parsed.has_good_signature() {
        Ok(())
    } else {
        Err(RejectReason::BadSignature.into())
    }
}
