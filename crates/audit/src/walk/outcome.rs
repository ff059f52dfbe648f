//! The finished walk of a branch, and the questions that it answers.

use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Acknowledge, Receipt};
use git_quorum_repository::repo::{Objects, RepoError};

use super::choice::{gap_positions, merge_at};
use super::coverage::find_cover;
use super::model::{
    CommitResult, Counts, Merge, Obstacle, ReceiptCode, Rewrite, StartingPoint, Summary,
    WalkedCommit,
};
use super::state::{Sources, State};

/// The result of each commit of a forge branch, and the code of each receipt.
#[derive(Debug, Clone)]
pub struct Walk {
    pub(super) period: Period,
    pub(super) state: State,
}

/// Walks a forge branch from a value. `None` stands for a deleted branch. Reads and writes no cache.
///
/// If the ledger is a successor, its old ledger is read from the refs of the same repository.
///
/// # Errors
/// If the walk needs an object that the value reaches, and that object is missing or damaged.
pub fn walk(
    tally: &Tally,
    objects: &Objects,
    period: &Period,
    value: Option<Oid>,
) -> Result<Walk, RepoError> {
    let sources = Sources {
        tally,
        objects,
        period,
    };
    let mut state = State::new(period);
    state.update(sources, value)?;
    Ok(Walk {
        period: period.clone(),
        state,
    })
}

impl Walk {
    /// Returns the period that was walked.
    pub fn period(&self) -> &Period {
        &self.period
    }

    /// Returns the value that was walked. Returns `None` if the branch is deleted.
    pub fn value(&self) -> Option<Oid> {
        self.state.line.value()
    }

    /// Returns the position of a commit, which is 0 for `start`. Returns `None` if the commit is
    /// not on the first-parent line of the value, or comes before `start`.
    pub fn position(&self, commit: Oid) -> Option<usize> {
        self.state.line.position(commit)
    }

    /// Returns the commit at a position.
    pub fn commit_at(&self, position: usize) -> Option<Oid> {
        self.state.line.commit_at(position)
    }

    /// Returns the result of a commit. Returns `None` for `start`, and for a commit without a
    /// position.
    pub fn commit(&self, commit: Oid) -> Option<WalkedCommit<'_>> {
        match self.position(commit)? {
            0 => None,
            position => Some(self.walked(commit, position)),
        }
    }

    /// Returns the commits after `start`, oldest first.
    pub fn commits(&self) -> impl DoubleEndedIterator<Item = WalkedCommit<'_>> + ExactSizeIterator {
        let commits = self.state.line.commits().iter().enumerate();
        commits.map(|(index, commit)| self.walked(*commit, index + 1))
    }

    fn walked(&self, commit: Oid, position: usize) -> WalkedCommit<'_> {
        let merge = merge_at(self.merges(), position);
        let result = match merge {
            None => CommitResult::Gap,
            Some(merge) if position < merge.after => CommitResult::Intermediate,
            Some(merge) if merge.follow_up.is_some() => CommitResult::MergedDifferently,
            Some(_) => CommitResult::Backed,
        };
        WalkedCommit {
            commit,
            position,
            result,
            merge,
            acknowledgement: match merge {
                Some(_) => None,
                None => self.state.cover_of(commit),
            },
        }
    }

    /// Returns the chosen ranges, oldest first.
    pub fn merges(&self) -> &[Merge] {
        &self.state.merges
    }

    /// Returns the chosen range that ends with a commit.
    pub fn merge_ending_at(&self, commit: Oid) -> Option<&Merge> {
        let position = self.position(commit)?;
        merge_at(self.merges(), position).filter(|merge| merge.after == position)
    }

    /// Returns the last chosen range of a proposal of this ledger.
    pub fn merge_of(&self, proposal: EntryId) -> Option<&Merge> {
        let checked = self.state.proposals.get(&proposal)?;
        let receipts = checked.receipts.iter().map(|it| it.receipt);
        receipts
            .filter_map(|receipt| self.merge_ending_at(receipt.after))
            .filter(|merge| merge.receipt.proposal == proposal)
            .max_by_key(|merge| merge.after)
    }

    /// Returns the code of a receipt. Returns `None` if the period has no such receipt.
    pub fn receipt_code(&self, receipt: &Receipt) -> Option<ReceiptCode> {
        let checked = self.state.proposals.get(&receipt.proposal)?;
        Some(checked.find(receipt)?.code)
    }

    /// Returns the different receipts of the period with their codes, by proposal. Leaves out those
    /// of an old ledger.
    pub fn receipts(&self) -> impl Iterator<Item = (Receipt, ReceiptCode)> {
        let checked = self.state.proposals.values().flat_map(|it| &it.receipts);
        checked.map(|it| (it.receipt, it.code))
    }

    /// Returns the gaps that no acknowledgement covers, oldest first.
    pub fn open_gaps(&self) -> impl DoubleEndedIterator<Item = Oid> {
        gap_positions(self.merges(), self.state.line.last())
            .into_iter()
            .filter_map(|position| self.commit_at(position))
            .filter(|gap| self.state.cover_of(*gap).is_none())
    }

    /// Returns the open gaps that these acknowledgements would cover, oldest first. Their commits
    /// must have positions.
    pub fn open_gaps_covered_by(
        &self,
        objects: &Objects,
        statements: &[Acknowledge],
    ) -> Result<Vec<WalkedCommit<'_>>, RepoError> {
        let mut covered = Vec::new();
        for gap in self.commits().filter(WalkedCommit::is_open_gap) {
            if find_cover(objects, &self.state.line, statements.iter(), gap.position)?.is_some() {
                covered.push(gap);
            }
        }
        Ok(covered)
    }

    /// Returns why the branch counts as rewritten. Returns `None` if it does not.
    pub fn rewrite(&self) -> Option<&Rewrite> {
        self.state.losses.rewrite.as_ref()
    }

    /// Returns the starting points that the walk reads.
    pub fn starting_points(&self) -> &[StartingPoint] {
        &self.state.losses.starting_points
    }

    /// Returns whether the branch has no open gap and is not rewritten.
    pub fn passes(&self) -> bool {
        self.rewrite().is_none() && self.open_gaps().next().is_none()
    }

    /// Returns why an earlier commit does not pass. Returns `None` if it passes.
    pub fn obstacle_at(&self, commit: Oid) -> Option<Obstacle> {
        let Some(position) = self.position(commit) else {
            return Some(Obstacle::NotOnBranch);
        };
        if self.commit(commit).map(|it| it.result) == Some(CommitResult::Intermediate) {
            return Some(Obstacle::Intermediate);
        }
        if let Some(gap) = self.commits().take(position).find(|it| it.is_open_gap()) {
            return Some(Obstacle::OpenGap(gap.commit));
        }
        self.rewrite().map(|_| Obstacle::Rewritten)
    }

    /// Returns how many commits have each result.
    pub fn counts(&self) -> Counts {
        let mut counts = Counts {
            gaps: gap_positions(self.merges(), self.state.line.last()).len(),
            open_gaps: self.open_gaps().count(),
            ..Counts::default()
        };
        for merge in self.merges() {
            counts.intermediate += merge.after - merge.before - 1;
            match merge.follow_up {
                Some(_) => counts.merged_differently += 1,
                None => counts.backed += 1,
            }
        }
        counts
    }

    /// Returns the part of the walk that a status needs.
    pub fn summary(&self) -> Summary {
        let mut open_gaps: Vec<_> = self.open_gaps().rev().take(Summary::LISTED).collect();
        open_gaps.reverse();
        let older = self.merges().len().saturating_sub(Summary::LISTED);
        Summary {
            value: self.value(),
            counts: self.counts(),
            open_gaps,
            recent_merges: self.merges().iter().skip(older).cloned().collect(),
            rewrite: self.rewrite().cloned(),
        }
    }
}
