//! Landing: how a protected ref follows the chain of its decisions (`ledger-spec/gate.md`, section
//! 3). Computes which moves the chain permits, and how many of its decisions have landed. Compares
//! values only. Knows neither refs nor objects.

use std::ops::Range;

use super::slot::Subject;
use super::tally::{Proposal, Tally};
use crate::charter::RefName;
use crate::id::{EntryId, Oid};

/// The values that one decision moves its ref from and to. `None` stands for an absent ref.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RefMove {
    /// The value before the decision.
    pub from: Option<Oid>,
    /// The value after the decision.
    pub to: Option<Oid>,
}

/// How far a ref follows the chain of its decisions. [`Tally::ref_progress`] computes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefProgress {
    /// The charter at which the chain starts.
    pub root: EntryId,
    /// How many decisions have landed: all up to the last one that leads to the ref's value.
    pub landed: usize,
    /// The last decision that has landed. `None` if none has.
    pub last_landed: Option<EntryId>,
    /// The decisions that have not landed, in order.
    pub ahead: Vec<EntryId>,
    /// The move of each decision in `ahead`.
    pub moves: Vec<RefMove>,
    /// The decisions of the next slot if there are several: agreement is broken there. Otherwise
    /// the list is empty.
    pub rivals: Vec<EntryId>,
}

impl RefProgress {
    /// Returns whether the ref is at the decision `proposal` or at a later one.
    pub fn has_landed(&self, proposal: &Proposal) -> bool {
        // A proposal's height is the number of decisions before its slot.
        // Root and height identify a landed decision. Two decisions can only share both if the
        // chain forks at a slot with two decisions, and the chain ends before such a slot.
        proposal.root == self.root && proposal.height < self.landed
    }
}

impl Tally {
    /// Compares a ref's value with the chain of its decisions. Walks back from the latest
    /// decision, and stops at one that leads to the value. Returns `None` if the charter in force
    /// does not protect the ref.
    pub fn ref_progress(&self, name: &RefName, value: Option<Oid>) -> Option<RefProgress> {
        let subject = Subject::Ref(name.clone());
        let root = self.root(self.charter_in_force(), &subject)?;
        let next = self.next_in(subject, root);
        let (mut ahead, mut moves) = (Vec::new(), Vec::new());
        let (mut landed, mut last_landed) = (0, None);
        for proposal in self.behind(next.clone()) {
            let Some(change) = self.content(proposal).as_ref_change() else {
                break;
            };
            if change.to == value {
                landed = proposal.height + 1;
                last_landed = Some(proposal.id);
                break;
            }
            ahead.push(proposal.id);
            moves.push(RefMove {
                from: change.from,
                to: change.to,
            });
        }
        ahead.reverse();
        moves.reverse();
        Some(RefProgress {
            root,
            landed,
            last_landed,
            ahead,
            moves,
            rivals: self.decided_in(&next),
        })
    }
}

/// Returns how many decisions of the chain have landed if the ref has this value. All decisions up
/// to the last one that leads to the value have landed.
pub fn landed_count(chain: &[RefMove], current: Option<Oid>) -> usize {
    chain
        .iter()
        .rposition(|decision| decision.to == current)
        .map_or(0, |last| last + 1)
}

/// Returns the run of decisions that leads from `current` to `new` without a gap. Returns `None` if
/// there is none.
///
/// The run starts after the decisions that have landed. Of several runs, the one that ends latest
/// is taken, and of those the shortest.
pub fn path(chain: &[RefMove], current: Option<Oid>, new: Option<Oid>) -> Option<Range<usize>> {
    runs(chain, current).find(|run| {
        chain
            .get(run.end.saturating_sub(1))
            .is_some_and(|decision| decision.to == new)
    })
}

/// Returns the run of decisions that moves a ref with this value as far as possible. Returns `None`
/// if no decision moves the ref.
pub fn furthest(chain: &[RefMove], current: Option<Oid>) -> Option<Range<usize>> {
    runs(chain, current).next()
}

/// Returns the gapless runs that start at `current`, after the decisions that have landed. The run
/// with the latest end comes first. Of several runs with one end, only the shortest is returned.
fn runs(chain: &[RefMove], current: Option<Oid>) -> impl Iterator<Item = Range<usize>> {
    let landed = landed_count(chain, current);
    let mut runs = Vec::new();
    // The start of the shortest run that ends with the decision before.
    let mut start = None;
    let mut before: Option<&RefMove> = None;
    for (index, decision) in chain.iter().enumerate().skip(landed) {
        if decision.from == current {
            start = Some(index);
        } else if before.is_some_and(|before| before.to != decision.from) {
            start = None;
        }
        if let Some(start) = start {
            runs.push(start..index + 1);
        }
        before = Some(decision);
    }
    runs.into_iter().rev()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a value of the ref. 0 stands for an absent ref.
    fn value(n: u8) -> Option<Oid> {
        (n > 0).then(|| Oid::new([n; 20]))
    }

    /// The rule as the spec states it, with i and j from 1.
    fn allowed(chain: &[RefMove], current: Option<Oid>, new: Option<Oid>) -> bool {
        let (k, d) = (chain.len(), |i: usize| chain[i - 1]);
        let m = (1..=k).filter(|i| d(*i).to == current).max().unwrap_or(0);
        (m + 1..=k).any(|i| {
            (i..=k).any(|j| {
                d(i).from == current && d(j).to == new && (i..j).all(|x| d(x + 1).from == d(x).to)
            })
        })
    }

    fn check(chain: &[RefMove]) {
        for current in (0..4).map(value) {
            let reachable: Vec<_> = (0..4)
                .map(value)
                .filter(|new| allowed(chain, current, *new))
                .collect();
            for new in (0..4).map(value) {
                let found = path(chain, current, new);
                assert_eq!(
                    found.is_some(),
                    reachable.contains(&new),
                    "{chain:?} {current:?} {new:?}"
                );
                if let Some(run) = found {
                    let steps = &chain[run.clone()];
                    assert!(run.start >= landed_count(chain, current) && steps[0].from == current);
                    assert!(
                        steps[steps.len() - 1].to == new
                            && steps.windows(2).all(|w| w[0].to == w[1].from)
                    );
                }
            }
            let furthest = furthest(chain, current);
            assert_eq!(furthest.is_some(), !reachable.is_empty());
            if let Some(run) = furthest {
                assert!(
                    reachable
                        .iter()
                        .all(|new| path(chain, current, *new).unwrap().end <= run.end)
                );
            }
        }
    }

    #[test]
    fn the_code_agrees_with_the_text_of_the_rule_on_every_short_chain() {
        let all = (0..4)
            .flat_map(|from| (0..4).map(move |to| (from, to)))
            .filter(|(from, to)| from != to);
        let steps: Vec<_> = all
            .map(|(from, to)| RefMove {
                from: value(from),
                to: value(to),
            })
            .collect();
        let mut chains: Vec<Vec<RefMove>> = vec![vec![]];
        for _ in 0..4 {
            chains.iter().for_each(|chain| check(chain));
            let longer =
                |chain: &Vec<RefMove>, step: &RefMove| [chain.as_slice(), &[*step]].concat();
            chains = chains
                .iter()
                .flat_map(|chain| steps.iter().map(move |step| longer(chain, step)))
                .collect();
        }
        assert_eq!(chains.len(), 12_usize.pow(4));
        chains.iter().for_each(|chain| check(chain));
    }

    #[test]
    fn a_ref_moves_only_forward_and_only_along_connected_decisions() {
        let step = |from: u8, to: u8| RefMove {
            from: value(from),
            to: value(to),
        };
        let revert = [step(1, 2), step(2, 1), step(1, 3)];
        assert_eq!(
            path(&revert, value(1), value(2)),
            None,
            "the first decision does not count again"
        );
        assert_eq!(path(&revert, value(1), value(3)), Some(2..3));
        let wedged = [step(9, 2), step(1, 3)];
        assert_eq!(path(&wedged, value(1), value(3)), Some(1..2));
        let skipping = [step(1, 2), step(2, 3), step(3, 4)];
        assert_eq!(path(&skipping, value(1), value(4)), Some(0..3));
        assert_eq!(path(&skipping, value(3), value(2)), None);
        let gap = [step(1, 2), step(5, 3)];
        assert_eq!(path(&gap, value(1), value(3)), None);
        assert_eq!(
            path(&[step(0, 1), step(1, 0)], None, value(1)),
            None,
            "deleted by decision"
        );
        assert_eq!(path(&[step(0, 1)], None, value(1)), Some(0..1));
    }
}
