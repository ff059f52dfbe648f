//! Says in words which measures of a reviewer stand out.

use super::{Reviewer, median};

/// Fewer approvals show no habit.
const FEWEST_APPROVALS: usize = 5;

/// A member stands out if it approves this many times sooner than the others.
const SOONER: i64 = 5;

/// Fewer faulty changes show no habit.
const FEWEST_FAULTS: usize = 3;

pub(super) fn add_signs(reviewers: &mut [Reviewer]) {
    let all: Vec<_> = reviewers
        .iter()
        .map(|reviewer| signs_of(reviewer, reviewers))
        .collect();
    for (reviewer, signs) in reviewers.iter_mut().zip(all) {
        reviewer.signs = signs;
    }
}

fn signs_of(reviewer: &Reviewer, team: &[Reviewer]) -> Vec<String> {
    let mut signs = Vec::new();
    if reviewer.approvals >= FEWEST_APPROVALS {
        signs.extend(haste(reviewer, team));
        signs.extend(same_words(reviewer));
    }
    signs.extend(faults_passed_on(reviewer));
    for favourite in &reviewer.favourites {
        signs.push(format!(
            "approved {} of {} changes by {}, and {} of {} by others",
            favourite.approved,
            favourite.of,
            favourite.author,
            favourite.others_approved,
            favourite.others_of
        ));
    }
    signs
}

fn haste(reviewer: &Reviewer, team: &[Reviewer]) -> Option<String> {
    let others = team.iter().filter(|other| other.member != reviewer.member);
    let usual = median(others.filter_map(|other| other.seconds))?;
    let own = reviewer.seconds?;
    // Entries give whole seconds, so 0 s may have been nearly one.
    if own.max(1).saturating_mul(SOONER) > usual {
        return None;
    }
    Some(format!(
        "approves after {own} s, and others after {usual} s"
    ))
}

fn same_words(reviewer: &Reviewer) -> Option<String> {
    let (same, all) = (reviewer.same_text, reviewer.approvals);
    let mostly_same = same * 4 >= all * 3;
    let mostly_without_evidence = reviewer.with_evidence * 2 < all;
    if !(mostly_same && mostly_without_evidence) {
        return None;
    }
    Some(format!("{same} of {all} approvals have the same text"))
}

fn faults_passed_on(reviewer: &Reviewer) -> Option<String> {
    let approved = reviewer.missed + reviewer.reverted + reviewer.rejected_later;
    let (proposed, found) = (reviewer.own_faulty, reviewer.found);
    if approved + proposed < FEWEST_FAULTS || found * 2 >= approved + proposed {
        return None;
    }
    Some(format!(
        "of the changes that proved bad, approved {approved}, proposed {proposed} and rejected {found}"
    ))
}
