//! The versions of a pull request (`ledger-spec/steps.md`, "Versions of a pull request").
//!
//! A new charter, a revocation or a failed check gives one change a further proposal. Such *equal*
//! proposals act as one version. A change in direct mode is equal only to itself.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::provenance::is_for_maintainer;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Comment, Entry, Review, Statement, Verdict};
use git_quorum_repository::store::charter_in_force;

/// After how many rejected versions a change needs a person.
pub const VERSIONS: usize = 3;

/// A review, and the entry that holds it.
#[derive(Debug, Clone, Copy)]
pub struct SignedReview<'a> {
    pub entry: &'a Entry,
    pub review: &'a Review,
}

/// Returns the proposals that have the request and the proposer of `id`, the oldest first.
fn proposals_of_request(tally: &Tally, id: EntryId) -> Vec<EntryId> {
    let proposer = |id| tally.proposal(id).map(|it| &it.proposer);
    let mut proposals = tally.proposals_of_same_request(id);
    proposals.retain(|it| *it != id && proposer(*it) == proposer(id));
    proposals.push(id);
    proposals.sort_by_cached_key(|it| tally.dag().find(*it));
    proposals
}

fn proposals_up_to(tally: &Tally, id: EntryId) -> Vec<EntryId> {
    let all = proposals_of_request(tally, id).into_iter();
    all.take_while(|it| *it != id).chain([id]).collect()
}

/// Returns the earlier proposals that are equal to `id`, the oldest first, and then `id`.
pub fn equal_proposals(tally: &Tally, id: EntryId) -> Vec<EntryId> {
    let mut proposals = proposals_up_to(tally, id);
    let same = BTreeSet::from_iter(tally.forge_proposals_of_same_change(id));
    proposals.retain(|it| *it == id || same.contains(it));
    proposals
}

/// Returns the newest proposal that is equal to `id`.
pub fn last_equal_proposal(tally: &Tally, id: EntryId) -> EntryId {
    let mut all = proposals_of_request(tally, id).into_iter();
    all.rfind(|it| tally.is_same_change(*it, id)).unwrap_or(id)
}

/// Returns the last proposal of each rejected version up to `id`, the newest first.
pub fn rejected_proposals(tally: &Tally, id: EntryId) -> Vec<EntryId> {
    let mut changes = BTreeSet::new();
    let mut rejected = Vec::new();
    for proposal in proposals_up_to(tally, id).into_iter().rev() {
        let is_last = changes.insert(tally.ref_change(proposal).map(|it| it.change));
        if is_last && !rejections_of_version(tally, proposal).is_empty() {
            rejected.push(proposal);
        }
    }
    rejected
}

/// Counts the rejected versions of a request, up to and including `id`.
pub fn rejected_versions(tally: &Tally, id: EntryId) -> usize {
    rejected_proposals(tally, id).len()
}

/// Returns the comments on a proposal, on its renewals, and on the earlier proposals equal to it.
pub fn comments_of_version(tally: &Tally, id: EntryId) -> Vec<(&Entry, &Comment)> {
    equal_proposals(tally, id)
        .into_iter()
        .flat_map(|it| tally.versions(it))
        .flat_map(|it| tally.comments(it))
        .collect()
}

/// Returns all reviews of a proposal and of its renewals.
pub(crate) fn reviews_of(tally: &Tally, id: EntryId) -> Vec<SignedReview<'_>> {
    let mut reviews = Vec::new();
    for version in tally.versions(id) {
        for entry in tally.judging(version).map(|it| tally.dag().entry(it)) {
            for statement in &entry.statements {
                if let Statement::Review(review) = statement
                    && review.proposal == version
                {
                    reviews.push(SignedReview { entry, review });
                }
            }
        }
    }
    reviews
}

/// Returns the reviews of a version, without those that do not count. They are in the order of
/// their proposals, and then of each member's lane.
pub fn reviews_of_version(tally: &Tally, id: EntryId) -> Vec<SignedReview<'_>> {
    let mut all = Vec::new();
    for proposal in equal_proposals(tally, id) {
        let mut reviews = reviews_of(tally, proposal);
        reviews.sort_by_key(|it| (it.entry.seq, it.entry.id));
        for opinion in tally.opinions(proposal) {
            let last = reviews.iter().rposition(|it| it.entry.id == opinion.entry);
            let counted = reviews.iter().take(last.map_or(0, |index| index + 1));
            all.extend(counted.filter(|it| it.entry.member == opinion.member));
        }
    }
    all
}

fn last_of_each_member(reviews: Vec<SignedReview<'_>>) -> Vec<SignedReview<'_>> {
    let mut last = BTreeMap::new();
    for signed in reviews {
        last.insert(&signed.entry.member, signed);
    }
    last.into_values().collect()
}

/// Returns the rejections of a version that their members hold, whatever maintainers have said.
pub fn rejections_of_version(tally: &Tally, id: EntryId) -> Vec<SignedReview<'_>> {
    let mut reviews = reviews_of_version(tally, id);
    reviews.retain(|it| !is_for_maintainer(it.review));
    let mut last = last_of_each_member(reviews);
    last.retain(|it| it.review.verdict == Verdict::Reject);
    last
}

/// How the text of a rejection begins if it says that the change is not wanted.
pub(crate) const CLOSING_LABEL: &str = "closes the change: ";

/// Returns the [rejections](rejections_of_version) which say that the change is not wanted.
pub(crate) fn closings_of_version(tally: &Tally, id: EntryId) -> Vec<SignedReview<'_>> {
    let mut rejections = rejections_of_version(tally, id);
    rejections.retain(|signed| signed.review.text.starts_with(CLOSING_LABEL));
    rejections
}

/// Returns whether a member's last review of a version only reports the act of a maintainer.
pub fn is_answered_by_maintainer(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    let mut reviews = reviews_of_version(tally, id).into_iter();
    let last = reviews.rfind(|it| it.entry.member == *member);
    last.is_some_and(|it| is_for_maintainer(it.review))
}

/// Returns each member's last review of a proposal, or else its rejection of an equal one.
pub fn standing_reviews(tally: &Tally, id: EntryId) -> Vec<SignedReview<'_>> {
    let mut own = reviews_of_version(tally, id);
    own.retain(|it| tally.first_version(it.review.proposal) == tally.first_version(id));
    last_of_each_member([rejections_of_version(tally, id), own].concat())
}

/// Returns the verdict of a member's [standing review](standing_reviews).
pub fn standing_verdict(tally: &Tally, id: EntryId, member: &MemberName) -> Option<Verdict> {
    let mut reviews = standing_reviews(tally, id).into_iter();
    let own = reviews.find(|it| it.entry.member == *member)?;
    Some(own.review.verdict)
}

/// Returns the rejections of equal proposals that nothing has answered on `id`.
///
/// The ledger's own objections miss one that was answered for a maintainer on the earlier proposal.
pub fn carried_rejections(tally: &Tally, id: EntryId) -> Vec<SignedReview<'_>> {
    let mut rejections = rejections_of_version(tally, id);
    rejections.retain(|it| {
        let member = &it.entry.member;
        tally.opinion(member, id).is_none() && !is_outweighed(tally, id, member)
    });
    rejections
}

/// Returns whether an override, or the overrulings of more than f voters, set a member aside.
fn is_outweighed(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    let Some(charter) = charter_in_force(tally) else {
        return false;
    };
    let mut overrulings = tally.overrulings(id);
    overrulings.retain(|it| it.member == *member && charter.votes(&it.by));
    let voters = BTreeSet::from_iter(overrulings.iter().map(|it| &it.by));
    let is_overruled = voters.len() > charter.threshold().f
        && tally.objections(id).iter().all(|it| it.member != *member);
    is_overruled || !tally.overriders(tally.charter_in_force(), id).is_empty()
}
