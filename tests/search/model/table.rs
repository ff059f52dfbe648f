//! A ledger that a search can copy, extend and drop.
//!
//! The entries, their bytes and the tally are real. Only the signatures are empty: `insert_checked`
//! takes entries whose signature somebody has already checked.

use git_quorum_core::charter::Charter;
use git_quorum_core::consensus::{Slot, Subject, Tally};
use git_quorum_core::id::{EntryId, ObjectFormat};
use git_quorum_core::ledger::{
    EntryIndex, GenesisPayload, Payload, Precommit, Prevote, Round, Statement, encode,
    encode_genesis, parse, parse_again,
};
use testutils::lab::{self, name};

/// Names by member number, in alphabetical order.
pub const NAMES: [&str; 9] = ["a", "b", "c", "d", "e", "f", "g", "h", "i"];

const TIME: u64 = 1_700_000_000;

/// The bytes of an entry, and the ids of its parents.
#[derive(Debug, Clone)]
pub struct Made {
    pub raw: Vec<u8>,
    pub parents: Vec<EntryId>,
}

/// A ledger and its tally.
#[derive(Clone)]
pub struct Table {
    pub tally: Tally,
}

impl Table {
    /// A ledger with `n` voting members. The first one signs the genesis.
    pub fn found(n: usize) -> Table {
        Table::found_at(n, 0)
    }

    /// The same, created `seconds` later. So the ledger id differs.
    pub fn found_at(n: usize, seconds: u64) -> Table {
        Table::under(lab::charter(&NAMES[..n]), seconds)
    }

    /// A ledger with this first charter.
    pub fn under(charter: Charter, seconds: u64) -> Table {
        let payload = GenesisPayload {
            succeeds: None,
            v: charter.version().number,
            charter,
            member: name(NAMES[0]),
            nonce: lab::NONCE,
        };
        let raw = lab::sign(
            &encode_genesis(&payload, ObjectFormat::Sha1, TIME + seconds).unwrap(),
            NAMES[0],
        );
        Table {
            tally: Tally::found(parse(&raw).unwrap(), lab::oid_of(&raw)).unwrap(),
        }
    }

    pub fn genesis(&self) -> EntryIndex {
        self.tally.dag().find(self.tally.dag().ledger()).unwrap()
    }

    /// Appends an entry of the member. The first parents are its own last entry (or the genesis),
    /// then come the others.
    pub fn say(
        &mut self,
        member: usize,
        charter: EntryId,
        parents: &[EntryIndex],
        statements: Vec<Statement>,
    ) -> EntryIndex {
        self.make(member, charter, parents, statements).0
    }

    /// The same, and also returns the bytes, for other copies of the ledger.
    pub fn make(
        &mut self,
        member: usize,
        charter: EntryId,
        parents: &[EntryIndex],
        statements: Vec<Statement>,
    ) -> (EntryIndex, Made) {
        let dag = self.tally.dag();
        let member_name = name(NAMES[member]);
        let entries: Vec<_> = parents.iter().map(|p| dag.entry(*p)).collect();
        let own = entries
            .iter()
            .filter(|e| e.member == member_name)
            .map(|e| e.seq);
        let payload = Payload {
            charter,
            ledger: dag.ledger(),
            seq: 1 + own.max().unwrap_or(0),
            member: member_name,
            parents: entries.iter().map(|e| e.id).collect(),
            statements,
            v: dag.version(charter).number,
        };
        let parents = payload.parents.clone();
        let oids: Vec<_> = entries.iter().map(|e| e.oid).collect();
        let unsigned = encode(&payload, &oids, TIME).unwrap();
        let raw = unsigned
            .with_signature(&lab::public_key(NAMES[member]), &[0; 64])
            .unwrap();
        let made = Made { raw, parents };
        (self.take(&made), made)
    }

    /// Inserts an entry whose parents are already there.
    pub fn take(&mut self, made: &Made) -> EntryIndex {
        self.tally
            .insert_checked(parse_again(&made.raw).unwrap(), lab::oid_of(&made.raw))
            .unwrap()
    }

    /// Whether every statement of the entry counts.
    pub fn counts(&self, entry: EntryIndex) -> bool {
        self.tally
            .discounted()
            .iter()
            .rev()
            .all(|d| d.place.entry != entry)
    }

    pub fn id(&self, entry: EntryIndex) -> EntryId {
        self.tally.dag().entry(entry).id
    }
}

/// The first slot of `refs/heads/main`.
pub fn main_slot(base: EntryId) -> Slot {
    Slot {
        subject: Subject::Ref("refs/heads/main".parse().unwrap()),
        base,
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Phase {
    Prevote,
    Precommit,
}

/// A vote as a statement. Its agreement signature is empty, because nobody checks it here.
pub fn vote(phase: Phase, proposal: EntryId, round: impl Into<Round>) -> Statement {
    let round = round.into();
    match phase {
        Phase::Prevote => Statement::Prevote(Prevote { proposal, round }),
        Phase::Precommit => Statement::Precommit(Precommit {
            proposal,
            round,
            signature: [0; 64],
        }),
    }
}

/// The entries without repetition, in the order of their first occurrence.
pub fn distinct(entries: impl IntoIterator<Item = EntryIndex>) -> Vec<EntryIndex> {
    let mut all = vec![];
    for entry in entries {
        if !all.contains(&entry) {
            all.push(entry);
        }
    }
    all
}
