//! Finds the authors whose changes a member approves more often than chance explains.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::ledger::Verdict;

use super::{ChangeRecord, Favourite};

/// The chance that a team without favourites gets one listed, at most.
const FALSE_ALARM: f64 = 0.05;

/// How many changes a member approved, and how many it could have approved.
#[derive(Debug, Clone, Copy, Default)]
struct Share {
    approved: usize,
    of: usize,
}

/// Returns the favourites of a member in a team of this size.
pub(super) fn favourites(
    changes: &[ChangeRecord<'_>],
    member: &MemberName,
    team: usize,
) -> Vec<Favourite> {
    let mut all = Share::default();
    let mut by_author: BTreeMap<&MemberName, Share> = BTreeMap::new();
    for change in changes {
        if change.author == member || !change.members.contains(&member) {
            continue;
        }
        for share in [&mut all, by_author.entry(change.author).or_default()] {
            share.of += 1;
            share.approved += usize::from(change.first(member, Verdict::Approve).is_some());
        }
    }
    // Each pair of members is one more chance for a false alarm.
    let pairs = team * team.saturating_sub(1);
    by_author.retain(|_, share| chance_of_as_many(*share, all) * pairs as f64 <= FALSE_ALARM);
    by_author
        .into_iter()
        .map(|(author, share)| Favourite {
            author: author.clone(),
            approved: share.approved,
            of: share.of,
            others_approved: all.approved - share.approved,
            others_of: all.of - share.of,
        })
        .collect()
}

/// Returns the chance that one author gets at least its share, if the member's approvals fall on all
/// changes alike. This is Fisher's exact test, one-sided.
fn chance_of_as_many(one: Share, all: Share) -> f64 {
    // The logarithms of 0!, 1!, 2!, …
    let mut ln_factorials = vec![0.0];
    let mut sum = 0.0;
    for factor in 1..=all.of {
        sum += (factor as f64).ln();
        ln_factorials.push(sum);
    }
    let mut chance = 0.0;
    for approved in one.approved..=one.of.min(all.approved) {
        let ways = ln_choose(&ln_factorials, one.of, approved)
            + ln_choose(&ln_factorials, all.of - one.of, all.approved - approved);
        chance += (ways - ln_choose(&ln_factorials, all.of, all.approved)).exp();
    }
    chance
}

/// Returns the logarithm of the number of ways to choose `k` of `n`.
fn ln_choose(ln_factorials: &[f64], n: usize, k: usize) -> f64 {
    let rest = n.checked_sub(k).and_then(|rest| ln_factorials.get(rest));
    match (ln_factorials.get(n), ln_factorials.get(k), rest) {
        (Some(whole), Some(chosen), Some(rest)) => whole - chosen - rest,
        _ => f64::NEG_INFINITY,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_chances_are_those_of_the_lady_tasting_tea() {
        let all = Share { approved: 4, of: 8 };
        for (approved, in_seventy) in [(4, 1.0), (3, 17.0), (0, 70.0)] {
            let chance = chance_of_as_many(Share { approved, of: 4 }, all);
            assert!((chance * 70.0 - in_seventy).abs() < 1e-9, "{chance}");
        }
    }
}
