//! The JSON of `verify`.

use std::mem::take;

use schemars::JsonSchema;
use serde::Serialize;

use super::conclusions::{Conclusions, EarlierLedgerView};
use git_quorum_audit::RefAudit;

use super::violations::{ViolationView, violations};
use crate::evidence::audited_decision::AuditedDecision;
use crate::evidence::examination::Examination;
use crate::evidence::fault_view::{FaultView, evidence_of, first_faults};
use crate::evidence::merges::branch::BranchView;
use crate::evidence::unexplained::UnexplainedMove;
use crate::evidence::verification::Checked;
use git_quorum_core::consensus::Evidence;
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::LaneProblem;

use crate::Bounded;

/// What a verification found. Its `refs` and `decisions` leave out the branches that a forge merges.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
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
    /// The branches in pull-request mode. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) forge_branches: Vec<BranchView>,
    /// The ledgers that this one continues, the latest first. They do not change the result. Absent
    /// if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) earlier_ledgers: Vec<EarlierLedgerView>,
    #[serde(flatten)]
    pub(crate) conclusions: Conclusions,
    /// All that was found, whatever the limit.
    #[serde(skip)]
    pub examination: Examination,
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

impl Verified {
    pub(in crate::evidence) fn of(checked: Checked, limit: usize) -> Self {
        let found = checked.examination;
        let conclusions = Conclusions::of(&found).first(limit);
        let violations = Bounded::first(violations(&found), limit);
        let unexplained = Bounded::last(found.settled_moves(), limit);
        let mut forge_branches = found.branches.clone();
        forge_branches.retain(|it| !it.has_ended);
        for branch in &mut forge_branches {
            shorten(branch, limit);
        }
        Self {
            ledger: found.ledger,
            pinned: found.is_pinned,
            refs: Bounded::first(found.values.clone(), limit),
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
            forge_branches,
            earlier_ledgers: found.earlier.iter().map(EarlierLedgerView::of).collect(),
            conclusions,
            examination: found,
        }
    }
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
