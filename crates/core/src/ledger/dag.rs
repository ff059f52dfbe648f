//! The well-formed entries of one ledger. Entries are inserted after their parents.
//!
//! `insertion.rs` checks an entry before it is inserted. `order.rs` answers which entries are
//! ancestors of others.
//!
//! Each lane is cut into *segments*. In a segment, each entry is the first parent of the next one.
//! A lane without forks is a single segment. Each entry stores how many entries of every other
//! segment it *knows*, that is, has as ancestors (`ancestry/`).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::ancestry::{Ancestry, AncestryStore, Knowledge, SegmentCount};
use super::charter_tree::{CharterNode, CharterTree};
use super::entry::Payload;
use super::place::EntryIndex;
use super::statement::{Content, Statement};
use crate::charter::{MemberName, Version};
use crate::id::{EntryId, ObjectFormat, Oid};
use crate::lazy_table::{LazyList, LazyMap, Stored, TableReader, TableWriter};

/// A well-formed entry.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Entry {
    /// The id of the entry.
    pub id: EntryId,
    /// The first commit that was found to hold the entry.
    pub oid: Oid,
    /// The author.
    pub member: MemberName,
    /// The sequence number in the author's lane. The genesis has 0.
    pub seq: u64,
    /// The charter under which the statements are made.
    pub charter: EntryId,
    /// The time that the author claims, in seconds since 1970.
    pub time: u64,
    /// The parents.
    pub parents: Vec<EntryIndex>,
    /// The statements.
    pub statements: Vec<Statement>,
    /// The latest time that the entry or one of its ancestors claims.
    pub(super) latest_time: u64,
    /// The segment that the entry belongs to.
    pub(super) segment: u32,
    /// The entry's position in its segment, from 0.
    pub(super) position: u32,
    /// What the entry knows of other segments.
    pub(super) ancestry: Ancestry,
}

impl Entry {
    /// Returns which entries this one knows, itself included.
    pub(super) fn knowledge(&self) -> Knowledge {
        let own = SegmentCount {
            segment: self.segment,
            count: self.position + 1,
        };
        Knowledge {
            table: self.ancestry,
            own,
        }
    }
}

/// The well-formed entries of a ledger.
#[derive(Debug, Clone)]
pub struct Dag {
    entries: LazyList<Entry>,
    by_id: LazyMap<EntryId, EntryIndex>,
    /// Every commit that holds an entry. Several commits can hold the same entry.
    by_oid: LazyMap<Oid, EntryIndex>,
    pub(super) charters: CharterTree,
    /// The number of entries of each segment.
    segments: Vec<u32>,
    pub(super) ancestries: AncestryStore,
    childless: BTreeSet<EntryIndex>,
    tips: BTreeMap<MemberName, BTreeSet<EntryIndex>>,
}

/// An entry that is ready to be appended to a [`Dag`].
pub(super) struct NewEntry {
    pub(super) id: EntryId,
    pub(super) oid: Oid,
    pub(super) time: u64,
    pub(super) parents: Vec<EntryIndex>,
    pub(super) payload: Payload,
}

/// The genesis of a [`Dag`].
pub(super) struct Genesis {
    pub(super) id: EntryId,
    pub(super) oid: Oid,
    pub(super) time: u64,
    pub(super) member: MemberName,
}

/// The entries of a ledger. Unlike a `map` over indices, it decodes no entry that a caller skips.
struct Entries<'a> {
    dag: &'a Dag,
    left: std::ops::Range<usize>,
}

impl<'a> Iterator for Entries<'a> {
    type Item = (EntryIndex, &'a Entry);

    fn next(&mut self) -> Option<Self::Item> {
        let index = EntryIndex::at(self.left.next()?);
        Some((index, self.dag.entry(index)))
    }

    fn nth(&mut self, skipped: usize) -> Option<Self::Item> {
        self.left.start = self.left.start.saturating_add(skipped);
        self.next()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.left.size_hint()
    }
}

impl ExactSizeIterator for Entries<'_> {}

impl Dag {
    /// Returns a ledger that contains only its genesis.
    pub(super) fn with_genesis(genesis: Genesis, charters: CharterTree) -> Self {
        let Genesis { id, oid, .. } = genesis;
        let entry = Entry {
            id,
            oid,
            member: genesis.member,
            seq: 0,
            charter: id,
            time: genesis.time,
            latest_time: genesis.time,
            parents: Vec::new(),
            statements: Vec::new(),
            segment: 0,
            position: 0,
            ancestry: Ancestry::default(),
        };
        let mut dag = Self {
            entries: LazyList::default(),
            by_id: LazyMap::default(),
            by_oid: LazyMap::default(),
            charters,
            segments: vec![1],
            ancestries: AncestryStore::default(),
            childless: BTreeSet::from([EntryIndex::GENESIS]),
            // The genesis belongs to no lane, not even to its author's.
            tips: BTreeMap::new(),
        };
        dag.by_id.insert(id, EntryIndex::GENESIS);
        dag.by_oid.insert(oid, EntryIndex::GENESIS);
        dag.entries.push(entry);
        dag
    }

    /// Appends an entry whose place was checked.
    pub(super) fn add_entry(&mut self, new: NewEntry) -> EntryIndex {
        let NewEntry {
            id,
            oid,
            time,
            parents,
            payload,
        } = new;
        let index = EntryIndex::at(self.entries.len());
        let (segment, position) = self.extend_segment(&payload.member, &parents);
        let ancestry = self.join_ancestries(segment, &parents);
        self.replace_tips(&payload.member, &parents, index);
        self.by_id.insert_new(id, index);
        self.by_oid.insert_new(oid, index);
        let proposed = payload.statements.first().and_then(Statement::content);
        if let Some(change) = proposed.and_then(Content::as_charter_change) {
            self.charters.add(id, index, change);
        }
        let latest_time = parents
            .iter()
            .map(|parent| self.entry(*parent).latest_time)
            .fold(time, u64::max);
        self.entries.push(Entry {
            id,
            oid,
            member: payload.member,
            seq: payload.seq,
            charter: payload.charter,
            time,
            latest_time,
            parents,
            statements: payload.statements,
            segment,
            position,
            ancestry,
        });
        index
    }

    /// Remembers another commit that holds an entry of the ledger.
    pub(super) fn add_commit(&mut self, oid: Oid, index: EntryIndex) {
        self.by_oid.insert(oid, index);
    }

    /// Inserts an unsigned entry, so that its statements can be judged before somebody signs them.
    /// Use a copy of the ledger, and drop the copy afterwards.
    pub fn draft(&mut self, payload: Payload, parents: &[EntryIndex]) -> EntryIndex {
        self.add_entry(NewEntry {
            // No real entry has an id of zeros: its bytes would be a preimage under SHA-256.
            id: EntryId::new([0; 32]),
            oid: self.format().zero(),
            time: 0,
            parents: parents.to_vec(),
            payload,
        })
    }

    /// Adds a statement to the last entry, which must be a draft.
    pub fn draft_statement(&mut self, statement: Statement) {
        if let Some(entry) = self.entries.last_mut() {
            entry.statements.push(statement);
        }
    }

    /// Records a new entry as childless and as a tip of its member's lane, in place of its parents.
    fn replace_tips(&mut self, member: &MemberName, parents: &[EntryIndex], new: EntryIndex) {
        let tips = self.tips.entry(member.clone()).or_default();
        for parent in parents {
            self.childless.remove(parent);
            tips.remove(parent);
        }
        tips.insert(new);
        self.childless.insert(new);
    }

    /// Returns the segment and the position of a new entry, and makes the segment longer.
    ///
    /// The entry continues the segment of its first parent if the parent is an entry of the same
    /// member, and the last one of its segment. Otherwise it starts a segment.
    fn extend_segment(&mut self, member: &MemberName, parents: &[EntryIndex]) -> (u32, u32) {
        let own_first = parents.first().filter(|first| self.is_by(**first, member));
        if let Some(first) = own_first {
            let SegmentCount { segment, count } = self.entry(*first).knowledge().own;
            if let Some(length) = self.segments.get_mut(segment as usize)
                && *length == count
            {
                *length += 1;
                return (segment, count);
            }
        }
        let segment = self.segments.len() as u32;
        self.segments.push(1);
        (segment, 0)
    }

    /// Returns what a new entry knows of other segments than its own: its parents, and what they
    /// know.
    fn join_ancestries(&mut self, own_segment: u32, parents: &[EntryIndex]) -> Ancestry {
        // Every entry builds on the genesis, so the tables leave it out.
        let parents = parents
            .iter()
            .filter(|index| **index != EntryIndex::GENESIS);
        let mut tables = Vec::new();
        let mut counts: BTreeMap<u32, u32> = BTreeMap::new();
        for parent in parents {
            let Knowledge { table, own } = self.entry(*parent).knowledge();
            tables.push(table);
            if own.segment != own_segment {
                let count = counts.entry(own.segment).or_default();
                *count = (*count).max(own.count);
            }
        }
        let counts: Vec<_> = counts
            .into_iter()
            .map(|(segment, count)| SegmentCount { segment, count })
            .collect();
        self.ancestries.join(tables, &counts)
    }

    /// Returns whether an entry belongs to the member's lane. The genesis belongs to no lane.
    pub(super) fn is_by(&self, index: EntryIndex, member: &MemberName) -> bool {
        index != EntryIndex::GENESIS && self.entry(index).member == *member
    }

    /// Returns the object format of the ledger's repository.
    pub fn format(&self) -> ObjectFormat {
        self.entry(EntryIndex::GENESIS).oid.format()
    }

    /// Returns the ledger id.
    pub fn ledger(&self) -> EntryId {
        self.entry(EntryIndex::GENESIS).id
    }

    /// Returns the entry with this index.
    #[allow(
        clippy::expect_used,
        reason = "an index is only made together with its entry, and none is removed"
    )]
    pub fn entry(&self, index: EntryIndex) -> &Entry {
        self.entries
            .get(index.as_usize())
            .expect("the bytes that a dag is read from are as they were written")
    }

    /// Returns all entries, the genesis first and parents before their children.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = (EntryIndex, &Entry)> {
        Entries {
            dag: self,
            left: 0..self.entries.len(),
        }
    }

    /// Returns the entry with this id.
    pub fn find(&self, id: EntryId) -> Option<EntryIndex> {
        self.by_id.get(&id).copied()
    }

    /// Returns the ids of the entries that begin with these hexadecimal digits, in order.
    pub fn ids_beginning_with(&self, digits: &str) -> Vec<EntryId> {
        let digits = digits.to_ascii_lowercase();
        let Ok(lowest) = format!("{digits:0<64}").parse() else {
            return Vec::new();
        };
        self.by_id
            .iter_from(&lowest)
            .map(|(id, _)| *id)
            .take_while(|id| id.to_string().starts_with(&digits))
            .collect()
    }

    /// Returns the entry that this commit holds.
    pub fn find_oid(&self, oid: Oid) -> Option<EntryIndex> {
        self.by_oid.get(&oid).copied()
    }

    /// Returns whether several commits hold the same entry. That happens when its author signs the
    /// same bytes again with another signature.
    pub fn has_doubles(&self) -> bool {
        self.by_oid.len() != self.entries.len()
    }

    /// Returns the charter with this id. Returns `None` if it could not follow its base.
    pub fn charter(&self, id: EntryId) -> Option<&CharterNode> {
        self.charters.get(id)
    }

    /// Returns the format version of a charter, and of the entries under it. Returns the first
    /// version if the charter is not known.
    pub fn version(&self, charter: EntryId) -> Version {
        self.charter(charter)
            .map_or(Version::ONE, |node| node.charter.version())
    }

    /// Returns a charter and all charters before it, up to the first one.
    pub fn lineage(&self, charter: EntryId) -> impl Iterator<Item = (EntryId, &CharterNode)> {
        self.charters.lineage(charter)
    }

    /// Returns the entries that are no entry's parent.
    pub fn childless(&self) -> impl Iterator<Item = EntryIndex> {
        self.childless.iter().copied()
    }

    /// Returns the last entries of a member's lane. There are several if the lane is forked.
    pub fn tips(&self, member: &MemberName) -> Vec<EntryIndex> {
        let tips = self.tips.get(member).into_iter().flatten();
        tips.copied().collect()
    }

    /// Returns the lowest sequence number above those of all entries in a member's lane.
    pub fn next_seq(&self, member: &MemberName) -> u64 {
        let numbers = self
            .tips(member)
            .into_iter()
            .map(|it| self.entry(it).seq + 1);
        numbers.max().unwrap_or(0)
    }

    /// Returns the members with entries, by name.
    pub fn authors(&self) -> impl Iterator<Item = &MemberName> {
        self.tips.keys()
    }

    /// Returns what the tables of ancestors have cost since the ledger was created or read from
    /// bytes. The cost is their memory in bytes, plus a charge in bytes for computing time. For
    /// most entries the cost is less than the size of the entry.
    pub fn ancestry_cost(&self) -> usize {
        self.ancestries.cost()
    }

    /// Returns the time part of [`Dag::ancestry_cost`].
    pub fn ancestry_time_cost(&self) -> usize {
        self.ancestries.time_cost()
    }

    /// Writes the ledger for [`Dag::read_from`].
    pub fn write_to(&self, writer: &mut TableWriter<'_>) {
        self.entries.write_to(writer);
        self.by_id.write_to(writer);
        self.by_oid.write_to(writer);
        writer.value(&self.charters);
        writer.value(&self.segments);
        self.ancestries.write_to(writer);
        writer.value(&self.childless);
        writer.value(&self.tips);
    }

    /// Reads what [`Dag::write_to`] wrote. Returns `None` if the bytes are malformed.
    pub fn read_from(reader: &mut TableReader) -> Option<Self> {
        Some(Self {
            entries: LazyList::read_from(reader)?,
            by_id: LazyMap::read_from(reader)?,
            by_oid: LazyMap::read_from(reader)?,
            charters: reader.value()?,
            segments: reader.value()?,
            ancestries: AncestryStore::read_from(reader)?,
            childless: reader.value()?,
            tips: reader.value()?,
        })
    }
}
