//! What a walk finds, as plain data.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Acknowledge, Receipt};
use serde::{Deserialize, Serialize};

/// The result for one commit of a forge branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum CommitResult {
    /// The tree is a cleared change, merged onto the commit before the range.
    Backed,
    /// The request was cleared in time, but the forge made another tree. A quorum cleared the real
    /// difference afterwards.
    MergedDifferently,
    /// The commit is inside a rebased request. Nobody reviewed its tree.
    Intermediate,
    /// No receipt explains the commit.
    Gap,
}

impl CommitResult {
    /// Returns the word of a result, as JSON has it.
    pub fn code(self) -> &'static str {
        match self {
            Self::Backed => "backed",
            Self::MergedDifferently => "merged-differently",
            Self::Intermediate => "intermediate",
            Self::Gap => "gap",
        }
    }
}

/// Whether a receipt fits, or else the first condition that it fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[non_exhaustive]
pub enum ReceiptCode {
    /// The receipt fits. The walk may still choose another one.
    Fits,
    /// Each member that signed it has named more than four ranges for its proposal.
    Ignored,
    /// Its commits are not a range of the branch.
    NotOnBranch,
    /// Its proposal is not decided.
    NotCleared,
    /// No quorum signed tips for the proposal before the merge.
    ClearedLate,
    /// The range has commits that are not from the request.
    OtherCommits,
    /// The proposal was revoked or vetoed before the merge.
    Revoked,
    /// The proposal does not start from an earlier value of the branch.
    WrongFrom,
    /// The proposal does not match its objects, or they are missing.
    ProposalDiffers,
    /// The merge has another tree than the proposal gives, and no cleared follow-up.
    TreeDiffers,
}

/// A range of the branch that a chosen receipt explains.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Merge {
    /// The proposal, and the values of the branch before and after the merge.
    pub receipt: Receipt,
    /// The position of the receipt's `before`.
    pub before: usize,
    /// The position of the receipt's `after`.
    pub after: usize,
    /// The cleared follow-up. `None` if the receipt is exact.
    pub follow_up: Option<EntryId>,
    /// Whether the receipt is exact, and the checks passed on a head with exactly the merged files.
    pub is_on_checked_tree: bool,
    /// The ledger that has the proposal. For an inherited merge, this is an old ledger.
    pub ledger: EntryId,
}

/// An owner's statement that accepts gaps.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Acknowledgement {
    /// The entry that has the statement. It can be an entry of an old ledger.
    pub entry: EntryId,
    /// The owner.
    pub member: MemberName,
    /// The statement.
    pub statement: Acknowledge,
}

/// A commit of the branch after `start`, with its result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct WalkedCommit<'a> {
    /// The commit.
    pub commit: Oid,
    /// Its position, from 1.
    pub position: usize,
    /// Its result.
    pub result: CommitResult,
    /// The merge that added the commit. `None` for a gap.
    pub merge: Option<&'a Merge>,
    /// The acknowledgement that covers the commit. `None` unless it is a covered gap.
    pub acknowledgement: Option<&'a Acknowledgement>,
}

impl WalkedCommit<'_> {
    /// Returns whether the commit is a gap that no acknowledgement covers.
    pub fn is_open_gap(&self) -> bool {
        self.result == CommitResult::Gap && self.acknowledgement.is_none()
    }
}

/// A tip whose commit is not on the branch.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LostTip {
    /// The value that the voter found.
    pub commit: Oid,
    /// The voter.
    pub member: MemberName,
    /// The entry that has the tip.
    pub entry: EntryId,
}

/// An acknowledgement of the whole history up to a commit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StartingPoint {
    /// The acknowledgement.
    pub acknowledgement: Acknowledgement,
    /// The tips without a position that it knows, sorted.
    pub excused: Vec<LostTip>,
}

/// A reason why a branch counts as rewritten.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum RewriteCause {
    /// A least quorum has signed values that are not on the branch.
    TipsLost,
    /// The charter's `start` is not on the branch.
    StartLost,
    /// The value at which a successor took the branch over is not on the branch.
    HandoverLost,
    /// The inherited entries are missing, or do not list the branch with the same `start`.
    OldLedgerUnusable,
    /// The inherited entries show a rewrite.
    RewrittenInOldLedger,
}

impl RewriteCause {
    /// Returns the reason as a clause about the branch.
    pub fn description(self) -> &'static str {
        match self {
            Self::TipsLost => "voters have signed values that it no longer has",
            Self::StartLost => "it no longer has the charter's start",
            Self::HandoverLost => "it no longer has the value at which this ledger took it over",
            Self::OldLedgerUnusable => {
                "the entries of the earlier ledger are missing here, or do not fit"
            }
            Self::RewrittenInOldLedger => "the earlier ledger shows that",
        }
    }
}

/// The evidence that a branch has lost commits.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Rewrite {
    /// The reasons. There is at least one.
    pub causes: Vec<RewriteCause>,
    /// The lost tips, sorted.
    pub lost_tips: Vec<LostTip>,
}

/// The reason why an earlier commit does not pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Obstacle {
    /// The commit has no position.
    NotOnBranch,
    /// The commit is inside a rebased request.
    Intermediate,
    /// This is the first open gap, and it is the commit or comes before it.
    OpenGap(Oid),
    /// The branch is rewritten.
    Rewritten,
}

/// How many commits have each result.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema,
)]
#[non_exhaustive]
pub struct Counts {
    /// The backed commits.
    pub backed: usize,
    /// The commits that were merged differently.
    pub merged_differently: usize,
    /// The commits inside rebased requests.
    pub intermediate: usize,
    /// All gaps, whether or not an acknowledgement covers them.
    pub gaps: usize,
    /// The gaps that no acknowledgement covers.
    pub open_gaps: usize,
}

impl Counts {
    /// Counts the results of these commits.
    pub fn of<'a>(commits: impl IntoIterator<Item = WalkedCommit<'a>>) -> Self {
        let mut counts = Self::default();
        for commit in commits {
            match commit.result {
                CommitResult::Backed => counts.backed += 1,
                CommitResult::MergedDifferently => counts.merged_differently += 1,
                CommitResult::Intermediate => counts.intermediate += 1,
                CommitResult::Gap => counts.gaps += 1,
            }
            counts.open_gaps += usize::from(commit.is_open_gap());
        }
        counts
    }
}

/// The part of a walk that a status needs. It does not grow with the branch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Summary {
    /// The value that was walked. `None` if the branch is deleted.
    pub value: Option<Oid>,
    /// How many commits have each result.
    pub counts: Counts,
    /// The last `Summary::LISTED` open gaps, oldest first.
    pub open_gaps: Vec<Oid>,
    /// The last `Summary::LISTED` merges, oldest first.
    pub recent_merges: Vec<Merge>,
    /// `None` unless the branch is rewritten.
    pub rewrite: Option<Rewrite>,
}

impl Summary {
    /// The most open gaps and the most merges that a summary lists.
    pub(crate) const LISTED: usize = 100;

    /// Returns whether the branch has no open gap and is not rewritten.
    pub fn passes(&self) -> bool {
        self.counts.open_gaps == 0 && self.rewrite.is_none()
    }
}
