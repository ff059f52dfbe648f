//! What members said about a proposal, votes aside: in which order, and what they retracted.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, Statement, Verdict};

/// Returns a number that puts an entry after all that its author knew. It is 0 for an unknown entry.
pub fn causal_rank(tally: &Tally, entry: EntryId) -> u64 {
    let dag = tally.dag();
    dag.find(entry).map_or(0, |it| dag.ancestor_count(it))
}

/// A statement about a proposal.
pub struct Said<'a> {
    /// The entry that contains the statement.
    pub entry: &'a Entry,
    pub statement: &'a Statement,
    /// Whether the member's last word on the same matter is another one, or this approval cannot
    /// count any more.
    pub is_taken_back: bool,
}

/// What a member speaks about: the change itself, or one check of one version.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Matter {
    Change,
    Check(MemberName, EntryId),
}

/// Returns everything that members said about a proposal in any version, votes aside. The earliest
/// comes first.
pub fn said_about(tally: &Tally, id: EntryId) -> Vec<Said<'_>> {
    let mut found = in_lane_order(tally, id);
    let mut last_words = BTreeMap::new();
    for said in &found {
        if let Some((matter, verdict)) = judgement(said.statement) {
            last_words.insert((&said.entry.member, matter), verdict);
        }
    }
    for said in &mut found {
        let Some((matter, verdict)) = judgement(said.statement) else {
            continue;
        };
        let member = &said.entry.member;
        let (version, check) = match &matter {
            Matter::Change => (id, None),
            Matter::Check(name, version) => (*version, Some(name)),
        };
        let is_void =
            verdict == Verdict::Approve && tally.is_taken_back_for_good(version, member, check);
        let is_last = last_words.get(&(member, matter)) == Some(&verdict);
        said.is_taken_back = is_void || !is_last;
    }
    by_claimed_time(found, |said| said.entry)
}

/// Returns the statements about a proposal, votes aside: by member, and in the order of the lane.
fn in_lane_order(tally: &Tally, id: EntryId) -> Vec<Said<'_>> {
    let versions: Vec<_> = tally.versions(id).collect();
    let mut found = Vec::new();
    for index in BTreeSet::from_iter(versions.iter().flat_map(|it| tally.mentions(*it))) {
        let entry = tally.dag().entry(index);
        for statement in &entry.statements {
            let about = statement.proposal();
            if statement.vote().is_none() && about.is_some_and(|id| versions.contains(&id)) {
                found.push(Said {
                    entry,
                    statement,
                    is_taken_back: false,
                });
            }
        }
    }
    found.sort_by_key(|said| (&said.entry.member, said.entry.seq, said.entry.id));
    found
}

/// Returns what a review or a report on a check says, and about which matter. A passed check counts
/// as an approval.
fn judgement(statement: &Statement) -> Option<(Matter, Verdict)> {
    match statement {
        Statement::Review(review) => Some((Matter::Change, review.verdict)),
        Statement::Check(report) => {
            let verdict = if report.passed {
                Verdict::Approve
            } else {
                Verdict::Reject
            };
            Some((Matter::Check(report.name.clone(), report.proposal), verdict))
        }
        _ => None,
    }
}

/// The entries that judge a proposal in any version, by the time that they claim. Entries of one
/// time come after their ancestors. Those of a member stay in the order in which the member made
/// them, even if its clock was set back.
pub fn judging(tally: &Tally, id: EntryId) -> Vec<&Entry> {
    let dag = tally.dag();
    let judged = tally.versions(id).chain(tally.deciding_batch(id));
    let distinct: BTreeSet<_> = judged.flat_map(|v| tally.judging(v)).collect();
    let mut indices = Vec::from_iter(distinct);
    indices.sort_by_cached_key(|index| (dag.ancestor_count(*index), dag.entry(*index).id));
    let entries = indices.into_iter().map(|index| dag.entry(index));
    by_claimed_time(entries.collect(), |entry| *entry)
}

/// Sorts items by the times of their entries. A clock can go back or stand still, but a lane
/// cannot. So no item comes before an earlier one of its member.
fn by_claimed_time<'a, T>(items: Vec<T>, entry_of: impl Fn(&T) -> &'a Entry) -> Vec<T> {
    let mut latest: BTreeMap<&MemberName, u64> = BTreeMap::new();
    let mut timed = Vec::new();
    for item in items {
        let entry = entry_of(&item);
        let time = latest.entry(&entry.member).or_default();
        *time = entry.time.max(*time);
        timed.push((*time, item));
    }
    timed.sort_by_key(|(time, _)| *time);
    timed.into_iter().map(|(_, item)| item).collect()
}
