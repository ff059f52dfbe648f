//! What a decision rests on: the approvals that its charter asks for, an override, or trusted paths.
//! Reads entries only.

use std::collections::BTreeSet;

use git_quorum_core::charter::{MemberKind, MemberName};
use git_quorum_core::consensus::{Decision, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Dag, Entry, EntryIndex, Review, Statement, Verdict};

use super::judgements::judging;

/// The members whose word let a change be decided.
#[derive(Debug, Default)]
pub struct Grounds {
    /// The members whose approvals count for the quorum, or for the approval rule.
    pub approvers: BTreeSet<MemberName>,
    /// The members whose approvals stand and count for anything. Every text that says who approved
    /// shows this list (`ledger-spec/records.md`, section 8).
    pub approved_by: BTreeSet<MemberName>,
    /// The members whose override the deciding votes knew.
    pub overriders: BTreeSet<MemberName>,
    /// Whether the change has needed no approval, because its paths are trusted.
    pub trusted: bool,
    /// The members that approved an overridden or trusted change only after the deciding votes. They are
    /// no `approvers`: otherwise later approvals could make such a change look reviewed.
    pub late: BTreeSet<MemberName>,
}

/// Returns the grounds of a proposal under a charter. A batch has the overriders and the trust of any of
/// its parts, and the approvers of all of them.
pub fn grounds(tally: &Tally, charter: EntryId, id: EntryId) -> Grounds {
    let parts = tally.parts_or_itself(id).into_iter();
    let each = parts.map(|part| grounds_of_change(tally, charter, part));
    let all = each.reduce(|one, other| Grounds {
        approvers: &one.approvers & &other.approvers,
        approved_by: &one.approved_by & &other.approved_by,
        overriders: &one.overriders | &other.overriders,
        trusted: one.trusted || other.trusted,
        late: &one.late & &other.late,
    });
    all.unwrap_or_default()
}

fn grounds_of_change(tally: &Tally, charter: EntryId, id: EntryId) -> Grounds {
    let mut grounds = Grounds {
        approvers: tally.approvers(charter, id).into_iter().cloned().collect(),
        approved_by: standing_approvers(tally, charter, id),
        ..Grounds::default()
    };
    let overrides = overrides(tally, charter, id);
    // A renewal can be exempt although its first version, under an earlier charter, is not.
    let decided = tally
        .versions(id)
        .find(|version| tally.is_decided(*version));
    let is_exempt = tally.was_decided(id) && tally.is_exempt(charter, decided.unwrap_or(id));
    if overrides.is_empty() && !is_exempt {
        return grounds;
    }
    let votes = DecidingVotes::of(tally, id);
    let known = overrides.into_iter().filter(|entry| votes.know(entry));
    grounds.overriders = known.map(|entry| entry.member.clone()).collect();
    if grounds.overriders.is_empty() && !is_exempt {
        return grounds;
    }
    let (mut approving, mut in_time) = (BTreeSet::new(), BTreeSet::new());
    for entry in judging(tally, id) {
        if approval_in(tally, entry, id).is_some() {
            approving.insert(entry.member.clone());
            if votes.know(entry) {
                in_time.insert(entry.member.clone());
            }
        }
    }
    grounds.approvers.retain(|name| in_time.contains(name));
    grounds.late = &approving - &in_time;
    grounds.approved_by = &grounds.approved_by - &grounds.late;
    let threshold = tally.approval_threshold(charter, id);
    grounds.trusted = grounds.overriders.is_empty()
        && !threshold.is_some_and(|threshold| threshold.is_met_by(&grounds.approvers));
    grounds
}

/// An owner's approval is valid for every change, also where no rule asks for it.
fn standing_approvers(tally: &Tally, charter: EntryId, id: EntryId) -> BTreeSet<MemberName> {
    let mut names = BTreeSet::new();
    let mut approvals = tally.opinions(id);
    approvals.retain(|it| it.verdict == Verdict::Approve);
    if approvals.is_empty() {
        return names;
    }
    let Some(node) = tally.dag().charter(charter) else {
        return names;
    };
    let mut counted = tally.counted_approvers(charter, id);
    counted.extend(tally.overriders(charter, id).into_keys());
    for approval in approvals {
        let Some(member) = node.charter.member(&approval.member) else {
            continue;
        };
        let is_owner = member.kind == MemberKind::Human
            && node.charter.may_override(&member.name)
            && !tally.is_written_by(id, &member.domain);
        if is_owner || counted.contains(&member.name) {
            names.insert(approval.member);
        }
    }
    names
}

/// Returns the charter that has decided a change, in any version or in a batch. For an undecided
/// change, it returns the charter in force.
pub fn judging_charter(tally: &Tally, id: EntryId) -> EntryId {
    decision_of(tally, id).map_or_else(|| tally.charter_in_force(), |it| it.charter)
}

fn decision_of(tally: &Tally, id: EntryId) -> Option<Decision> {
    let mut carriers = tally.versions(id).chain(tally.deciding_batch(id));
    carriers.find_map(|carrier| tally.decision(carrier))
}

/// Returns all entries that override a change, by members whose override counts under the charter.
pub fn overrides(tally: &Tally, charter: EntryId, id: EntryId) -> Vec<&Entry> {
    let members = tally.overriders(charter, id);
    if members.is_empty() {
        return Vec::new();
    }
    let first = tally.first_version(id);
    let is_override = |statement: &Statement| matches!(statement, Statement::Override(it) if tally.first_version(it.proposal) == first);
    let mut entries = judging(tally, id);
    entries.retain(|entry| {
        members.contains_key(&entry.member) && entry.statements.iter().any(is_override)
    });
    entries
}

/// Returns the approval of a change, in any version, that an entry has.
pub fn approval_in<'a>(tally: &Tally, entry: &'a Entry, id: EntryId) -> Option<&'a Review> {
    entry
        .statements
        .iter()
        .find_map(|statement| match statement {
            Statement::Review(review)
                if review.verdict == Verdict::Approve
                    && tally.first_version(review.proposal) == tally.first_version(id) =>
            {
                Some(review)
            }
            _ => None,
        })
}

/// The entries with the precommits of a decision, and how many of them decide.
pub(super) struct Precommits {
    entries: Vec<EntryIndex>,
    quorum: usize,
}

impl Precommits {
    /// Returns the votes that decided a change, in any version or in a batch.
    pub(crate) fn of(tally: &Tally, id: EntryId) -> Option<Self> {
        let dag = tally.dag();
        let decision = decision_of(tally, id)?;
        let entries = decision.precommits.values();
        Some(Self {
            entries: entries.filter_map(|entry| dag.find(*entry)).collect(),
            quorum: dag.charter(decision.charter)?.charter.threshold().q,
        })
    }

    /// Returns whether an entry builds on enough of them to know the decision.
    pub(crate) fn are_known_to(&self, dag: &Dag, entry: EntryIndex) -> bool {
        let votes = self.entries.iter();
        let known = votes.filter(|vote| **vote != entry && dag.reaches(**vote, entry));
        known.count() >= self.quorum
    }
}

/// The precommits that decided a change. Leaves out those that knew the decision already.
pub struct DecidingVotes<'a> {
    tally: &'a Tally,
    entries: Vec<EntryIndex>,
}

impl<'a> DecidingVotes<'a> {
    /// Finds the votes for any version of the change, or for its batch. There are none before the
    /// decision.
    pub fn of(tally: &'a Tally, id: EntryId) -> Self {
        let mut entries = Vec::new();
        if let Some(all) = Precommits::of(tally, id) {
            entries.clone_from(&all.entries);
            entries.retain(|vote| !all.are_known_to(tally.dag(), *vote));
        }
        Self { tally, entries }
    }

    pub fn into_entries(self) -> Vec<EntryIndex> {
        self.entries
    }

    /// Returns whether one of the votes builds on an entry.
    pub fn know(&self, entry: &Entry) -> bool {
        let dag = self.tally.dag();
        dag.find(entry.id)
            .is_some_and(|index| self.entries.iter().any(|vote| dag.reaches(index, *vote)))
    }
}
