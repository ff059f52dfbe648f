//! Everything that the ledger knows about how one proposal was judged and decided.

use git_quorum_core::charter::MemberName;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::reviewing::merged::MergeFact;
use crate::evidence::amendments::{AmendmentFact, ObjectionFact};
use crate::evidence::facts::{CheckFact, DecisionFact, ReviewFact, Signer};
use git_quorum_core::consensus::{ConditionReport, Subject};
use git_quorum_core::id::{EntryId, Oid};

use crate::evidence::facts::ProposalFacts;

/// A proposal, with what members said about it and how it was decided.
///
/// All times are claims of whoever signed the entry.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Dossier {
    /// The proposal.
    pub proposal: EntryId,
    /// What it is about: a ref, or the charter.
    pub subject: Subject,
    /// The title.
    pub title: String,
    /// The description.
    pub text: String,
    /// The author: the member that proposed the first version.
    pub proposer: Signer,
    /// The member that made this renewal. Absent unless it is another one than the author.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renewed_by: Option<MemberName>,
    /// The commit that a tool cherry-picked for the change. Its Git author is copied from the first
    /// version, and nothing proves it. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cherry_pick: Option<Oid>,
    /// When it was made. For a renewal, when its first version was made.
    pub proposed: String,
    /// The ref's value before. `None` if the ref was absent, or for a charter.
    pub from: Option<Oid>,
    /// The proposed value. `None` to delete the ref, or for a charter.
    pub to: Option<Oid>,
    /// Whether the value replaces history.
    pub rewrite: bool,
    /// All reviews, the earliest first. A member may have reviewed several times.
    pub reviews: Vec<ReviewFact>,
    /// All reports on checks, the earliest first. For a part of a decided batch, those on the batch.
    pub checks: Vec<CheckFact>,
    /// The quorum, and the requirements and checks that the change touches.
    pub conditions: Vec<ConditionReport>,
    /// What a tool merged line by line. Absent if it merged nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub merges: Vec<MergeFact>,
    /// The approvals that replace those of a quorum. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overrides: Vec<AmendmentFact>,
    /// The approvals that answer an objection. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overrulings: Vec<AmendmentFact>,
    /// The objections that stand although it is decided. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub objections: Vec<ObjectionFact>,
    /// How it was decided. `None` if it is not.
    pub decision: Option<DecisionFact>,
}

impl Dossier {
    pub(super) fn of(facts: ProposalFacts) -> Self {
        Self {
            proposal: facts.proposal,
            subject: facts.subject,
            title: facts.title,
            text: facts.text,
            proposer: facts.proposer,
            renewed_by: facts.renewed_by,
            cherry_pick: facts.cherry_pick,
            proposed: facts.proposed,
            from: facts.from,
            to: facts.to,
            rewrite: facts.rewrite,
            reviews: facts.reviews,
            checks: facts.checks,
            conditions: facts.conditions,
            merges: facts.merges,
            overrides: facts.overrides,
            overrulings: facts.overrulings,
            objections: facts.objections,
            decision: facts.decision,
        }
    }
}
