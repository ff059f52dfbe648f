//! Reads from the ledger what the measures of reviewers need: each change, its reviews and its fate.

use std::collections::{HashMap, HashSet};

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Proposal, Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{EntryIndex, Statement, Verdict};
use git_quorum_repository::analysis::reviewers::{ChangeRecord, Fate, ReviewRecord};
use git_quorum_repository::repo::Objects;
use git_quorum_repository::store::Loaded;

use super::arrivals::decisions_about;
use super::grounds::Precommits;
use super::judgements::judging;
use super::provenance::REJECTIONS_SHOWN;
use super::provenance::is_for_maintainer;
use super::reverts::reverts;

/// Returns the wanted changes of refs, each by its first version. Leaves out batches, because members
/// review their parts.
pub fn review_records(
    loaded: &Loaded,
    is_wanted: impl Fn(EntryId, &RefName) -> bool,
) -> Vec<ChangeRecord<'_>> {
    let (tally, objects) = (&loaded.tally, loaded.objects());
    let maker = RecordMaker {
        tally,
        objects,
        withdrawals: withdrawals(tally),
        reverted: reverted(tally, objects),
    };
    let mut records = Vec::new();
    for proposal in tally.proposals() {
        if let Some(name) = proposal.slot.subject.ref_name()
            && tally.first_version(proposal.id) == proposal.id
            && tally.parts(proposal.id).is_empty()
            && is_wanted(proposal.id, name)
        {
            records.extend(maker.record(proposal));
        }
    }
    records
}

struct RecordMaker<'a> {
    tally: &'a Tally,
    objects: &'a Objects,
    /// The entries in which authors gave up changes, by change id.
    withdrawals: HashMap<EntryId, Vec<EntryIndex>>,
    /// The change ids of decided changes that a later decision reverted.
    reverted: HashSet<EntryId>,
}

impl<'a> RecordMaker<'a> {
    fn record(&self, first: &'a Proposal) -> Option<ChangeRecord<'a>> {
        let (tally, dag) = (self.tally, self.tally.dag());
        let change = tally.ref_change(first.id)?;
        let proposed = dag.entry(first.place.entry).time;
        let precommits = Precommits::of(tally, first.id);
        let mut reviews = Vec::new();
        for entry in judging(tally, first.id) {
            let index = dag.find(entry.id)?;
            for statement in &entry.statements {
                if let Statement::Review(review) = statement
                    && tally.first_version(review.proposal) == first.id
                    && entry.member != first.proposer
                    && !(first.is_for_forge() && is_for_maintainer(review))
                {
                    // Clocks of members can disagree.
                    let seconds = entry.time.saturating_sub(proposed);
                    reviews.push(ReviewRecord {
                        member: &entry.member,
                        verdict: review.verdict,
                        seconds: i64::try_from(seconds).unwrap_or(i64::MAX),
                        text: &review.text,
                        has_evidence: review
                            .evidence
                            .iter()
                            .any(|it| !it.starts_with(REJECTIONS_SHOWN)),
                        is_spot_check: review.verdict != Verdict::Approve
                            && precommits
                                .as_ref()
                                .is_some_and(|votes| votes.are_known_to(dag, index)),
                    });
                }
            }
        }
        let members = dag.charter(first.charter)?.charter.members();
        Some(ChangeRecord {
            author: &first.proposer,
            members: members.iter().map(|member| &member.name).collect(),
            // Only approved changes are measured, and anybody can propose a huge one.
            lines: if reviews
                .iter()
                .any(|review| review.verdict == Verdict::Approve)
            {
                self.objects.changed_lines(change.from, change.to).ok()
            } else {
                None
            },
            fate: match precommits {
                Some(_) => self.fate_of_decided(first.id, &reviews),
                None => self.fate_of_undecided(first),
            },
            reviews,
        })
    }

    fn fate_of_decided(&self, id: EntryId, reviews: &[ReviewRecord<'_>]) -> Fate {
        let is_rejected = reviews.iter().any(|review| {
            review.is_spot_check && self.tally.opinion(review.member, id) == Some(Verdict::Reject)
        });
        if self.reverted.contains(&id) {
            Fate::Reverted
        } else if is_rejected {
            Fate::RejectedLater
        } else {
            Fate::Decided
        }
    }

    /// A rejection counts only if the author knew it when it gave up. Otherwise anybody could reject
    /// withdrawn changes, to put their reviewers in a bad light.
    fn fate_of_undecided(&self, first: &Proposal) -> Fate {
        let dag = self.tally.dag();
        let withdrawals = self
            .withdrawals
            .get(&first.id)
            .map_or(&[][..], Vec::as_slice);
        for opinion in self.tally.opinions(first.id) {
            if opinion.verdict == Verdict::Reject
                && opinion.member != first.proposer
                && let Some(rejection) = dag.find(opinion.entry)
                && withdrawals.iter().any(|end| dag.reaches(rejection, *end))
            {
                return Fate::Faulty;
            }
        }
        Fate::Undecided
    }
}

/// Finds the entries in which authors gave up changes. An entry that proposes the same contents again
/// gives up nothing.
fn withdrawals(tally: &Tally) -> HashMap<EntryId, Vec<EntryIndex>> {
    let mut found: HashMap<_, Vec<_>> = HashMap::new();
    for (index, entry) in tally.dag().entries() {
        for statement in &entry.statements {
            if let Statement::Withdraw(withdraw) = statement
                && let Some(proposal) = tally.proposal(withdraw.proposal)
                && let Some(old) = tally.ref_change(proposal.id)
                && proposal.author == entry.member
                && tally
                    .ref_change(entry.id)
                    .is_none_or(|new| new.change != old.change)
            {
                let change_id = tally.first_version(proposal.id);
                found.entry(change_id).or_default().push(index);
            }
        }
    }
    found
}

/// Finds the decided changes that a later one reverts.
fn reverted(tally: &Tally, objects: &Objects) -> HashSet<EntryId> {
    let mut reverted = HashSet::new();
    for subject in tally.subjects() {
        let decisions = decisions_about(tally, subject).into_iter();
        let all = decisions.chain(merged_clearances(tally, subject));
        reverted.extend(reverts(tally, objects, all).into_keys());
    }
    reverted
}

/// Returns the clearances that an honest member reports as merged, in the order of these reports.
fn merged_clearances(tally: &Tally, subject: &Subject) -> Vec<EntryId> {
    let mut merged = Vec::new();
    for id in tally.decided_about(subject) {
        let receipts = tally.receipts_for(id);
        let times = receipts
            .iter()
            .map(|it| tally.dag().entry(it.place.entry).time);
        let time = times.max();
        if tally.are_from_more_than_f(receipts) {
            merged.push((time, id));
        }
    }
    merged.sort();
    merged.into_iter().map(|(_, id)| id).collect()
}
