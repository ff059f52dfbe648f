//! The findings about members, owners' acknowledgements, earlier ledgers, and this copy of the ledger.

use git_quorum_core::consensus::Fault;
use git_quorum_repository::store::{LaneEvent, lane_regressions};

use super::kind::{FindingKind, Severity};
use super::model::{AuditFinding, Basis};
use crate::evidence::examination::Examination;
use crate::evidence::merges::commits::AcknowledgementView;
use crate::evidence::selection::Selection;
use crate::session::Session;
use crate::session::refresh::Refresh;
use crate::{Bounded, Note, Result};

pub(crate) fn of_fault(fault: &Fault) -> AuditFinding {
    AuditFinding::new(FindingKind::Fault, Basis::Fault(Box::new(fault.clone())))
}

pub(crate) fn of_faults(found: &Examination, selection: &Selection<'_>) -> Vec<AuditFinding> {
    let mut findings = Vec::new();
    for fault in &found.faults {
        // A faulty member can claim any date, so only its removal settles a fault.
        let is_removed = selection
            .session
            .loaded
            .charter()
            .is_some_and(|it| it.member(&fault.member).is_none());
        let is_old = is_removed
            && !selection.has_all_times()
            && !fault.votes.iter().any(|it| selection.has_entry(it.entry));
        findings.push(AuditFinding {
            is_old,
            ..of_fault(fault)
        });
    }
    findings
}

/// Returns the earlier ledgers that do not pass.
pub(crate) fn of_handovers(found: &Examination, selection: &Selection<'_>) -> Vec<AuditFinding> {
    let mut findings = Vec::new();
    for ledger in found.earlier.iter().filter(|it| !it.passes()) {
        let mut finding =
            AuditFinding::new(FindingKind::Handover, Basis::EarlierLedger(ledger.clone()));
        finding.is_old = !selection.has_entry(ledger.ledger);
        if ledger.accuses_nobody() {
            finding.severity = Severity::Unknown;
        }
        findings.push(finding);
    }
    findings
}

/// Returns what owners have accepted for a whole branch.
pub(crate) fn of_acknowledgements(
    found: &Examination,
    selection: &Selection<'_>,
) -> Vec<AuditFinding> {
    let mut findings = Vec::new();
    for branch in &found.branches {
        let about = |kind, it: &AcknowledgementView, lost| AuditFinding {
            is_old: !selection.has_entry(it.entry),
            ..AuditFinding::on(kind, &branch.name, Basis::Acknowledgement(it.clone(), lost))
        };
        for point in &branch.starting_points {
            let lost = point.lost.clone();
            findings.push(about(
                FindingKind::StartingPoint,
                &point.acknowledgement,
                lost,
            ));
        }
        for rule in &branch.standing_rules {
            findings.push(about(FindingKind::StandingRule, rule, Bounded::default()));
        }
    }
    findings
}

/// Returns what the fetch and this clone show about the ledger's completeness.
pub(crate) fn of_copy(session: &Session, fetched: &Refresh) -> Result<Vec<AuditFinding>> {
    let mut notes = [fetched.notes.as_slice(), &session.notes].concat();
    for earlier in lane_regressions(
        &session.loaded,
        &session.kept_remotes(&session.loaded.tips)?,
    ) {
        let note = Note::Remote {
            remote: earlier.remote,
            event: earlier.event,
        };
        if !notes.contains(&note) {
            notes.push(note);
        }
    }
    let mut findings = Vec::new();
    let mut damage = Vec::new();
    for note in notes {
        match kind_of(&note) {
            Some(FindingKind::LedgerDamaged) => damage.push(note),
            Some(kind) => findings.push(AuditFinding::new(kind, Basis::Note(Box::new(note)))),
            None => {}
        }
    }
    if !damage.is_empty() {
        let basis = Basis::Damage(damage);
        findings.push(AuditFinding::new(FindingKind::LedgerDamaged, basis));
    }
    if let Some(why) = fetched.failure() {
        let basis = Basis::FailedFetch(why);
        findings.push(AuditFinding::new(FindingKind::NotSynced, basis));
    }
    Ok(findings)
}

/// Returns `None` if a note does not bear on the result.
fn kind_of(note: &Note) -> Option<FindingKind> {
    match note {
        Note::Remote { event, .. } => match event {
            // The comparison of the ref with its decisions reports this one.
            LaneEvent::RefWentBack { .. } => None,
            LaneEvent::Misleading { .. } => Some(FindingKind::Shadow),
            LaneEvent::AfterRemoval { .. } => Some(FindingKind::Caveat),
            _ => Some(FindingKind::LedgerDamaged),
        },
        Note::BadLane { .. } => Some(FindingKind::LedgerDamaged),
        Note::ReplaceRefs | Note::Grafts | Note::ToDo(_) => Some(FindingKind::Caveat),
        _ => None,
    }
}
