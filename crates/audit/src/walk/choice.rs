//! Step 3 of the walk: chooses ranges that do not overlap and leave the fewest gaps.

use std::cmp::Reverse;

use super::model::Merge;

/// Chooses among fitting receipts, on a line whose highest position is `last`. Returns the chosen
/// ones, oldest first.
pub(super) fn choose(mut fitting: Vec<Merge>, last: usize) -> Vec<Merge> {
    fitting.sort_by_key(|it| {
        let is_inexact = it.follow_up.is_some();
        (
            it.after,
            Reverse(it.before),
            is_inexact,
            it.receipt.proposal,
        )
    });
    let gaps = fewest_gaps(&fitting, last);
    let mut chosen = Vec::new();
    let mut position = last;
    for same_end in fitting.chunk_by(|a, b| a.after == b.after).rev() {
        let best = same_end
            .iter()
            .find(|it| it.after <= position && gaps.get(it.before) == gaps.get(it.after));
        if let Some(best) = best {
            position = best.before;
            chosen.push(best.clone());
        }
    }
    chosen.reverse();
    chosen
}

/// Returns whether more fitting receipts leave an earlier choice as it is, so that [`choose`] needs
/// to see only them.
///
/// That holds if they begin after the chosen ranges. The gaps up to there stay the same, and later
/// gaps only get fewer, so no range that was passed over becomes a best one.
pub(super) fn only_extend(chosen: &[Merge], added: &[Merge]) -> bool {
    let end = chosen.last().map_or(0, |merge| merge.after);
    added.iter().all(|merge| merge.before >= end)
}

/// Returns the positions up to `last` that are in no range. `merges` is a result of [`choose`].
pub(super) fn gap_positions(merges: &[Merge], last: usize) -> Vec<usize> {
    let mut gaps = Vec::new();
    let mut end = 0;
    for merge in merges {
        if merge.before > end {
            gaps.extend(end + 1..=merge.before.min(last));
        }
        end = merge.after;
    }
    gaps.extend(end + 1..=last);
    gaps
}

/// Returns the fewest gaps up to each position. `fitting` is sorted by `after`.
fn fewest_gaps(fitting: &[Merge], last: usize) -> Vec<usize> {
    let mut fitting = fitting.iter().peekable();
    let mut gaps = vec![0];
    let mut fewest = 0;
    for position in 1..=last {
        fewest += 1;
        while let Some(merge) = fitting.next_if(|it| it.after == position) {
            if let Some(before) = gaps.get(merge.before) {
                fewest = fewest.min(*before);
            }
        }
        gaps.push(fewest);
    }
    gaps
}

/// Returns the merge that added the commit at a position. `merges` is a result of [`choose`].
pub(super) fn merge_at(merges: &[Merge], position: usize) -> Option<&Merge> {
    let next = merges.get(merges.partition_point(|it| it.after < position))?;
    (next.before < position).then_some(next)
}

#[cfg(test)]
mod tests {
    use git_quorum_core::id::{EntryId, Oid};
    use git_quorum_core::ledger::Receipt;
    use proptest::collection::vec;
    use proptest::prelude::any;
    use proptest::strategy::{Strategy as _, ValueTree as _};
    use proptest::test_runner::TestRunner;

    use super::*;

    const LAST: usize = 9;

    fn merge(before: usize, after: usize, is_exact: bool, proposal: u8) -> Merge {
        let proposal = EntryId::new([proposal; 32]);
        Merge {
            receipt: Receipt {
                after: Oid::new([after as u8; 20]),
                before: Oid::new([before as u8; 20]),
                proposal,
            },
            before,
            after,
            follow_up: (!is_exact).then_some(proposal),
            is_on_checked_tree: false,
            ledger: proposal,
        }
    }

    /// Tries every set of ranges. Of those with the fewest gaps, it takes the one that the order
    /// prefers at the highest position at which they differ.
    fn brute_force(fitting: &[Merge]) -> Vec<Merge> {
        let mut choices = Vec::new();
        for set in 0..1_u32 << fitting.len() {
            let taken = (0..fitting.len()).filter(|bit| set >> bit & 1 == 1);
            let mut taken: Vec<_> = taken.map(|bit| fitting[bit].clone()).collect();
            taken.sort_by_key(|it| it.after);
            if taken.windows(2).all(|pair| pair[0].after <= pair[1].before) {
                choices.push(taken);
            }
        }
        let best = choices.into_iter().max_by_key(|taken| {
            let explained: usize = taken.iter().map(|it| it.after - it.before).sum();
            let preferences = taken.iter().rev().map(|it| {
                let is_exact = it.follow_up.is_none();
                (it.after, it.before, is_exact, Reverse(it.receipt.proposal))
            });
            (explained, preferences.collect::<Vec<_>>())
        });
        best.unwrap()
    }

    #[test]
    fn the_choice_is_that_of_a_search_through_all_sets_of_ranges() {
        let range = (0..LAST, 1..5_usize, any::<bool>(), 0..3_u8);
        let range = range.prop_map(|(before, length, is_exact, proposal)| {
            merge(before, LAST.min(before + length), is_exact, proposal)
        });
        let inputs = vec(range, 0..10);
        let mut runner = TestRunner::deterministic();
        for _ in 0..1500 {
            let fitting = inputs.new_tree(&mut runner).unwrap().current();
            let chosen = choose(fitting.clone(), LAST);
            assert_eq!(chosen, brute_force(&fitting), "of {fitting:?}");
            for last in 0..=LAST {
                let gaps = (1..=last).filter(|position| merge_at(&chosen, *position).is_none());
                assert_eq!(gap_positions(&chosen, last), Vec::from_iter(gaps));
            }
            for known in 0..=fitting.len() {
                let (old, added) = fitting.split_at(known);
                let mut in_steps = choose(old.to_vec(), LAST);
                if only_extend(&in_steps, added) {
                    in_steps.extend(choose(added.to_vec(), LAST));
                    assert_eq!(in_steps, chosen, "of {old:?} and {added:?}");
                }
            }
        }
    }
}
