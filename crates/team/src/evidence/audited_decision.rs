//! A decision in one line of `verify`.

use std::collections::BTreeMap;

use git_quorum_audit::grounds::grounds;
use git_quorum_audit::{DecisionAudit, ObjectCheck};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Round;
use git_quorum_repository::repo::Objects;
use schemars::JsonSchema;
use serde::Serialize;

use super::violation::Uncompared;
use super::wording::violations::{differs, uncompared};
use crate::changes::reading::merged::{MergeFact, merges};
use crate::changes::standing::status::renewer;

/// A decision, compared with the commits that it is about.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AuditedDecision {
    /// The proposal.
    pub proposal: EntryId,
    /// What the decision is about.
    pub subject: Subject,
    /// The proposal's title.
    pub title: String,
    /// Who proposed its first version.
    pub proposer: MemberName,
    /// The member that made this renewal. Absent unless it is another one than the author.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renewed_by: Option<MemberName>,
    /// The charter under which the proposal was decided.
    pub charter: EntryId,
    /// The round in which the proposal was decided.
    pub round: Round,
    /// The entries with the precommits that decided it, by member.
    pub precommits: BTreeMap<MemberName, EntryId>,
    /// Members whose approvals counted.
    pub approvals: Vec<MemberName>,
    /// Members whose override replaced the approvals of a quorum, for a batch in any part. Absent
    /// if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overridden_by: Vec<MemberName>,
    /// Whether it, or a part, has needed no approval because of its trusted paths. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub trusted: bool,
    /// What a tool merged line by line. Absent if it merged nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub merges: Vec<MergeFact>,
    /// The ref's value before the decision.
    pub from: Option<Oid>,
    /// The ref's value after the decision.
    pub to: Option<Oid>,
    /// How the commits differ from what was decided. `None` if they agree or could not be read.
    pub problem: Option<String>,
    /// Why the commits could not be read. After a rewrite or a deletion, old commits may be gone.
    pub unchecked: Option<String>,
}

impl AuditedDecision {
    /// Returns `None` if the proposal is not decided.
    pub(super) fn of(tally: &Tally, objects: &Objects, audit: &DecisionAudit) -> Option<Self> {
        let id = audit.proposal;
        let (proposal, decision) = (tally.proposal(id)?, tally.decision(id)?);
        let content = tally.content(proposal);
        let change = content.as_ref_change();
        let grounds = grounds(tally, decision.charter, id);
        let (problem, unchecked) = problem_of(tally, objects, audit);
        Some(Self {
            proposal: id,
            subject: proposal.slot.subject.clone(),
            title: content.title().to_owned(),
            proposer: proposal.author.clone(),
            renewed_by: renewer(proposal),
            charter: decision.charter,
            round: decision.round,
            precommits: decision.precommits,
            approvals: Vec::from_iter(grounds.approvers),
            overridden_by: Vec::from_iter(grounds.overriders),
            trusted: grounds.trusted,
            merges: match audit.objects {
                ObjectCheck::Same => merges(tally, objects, id),
                ObjectCheck::Differs(_) | ObjectCheck::Unreadable(_) => Vec::new(),
            },
            from: change.and_then(|change| change.from),
            to: change.and_then(|change| change.to),
            problem,
            unchecked,
        })
    }
}

/// Returns how the commits of a decision differ from what was decided, and why they could not be read.
pub(super) fn problem_of(
    tally: &Tally,
    objects: &Objects,
    audit: &DecisionAudit,
) -> (Option<String>, Option<String>) {
    match (Uncompared::of(tally, objects, audit), &audit.objects) {
        (Some(why), _) => (None, Some(uncompared(&why))),
        (None, ObjectCheck::Differs(field)) => (Some(differs(*field)), None),
        (None, _) => (None, None),
    }
}
