//! Judges what became of the rejections of other proposals that bear on a change
//! (`ledger-spec/records.md`, section 5). `why` and the audit both ask here.

use std::collections::BTreeSet;

use git_quorum_audit::account::{Cause, EarlierVerdict, Fate};
use git_quorum_audit::grounds::DecidingVotes;
use git_quorum_audit::people_changes::lists_person;
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::repo::Objects;

use super::record::{ChangeRecord, ChangeState};
use super::rejected::is_accepted;
use crate::changes::discussion::earlier_rejections::{EarlierRejection, Link, RejectionSearch};
use crate::changes::discussion::shown_rejections::named_in;
use crate::changes::versions::request_versions::{
    SignedReview, rejections_of_version, standing_reviews, standing_verdict,
};

/// For how many changes at once `why` looks for similar rejections. That compares files, and a whole
/// file can have thousands of changes.
const MOST_COMPARED: usize = 8;

fn verdict_of(change_id: EntryId, signed: SignedReview<'_>, fate: Fate) -> EarlierVerdict {
    EarlierVerdict {
        change_id,
        member: signed.entry.member.clone(),
        reason: signed.review.text.clone(),
        is_contained: true,
        fate,
    }
}

/// Adds earlier verdicts to the records of one ledger.
pub(crate) struct Judge<'a> {
    tally: &'a Tally,
    objects: &'a Objects,
    search: RejectionSearch<'a>,
}

impl<'a> Judge<'a> {
    pub(crate) fn new(tally: &'a Tally, objects: &'a Objects) -> Self {
        Self {
            tally,
            objects,
            search: RejectionSearch::new(tally, objects),
        }
    }

    /// Adds the rejections that apply. Compares no files.
    pub(crate) fn add_applying(&mut self, records: &mut [ChangeRecord]) {
        self.add(records, RejectionSearch::applying);
    }

    /// Adds the similar rejections too, unless there are many records.
    pub(crate) fn add_all(&mut self, records: &mut [ChangeRecord]) {
        if records.len() > MOST_COMPARED {
            return self.add_applying(records);
        }
        self.add(records, RejectionSearch::all);
    }

    fn add(
        &mut self,
        records: &mut [ChangeRecord],
        find: fn(&mut RejectionSearch<'a>, EntryId) -> Vec<EarlierRejection<'a>>,
    ) {
        for record in records {
            let (Some(id), Some(decision)) = (record.proposal, record.decision) else {
                continue;
            };
            if record.ledger != self.tally.dag().ledger() || record.state == ChangeState::Gap {
                continue;
            }
            for rejection in find(&mut self.search, id) {
                if let Some(fate) = self.fate(id, decision, &rejection) {
                    let entry = rejection.signed.entry;
                    let node = self.tally.dag().charter(entry.charter);
                    if fate == Fate::Outvoted
                        && node.is_some_and(|it| lists_person(&it.charter, &entry.member))
                    {
                        record.outvoted_people.insert(entry.member.clone());
                    }
                    record.earlier_verdicts.push(EarlierVerdict {
                        is_contained: matches!(rejection.link, Link::SameChange | Link::Commit),
                        ..verdict_of(rejection.change_id, rejection.signed, fate)
                    });
                }
            }
        }
    }

    /// Returns `None` if a rejection came too late, or belongs to the record of another change.
    fn fate(
        &self,
        id: EntryId,
        decision: EntryId,
        rejection: &EarlierRejection<'_>,
    ) -> Option<Fate> {
        let tally = self.tally;
        let entry = rejection.signed.entry;
        if !DecidingVotes::of(tally, id).know(entry) {
            return None;
        }
        if !rejection.applies {
            return Some(Fate::Similar);
        }
        let rejected = tally.proposal(rejection.change_id)?;
        if rejection.link == Link::Commit && self.was_in_ref(rejected.id, decision) {
            return None;
        }
        Some(match standing_verdict(tally, id, &entry.member) {
            Some(Verdict::Approve) => Fate::Approved,
            _ if rejection.link == Link::Replaced => Fate::Replaced,
            // The quorum has outvoted the same member on one of the two proposals.
            Some(Verdict::Reject) => Fate::Outvoted,
            _ if is_accepted(tally, rejected) => Fate::Outvoted,
            _ if rejection.link == Link::SameChange && self.is_later_copy(rejected, id) => {
                Fate::Duplicate
            }
            _ if self.is_named_by_approvals(id, decision, entry.id) => Fate::Outvoted,
            _ => Fate::Unanswered,
        })
    }

    /// Returns whether another author made a proposal when she knew the change `id` already. Her
    /// own copy would let an author steer the rejections away from the original.
    fn is_later_copy(&self, copy: &Proposal, id: EntryId) -> bool {
        let tally = self.tally;
        tally
            .proposal(tally.first_version(id))
            .is_some_and(|first| {
                first.author != copy.author
                    && tally.dag().reaches(first.place.entry, copy.place.entry)
            })
    }

    /// Returns whether the ref had the commit of a rejected change before a decision. A change that
    /// was stacked on another one contains that one's commits, but does not bring them in.
    fn was_in_ref(&self, rejected: EntryId, decision: EntryId) -> bool {
        if let Some(old) = self.tally.ref_change(rejected)
            && let Some(to) = old.to
            && let Some(before) = self.tally.ref_change(decision).and_then(|it| it.from)
        {
            let commit = self.objects.behind_plain_merge(old.from, to);
            return matches!(self.objects.is_ancestor(commit, before), Ok(true));
        }
        false
    }

    /// Returns whether the required approvals name a rejection. An author approves by proposing,
    /// before any tool could show her one, so her approval counts as it is.
    fn is_named_by_approvals(&self, id: EntryId, decision: EntryId, rejection: EntryId) -> bool {
        let tally = self.tally;
        let required = tally
            .decision(decision)
            .and_then(|it| tally.approval_threshold(it.charter, id));
        let Some((threshold, proposal)) = required.zip(tally.proposal(id)) else {
            return false;
        };
        let mut knowing = BTreeSet::new();
        for signed in standing_reviews(tally, id) {
            if signed.review.verdict == Verdict::Approve
                && named_in(signed.review).contains(&rejection)
            {
                knowing.insert(&signed.entry.member);
            }
        }
        if !threshold.leaves_out_author() {
            knowing.insert(&proposal.author);
        }
        threshold.is_met_by(knowing)
    }
}

/// Returns the rejections of a commit that came into a ref without a decision.
pub(crate) fn of_undecided_commit(
    tally: &Tally,
    name: &RefName,
    commit: Oid,
    cause: &Cause,
) -> Vec<EarlierVerdict> {
    let mut found = Vec::new();
    if !cause.status.needs_attention() {
        return found;
    }
    for id in tally.rejected_with_commit(commit) {
        // Whoever rejects a rollback or a tag has said nothing against its commit.
        let is_about_commit = tally
            .ref_change(id)
            .is_some_and(|it| it.name == *cause.origin(name) && !it.rewrite && it.from.is_some());
        if is_about_commit && tally.proposal(id).is_some_and(|it| !is_accepted(tally, it)) {
            let rejections = rejections_of_version(tally, id).into_iter();
            found.extend(rejections.map(|it| verdict_of(id, it, Fate::Unanswered)));
        }
    }
    found
}
