//! What a caller asks of `review`.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Review, Verdict};

use super::remark_check::CheckedRemark;
use crate::changes::discussion::thread_reply::ThreadReply;

/// All that a member says about one version of a change.
#[derive(Debug, Clone)]
pub struct ReviewRequest {
    pub proposal: EntryId,
    /// `None` if she only comments.
    pub verdict: Option<Verdict>,
    /// The text of the verdict, or else a comment after the remarks. It may be empty.
    pub summary: String,
    pub evidence: Vec<String>,
    pub remarks: Vec<CheckedRemark>,
    pub replies: Vec<ThreadReply>,
    /// The findings that she dismisses: the id of each, and her reason.
    pub dismissals: BTreeMap<String, String>,
    /// Whether to approve although the author has withdrawn the proposal, or a member objects.
    pub anyway: bool,
    /// The members whose objections an approval answers.
    pub overrules: Vec<MemberName>,
    /// Whether an approval replaces those of a quorum.
    pub overrides: bool,
}

impl ReviewRequest {
    /// Returns a request without a verdict and without remarks.
    pub fn new(proposal: EntryId, summary: impl Into<String>) -> Self {
        Self {
            proposal,
            verdict: None,
            summary: summary.into(),
            evidence: Vec::new(),
            remarks: Vec::new(),
            replies: Vec::new(),
            dismissals: BTreeMap::new(),
            anyway: false,
            overrules: Vec::new(),
            overrides: false,
        }
    }
}

impl From<Review> for ReviewRequest {
    fn from(review: Review) -> Self {
        Self {
            verdict: Some(review.verdict),
            evidence: review.evidence,
            ..Self::new(review.proposal, review.text)
        }
    }
}
