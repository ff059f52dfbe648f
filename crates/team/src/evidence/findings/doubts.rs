//! The findings about decisions that do not count as approved (`ledger-spec/comparison.md`).

use git_quorum_audit::doubts::{Doubt, DoubtKind};
use git_quorum_audit::{Verification, Violation};
use git_quorum_core::id::EntryId;

use super::kind::FindingKind;
use super::model::{AuditFinding, Basis, DecisionHead, DoubtFacts};
use crate::evidence::doubted::Expected;
use crate::evidence::selection::Selection;
use crate::evidence::unexplained::MoveContent;
use crate::evidence::violation::Failure;
use crate::session::Session;

/// Returns a finding for each doubt. No period hides an open one, because the voters choose the dates
/// of their decision.
pub(crate) fn of_doubts(
    doubts: &[Doubt],
    verification: &Verification,
    selection: &Selection<'_>,
) -> Vec<AuditFinding> {
    let session = selection.session;
    let tally = &session.loaded.tally;
    let mut findings = Vec::new();
    for doubt in doubts {
        let id = doubt.decision;
        let mut violations = verification.violations.iter();
        let failure = violations
            .find(|it| doubted_decision(it) == Some(id))
            .map(Failure::of);
        if failure.is_none() && !selection.has_ref(&doubt.name) {
            continue;
        }
        let (Some(head), Some(decision)) = (DecisionHead::of(tally, id), tally.decision(id)) else {
            continue;
        };
        let kind = match (failure, &doubt.accepted) {
            (Some(failure), _) => FindingKind::of_violation(failure.kind),
            (None, Some(_)) => FindingKind::AcceptedDecision,
            (None, None) => FindingKind::NotCompared,
        };
        let facts = DoubtFacts {
            doubt: doubt.clone(),
            head,
            voters: decision.precommits.into_keys().collect(),
            differing: match doubt.kind() {
                DoubtKind::Mismatch => differing_files(session, id),
                _ => MoveContent::default(),
            },
        };
        let accepted = doubt.accepted.as_ref();
        findings.push(AuditFinding {
            failure,
            is_old: accepted.is_some_and(|it| !selection.has_entry(it.entry)),
            proposal: Some(id),
            commits: Vec::from_iter(tally.ref_change(id).and_then(|it| it.to)),
            ..AuditFinding::on(kind, &doubt.name, Basis::Doubt(Box::new(facts)))
        });
    }
    findings
}

/// Returns `None` unless a violation is a doubt.
pub(crate) fn doubted_decision(violation: &Violation) -> Option<EntryId> {
    match *violation {
        Violation::DecisionDiffers { proposal, .. }
        | Violation::DecisionUnreadable { proposal, .. } => Some(proposal),
        _ => None,
    }
}

/// Lists the files in which a decision differs from what the rules determine.
pub(crate) fn differing_files(session: &Session, decision: EntryId) -> MoveContent {
    let change = session.loaded.tally.ref_change(decision);
    let to = change.and_then(|it| it.to);
    match Expected::of(session, decision) {
        Ok(expected) => MoveContent::of_files(&expected.objects, expected.commit, to),
        Err(error) => MoveContent::unreadable(&error),
    }
}
