//! The tally of a ledger: all its entries with the verdicts on their statements. A statement is
//! judged once, when its entry is inserted. The entry's ancestors are inserted before it. Later
//! entries change no verdict.

mod chains;
mod decisions;
mod discounted;
mod items;
mod proposals;
mod record;
mod unsettled;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::casts::Casts;
use super::slot::{Slot, Subject};
use super::stances::Stances;
use crate::charter::{CheckName, MemberName, RefName};
use crate::id::{Digest, EntryId, Oid};
use crate::lazy_table::{
    LazyList, LazyMap, Stored, TableReader, TableWriter, read_whole, write_whole,
};
use crate::ledger::{Dag, EntryIndex, Marks, Place, Round, Verdict};

pub use self::chains::Chain;
pub use self::decisions::Decision;
pub(super) use self::items::{Ballot, RoundVotes};
pub use self::items::{Discounted, Proposal, Vote};
pub use self::proposals::CheckResult;
pub(super) use self::record::{Signatures, change_of};

/// Defines the tally by its tables. They are written and read in the order of their rows.
macro_rules! tally {
    ($($(#[$doc:meta])* $visibility:vis $table:ident: $kind:ty,)*) => {
        /// A ledger with the verdicts on all its statements.
        #[derive(Debug, Clone)]
        pub struct Tally {
            pub(super) dag: Dag,
            $($(#[$doc])* $visibility $table: $kind,)*
            /// What the tally was read from. `None` if entries were added since.
            source: Option<TableReader>,
        }

        impl Tally {
            /// Returns a tally without any statement.
            fn empty(dag: Dag) -> Self {
                Self { dag, $($table: Default::default(),)* source: None }
            }

            /// Writes all tables of the tally.
            pub fn write_to(&self, writer: &mut TableWriter<'_>) {
                self.dag.write_to(writer);
                $(self.$table.write_to(writer);)*
            }

            /// Reads the tables of a tally. Returns `None` if they are malformed.
            pub fn read_from(reader: &mut TableReader) -> Option<Self> {
                let source = Some(reader.clone());
                Some(Self {
                    dag: Dag::read_from(reader)?,
                    $($table: Stored::read_from(reader)?,)*
                    source,
                })
            }
        }
    };
}

tally! {
    proposals: LazyMap<EntryId, Proposal>,
    pub(super) by_slot: LazyMap<Slot, BTreeSet<EntryId>>,
    /// The valid proposals of each member, by the sequence number of their entries.
    by_proposer: LazyMap<(MemberName, u64, EntryId), ()>,
    /// The valid proposals about refs, by the value that they propose.
    by_proposed_value: LazyMap<(Option<Oid>, EntryId), ()>,
    /// The first versions of changes, by their change digest.
    by_change: LazyMap<(Digest, EntryId), ()>,
    /// The proposals of [`Tally::unsettled`], each with the height of its first version.
    unsettled: BTreeMap<EntryId, usize>,
    /// The changes of [`Tally::dormant`]. One that was withdrawn or decided later has `false`.
    dormant: LazyMap<EntryId, bool>,
    /// How many of them each author has.
    dormant_counts: BTreeMap<MemberName, usize>,
    /// The places of the valid questions.
    pub(super) questions: LazyMap<EntryId, Place>,
    /// The valid renewals of each proposal, by its first version.
    pub(super) renewals: LazyMap<EntryId, BTreeSet<EntryId>>,
    /// The valid batches that carry each proposal.
    pub(super) batches: LazyMap<EntryId, BTreeSet<EntryId>>,
    /// Where members of each fault domain proposed each change first.
    pub(super) authors: LazyMap<(Digest, MemberName), Marks<Place>>,
    /// The valid comments on each proposal, in the order of insertion.
    comments: LazyMap<EntryId, Vec<Place>>,
    broken: BTreeSet<Slot>,
    /// The approvals that count, by charter and proposal.
    pub(super) approvals: LazyMap<(EntryId, EntryId), Casts>,
    /// The reports that a check has passed, by charter and proposal, and by the name of the check.
    pub(super) passes: LazyMap<(EntryId, EntryId), BTreeMap<MemberName, Casts>>,
    /// The reports of each member on each check of each proposal, by the name of the check.
    pub(super) checks: LazyMap<EntryId, BTreeMap<(CheckName, MemberName), Stances<bool>>>,
    /// The reviews of each member on each proposal.
    pub(super) reviews: LazyMap<EntryId, BTreeMap<MemberName, Stances<Verdict>>>,
    /// The first versions that a member has rejected, by their change and ref.
    pub(super) rejected: LazyMap<(Digest, RefName), BTreeSet<EntryId>>,
    /// The same by their change alone.
    pub(super) rejected_changes: LazyMap<Digest, BTreeSet<EntryId>>,
    /// The same by their value, and by the values of their rejected renewals.
    pub(super) rejected_commits: LazyMap<Oid, BTreeSet<EntryId>>,
    /// The same by how many ancestors their entries have, the latest first.
    pub(super) rejected_in_order: LazyMap<(Reverse<u64>, EntryId), ()>,
    /// The valid overrides of each proposal, by its first version, in the order of insertion.
    pub(super) overrides: LazyMap<EntryId, Vec<Place>>,
    /// The same for overrulings.
    pub(super) overrulings: LazyMap<EntryId, Vec<Place>>,
    /// The entries of [`Tally::mentions`].
    mentions: LazyMap<EntryId, Vec<EntryIndex>>,
    /// The withdrawals of each proposal by its author.
    pub(super) withdrawals: LazyMap<EntryId, Marks<Place>>,
    /// The renewals that were withdrawn by the member that made them, who is not their author.
    pub(super) abandoned: LazyMap<EntryId, ()>,
    pub(super) ballots: LazyMap<Slot, BTreeMap<EntryId, Ballot>>,
    /// Every vote whose slot is known, by member, charter and slot. Evidence consists of these
    /// votes, whether or not they count.
    pub(super) cast: LazyMap<(MemberName, EntryId, Slot), Vec<Vote>>,
    /// The keys of `cast` whose votes can convict. Only these are searched for evidence.
    pub(super) suspects: LazyMap<(MemberName, EntryId, Slot), ()>,
    /// The places at which a member precommitted a change of a charter, whether or not the
    /// precommits count.
    changes: LazyMap<(MemberName, EntryId), Marks<()>>,
    /// The charters and rounds in which each decided proposal is decided.
    pub(super) sources: LazyMap<EntryId, BTreeSet<(EntryId, Round)>>,
    discounted: LazyList<Discounted>,
    /// The decided proposals of each slot that has one.
    decided: LazyMap<Slot, BTreeSet<EntryId>>,
    /// The last decision of each chain, or its root, by subject and root. To find the decision
    /// before it, look up the base of its slot.
    heads: LazyMap<(Subject, EntryId), EntryId>,
    /// The last decision of a chain that gave a ref this value, itself or through a proposal that it
    /// carries or renews.
    pub(super) by_value: LazyMap<(Oid, RefName), EntryId>,
    /// The height of the last decision of each chain after which the ref need not contain its earlier
    /// values.
    pub(super) breaks: LazyMap<(Subject, EntryId), usize>,
    /// The forge proposals that tools still look at. See [`Tally::unfinished`].
    pub(super) unfinished: BTreeSet<EntryId>,
    /// The forge proposals with votes in several rounds, or under several charters. A voter can
    /// have missed only their decisions.
    pub(super) voted_again: BTreeSet<EntryId>,
    /// The forge proposals, by their change and ref.
    pub(super) forge_changes: LazyMap<(Digest, RefName), BTreeSet<EntryId>>,
    /// The statements about forge branches, in the order of insertion.
    pub(super) forge_log: LazyList<Place>,
    /// The requests, tips, revocations, vetoes and receipts for each forge proposal.
    pub(super) about_forge_proposals: LazyMap<EntryId, Vec<Place>>,
    /// The proposals that any member has bound to each request.
    pub(super) requests: LazyMap<(PeriodKey, u64), BTreeSet<EntryId>>,
    /// The tips, by their commit. No key has `None`, which only marks where a period begins.
    pub(super) tips: LazyMap<(PeriodKey, Option<Oid>), Vec<Place>>,
    /// The same for receipts, by the end of their range.
    pub(super) receipts: LazyMap<(PeriodKey, Option<Oid>), Vec<Place>>,
    /// The vetoes and acknowledgements.
    pub(super) by_owners: LazyMap<PeriodKey, Vec<Place>>,
}

/// The key under which a tally keeps the statements of a period: its branch and its root.
pub(super) type PeriodKey = (RefName, EntryId);

impl Tally {
    /// Serializes the tally for [`Tally::from_bytes`].
    pub fn to_bytes(&self) -> Vec<u8> {
        write_whole(|writer| self.write_to(writer))
    }

    /// Reads what [`Tally::to_bytes`] wrote. Returns `None` if the bytes are malformed.
    ///
    /// The verdicts in the bytes are not checked. The caller must trust whoever stored the bytes.
    pub fn from_bytes(bytes: Vec<u8>) -> Option<Self> {
        let mut reader = read_whole(bytes)?;
        let tally = Self::read_from(&mut reader)?;
        if reader.is_at_end() {
            Some(tally)
        } else {
            None
        }
    }

    /// Returns the same tally without the memory for what was looked up so far. Returns `None` if the
    /// tally was not read from tables, or if entries were added since.
    pub fn reopened(&self) -> Option<Self> {
        Self::read_from(&mut self.source.clone()?)
    }

    /// Returns the entries of the ledger.
    pub fn dag(&self) -> &Dag {
        &self.dag
    }
}
