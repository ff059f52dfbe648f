//! Computes the measures from the records of changes.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::ledger::Verdict;

use super::favourites::favourites;
use super::signs::add_signs;
use super::{ChangeRecord, Counts, Fate, Reviewer, median};

/// Measures every member that proposed or reviewed one of the changes, by name.
pub fn reviewers(changes: &[ChangeRecord<'_>]) -> Vec<Reviewer> {
    let mut members = BTreeSet::new();
    for change in changes {
        members.insert(change.author);
        members.extend(change.reviews.iter().map(|review| review.member));
    }
    let mut all: Vec<_> = members
        .iter()
        .map(|member| measure(changes, member, members.len()))
        .collect();
    add_signs(&mut all);
    all
}

fn measure(changes: &[ChangeRecord<'_>], member: &MemberName, team: usize) -> Reviewer {
    let approved: Vec<_> = changes
        .iter()
        .filter_map(|change| Some((change, change.first(member, Verdict::Approve)?)))
        .collect();
    let approvals: Vec<_> = approved.iter().map(|(_, review)| *review).collect();
    let mut texts: BTreeMap<&str, usize> = BTreeMap::new();
    for review in &approvals {
        *texts.entry(review.text.trim()).or_default() += 1;
    }
    Reviewer {
        member: member.clone(),
        approvals: approvals.len(),
        rejections: count(changes, |change| {
            change.first(member, Verdict::Reject).is_some()
        }),
        seconds: median(approvals.iter().map(|review| review.seconds)),
        lines: median(approved.iter().filter_map(|(change, _)| change.lines)),
        characters: median(approvals.iter().map(|review| review.text.chars().count())),
        same_text: texts.into_values().max().unwrap_or_default(),
        with_evidence: count(&approvals, |review| review.has_evidence),
        found: answered(changes, member, Fate::Faulty, Verdict::Reject),
        missed: answered(changes, member, Fate::Faulty, Verdict::Approve),
        own_faulty: count(changes, |change| {
            change.author == member && change.fate == Fate::Faulty
        }),
        reverted: answered(changes, member, Fate::Reverted, Verdict::Approve),
        rejected_later: answered(changes, member, Fate::RejectedLater, Verdict::Approve),
        spot_checks: count(changes, |change| {
            let mut reviews = change.reviews.iter();
            reviews.any(|review| review.is_spot_check && review.member == member)
        }),
        favourites: favourites(changes, member, team),
        signs: Vec::new(),
    }
}

/// Counts the changes with this fate on which this was the member's last timely verdict.
fn answered(changes: &[ChangeRecord<'_>], by: &MemberName, fate: Fate, word: Verdict) -> usize {
    count(changes, |change| {
        change.fate == fate && change.last_word(by) == Some(word)
    })
}

/// Counts how often changes were bad, reviews found that, and members looked again.
pub fn counts(changes: &[ChangeRecord<'_>]) -> Counts {
    let mut bad = Vec::from_iter(changes);
    bad.retain(|change| !matches!(change.fate, Fate::Undecided | Fate::Decided));
    let mut words = Vec::new();
    for change in &bad {
        let members = change.members.iter();
        words.extend(members.filter_map(|member| change.last_word(member)));
    }
    Counts {
        changes: count(changes, |change| change.fate != Fate::Undecided),
        bad: bad.len(),
        reviews_of_bad: count(&words, |word| *word != Verdict::Abstain),
        rejections_of_bad: count(&words, |word| *word == Verdict::Reject),
        decided: count(changes, |change| {
            !matches!(change.fate, Fate::Undecided | Fate::Faulty)
        }),
        spot_checked: count(changes, |change| {
            change.reviews.iter().any(|review| review.is_spot_check)
        }),
    }
}

fn count<T>(items: &[T], is_counted: impl Fn(&T) -> bool) -> usize {
    items.iter().filter(|item| is_counted(item)).count()
}
