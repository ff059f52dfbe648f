//! Whether protected refs hold what was decided. Checks every signature again and trusts no cache.

use std::collections::BTreeSet;
use std::mem::take;

use schemars::JsonSchema;
use serde::Serialize;

use super::conclusions::{Conclusions, EarlierLedgerView};
pub use super::violations::ViolationView;
use git_quorum_audit::RefAudit;

use super::violations::violations;
pub use crate::evidence::audited_decision::AuditedDecision;
use crate::evidence::derivation::Detail;
use crate::evidence::fault_view::{FaultView, evidence_of, first_faults};
use crate::evidence::merges::branch::BranchView;
use crate::evidence::records::record::{ChangeRecord, ChangeState};
use crate::evidence::unexplained::UnexplainedMove;
pub use crate::evidence::verification::Verify;
use crate::evidence::verification::{Checked, VerifyOptions, check};
pub use crate::evidence::violation::ViolationKind;
use git_quorum_core::consensus::Evidence;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::LaneProblem;

use crate::{Answer, Bounded, Context, Result};

/// What a verification found.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Verified {
    /// The ledger.
    pub ledger: EntryId,
    /// Whether this clone, or the request, names the whole ledger id.
    pub pinned: bool,
    /// The values of protected refs.
    pub refs: Bounded<RefAudit>,
    /// The latest decisions. All were checked.
    pub decisions: Bounded<AuditedDecision>,
    /// The pairs of votes that convict members.
    pub evidence: Bounded<Evidence>,
    /// What members did against the rules. Faults alone are no violation.
    pub faults: Bounded<FaultView>,
    /// Why the repository does not hold what was decided. Empty if it does.
    pub violations: Bounded<ViolationView>,
    /// The latest moves that no decision made, and that a later one ratified or undid. They are no
    /// violations.
    pub unexplained: Bounded<UnexplainedMove>,
    /// How many entries the ledger has.
    pub entries: usize,
    /// The charter in force.
    pub charter: EntryId,
    /// Refs of the ledger in this clone that do not lead to entries of their owners.
    pub lane_problems: Bounded<LaneProblemView>,
}

/// What a verification found, with the record of each change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct VerifiedWithRecords {
    /// The result. Its `refs` and `decisions` leave out the branches that a forge merges.
    #[serde(flatten)]
    pub verified: Verified,
    /// The branches in pull-request mode. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) forge_branches: Vec<BranchView>,
    /// The ledgers that this one continues, the latest first. They do not change the result. Absent
    /// if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) earlier_ledgers: Vec<EarlierLedgerView>,
    /// Every change that the verified values have, whatever the limit. The JSON of `audit` has them.
    #[serde(skip)]
    pub records: Vec<ChangeRecord>,
    #[serde(flatten)]
    pub(crate) conclusions: Conclusions,
}

/// A ref of the ledger that does not lead to an entry of its owner.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LaneProblemView {
    /// The ref.
    #[serde(rename = "ref")]
    pub name: String,
    /// The stable reason code.
    pub code: &'static str,
    /// What is wrong.
    pub message: String,
    /// The last well-formed entry of the lane.
    pub last_good: Option<EntryId>,
}

impl From<&LaneProblem> for LaneProblemView {
    fn from(problem: &LaneProblem) -> Self {
        Self {
            name: problem.name.clone(),
            code: problem.reject.reason.code(),
            message: problem.reject.to_string(),
            last_good: problem.last_good,
        }
    }
}

/// Verifies protected refs. The result is negative if there is a violation, or if nothing says that
/// this is the right ledger.
///
/// A branch that a forge merges is not among `refs`. Its open gaps are a violation of the kind
/// [`ViolationKind::NotBacked`], or [`ViolationKind::DecisionUnreadable`] if missing commits explain
/// them all. A rewrite is a violation of the kind [`ViolationKind::SetBack`].
pub fn verify(repo: Repo, context: &Context, request: &Verify) -> Result<Answer<Verified>> {
    let answer = check(repo, context, request, &VerifyOptions::default())?;
    Ok(answer.map(|checked| VerifiedWithRecords::of(checked, request.limit).verified))
}

/// The same as [`verify`], with the record of each change.
pub fn verify_with_records(
    repo: Repo,
    context: &Context,
    request: &Verify,
) -> Result<Answer<VerifiedWithRecords>> {
    let options = VerifyOptions {
        detail: Detail::Counts,
        ..VerifyOptions::default()
    };
    let answer = check(repo, context, request, &options)?;
    Ok(answer.map(|checked| VerifiedWithRecords::of(checked, request.limit)))
}

impl VerifiedWithRecords {
    pub fn of(checked: Checked, limit: usize) -> Self {
        let found = checked.examination;
        let conclusions = Conclusions::of(&found).first(limit);
        let violations = Bounded::first(violations(&found), limit);
        let unexplained = Bounded::last(found.settled_moves(), limit);
        let mut forge_branches = found.branches;
        forge_branches.retain(|it| !it.has_ended);
        let walked = BTreeSet::from_iter(forge_branches.iter().flat_map(commits_of));
        let mut records = found.changes.records;
        records.retain(|record| match record.forge {
            Some(_) => record.commit.is_some_and(|it| walked.contains(&it)),
            None => record.state == ChangeState::Landed,
        });
        for branch in &mut forge_branches {
            shorten(branch, limit);
        }
        let verified = Verified {
            ledger: found.ledger,
            pinned: found.is_pinned,
            refs: Bounded::first(found.values, limit),
            decisions: checked.decisions,
            evidence: evidence_of(&found.faults, limit),
            faults: first_faults(&found.faults, limit),
            violations,
            unexplained,
            entries: found.entries,
            charter: checked.charter,
            lane_problems: Bounded::first(
                checked.lane_problems.iter().map(Into::into).collect(),
                limit,
            ),
        };
        Self {
            verified,
            forge_branches,
            earlier_ledgers: found.earlier.iter().map(EarlierLedgerView::of).collect(),
            records,
            conclusions,
        }
    }
}

fn commits_of(branch: &BranchView) -> impl Iterator<Item = Oid> {
    branch
        .gaps()
        .map(|it| it.commit)
        .chain(branch.merges.shown.iter().map(|it| it.commit))
}

/// Cuts the complete lists of a branch.
fn shorten(branch: &mut BranchView, limit: usize) {
    branch.merges = Bounded::last(take(&mut branch.merges.shown), limit);
    for gaps in [&mut branch.open_gaps, &mut branch.acknowledged_gaps] {
        *gaps = Bounded::last(take(&mut gaps.shown), limit);
    }
    let excused = branch.starting_points.iter_mut().map(|it| &mut it.lost);
    for lost in excused.chain(branch.rewrite.as_mut().map(|it| &mut it.lost)) {
        *lost = Bounded::first(take(&mut lost.shown), limit);
    }
}
