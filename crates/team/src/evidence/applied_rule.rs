//! The approval rule under which a proposal was judged (`ledger-spec/approvals.md`).

use git_quorum_core::charter::{ApprovalThreshold, MemberName};
use git_quorum_repository::wording::required_approvers;
use schemars::JsonSchema;
use serde::Serialize;

/// The approvals that a charter asks for in place of a quorum's.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct AppliedRule {
    /// From how many fault domains approvals must come.
    pub count: usize,
    /// The members whose approvals count.
    pub holders: Vec<MemberName>,
    /// Whether the author's fault domain does not count.
    pub not_author: bool,
    /// The rule in words, such as "1 approver other than the author".
    pub text: String,
}

impl AppliedRule {
    /// Returns `None` if a quorum of the voters must approve.
    pub(super) fn of(threshold: ApprovalThreshold<'_>) -> Option<Self> {
        let rule = threshold.rule()?;
        Some(Self {
            count: rule.count,
            holders: threshold.holders().map(|it| it.name.clone()).collect(),
            not_author: rule.not_author,
            text: required_approvers(threshold),
        })
    }
}
