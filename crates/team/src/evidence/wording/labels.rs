//! The headings under which every format shows verdicts and findings.

use crate::evidence::examination::AuditVerdict;
use crate::evidence::findings::kind::FindingKind;
use crate::evidence::findings::model::{AuditFinding, Basis};
use crate::evidence::records::record::{ChangeRecord, ChangeState, Weight};

pub fn verdict_label(verdict: AuditVerdict) -> &'static str {
    match verdict {
        AuditVerdict::Verified => "Verified",
        AuditVerdict::WithExceptions => "Verified, with exceptions",
        AuditVerdict::NothingVerified => "Nothing verified",
        AuditVerdict::Unconfirmed => "Unconfirmed",
        AuditVerdict::NotVerified => "Not verified",
        AuditVerdict::Failed => "FAILED",
    }
}

pub fn label(finding: &AuditFinding) -> &'static str {
    match &finding.basis {
        Basis::Change(record, _) => change_label(finding.kind, record),
        _ => kind_label(finding.kind),
    }
}

/// Names the most serious thing about a change with a finding of this kind.
pub fn change_label(kind: FindingKind, record: &ChangeRecord) -> &'static str {
    let mut exceptions = record.exceptions.iter();
    match exceptions.find(|it| it.weight == Weight::Attention) {
        _ if record.state == ChangeState::Unknown => "LANDING UNKNOWN",
        _ if kind != FindingKind::Exception => kind_label(kind),
        Some(exception) => exception.kind.label(),
        None if record.known_defects.is_empty() => "Tested by its author",
        None => "Known defect",
    }
}

fn kind_label(kind: FindingKind) -> &'static str {
    match kind {
        FindingKind::Violation => "VIOLATION",
        FindingKind::Bypass => "MOVED WITHOUT A DECISION",
        FindingKind::OpenGap => "OPEN GAP",
        FindingKind::Sighting => "SEEN WITHOUT A DECISION",
        FindingKind::ForgePush => "PUSHED TO THE FORGE",
        FindingKind::Fault => "FAULTY MEMBER",
        FindingKind::Handover => "HANDOVER",
        FindingKind::BypassByDate => "NO APPROVAL ON RECORD",
        FindingKind::Missing => "MISSING",
        FindingKind::NotSynced => "NOT SYNCED",
        FindingKind::LedgerDamaged => "LEDGER DAMAGED",
        FindingKind::InsideChange => "Inside a decision",
        FindingKind::Unprotected => "Unprotected",
        FindingKind::RejectedCommit => "Rejected, but came in",
        FindingKind::AcknowledgedGap => "Acknowledged gap",
        FindingKind::AcceptedDecision => "Accepted without approval",
        FindingKind::StartingPoint => "Starting point",
        FindingKind::StandingRule => "Standing rule",
        FindingKind::LeftOut => "Approved, but not on its ref",
        FindingKind::Exception => "Exception",
        FindingKind::NotCompared => "Not compared",
        FindingKind::RulesWeakened => "Rules weakened",
        FindingKind::WithoutConsent => "People changed without consent",
        FindingKind::WithoutSecondPerson => "Rules changed by one person",
        FindingKind::RulesOverridden => "Rules changed by override",
        FindingKind::Shadow => "Shadowed ref",
        FindingKind::DefaultBranch => "Default branch",
        FindingKind::RulesChanged => "Rules changed",
        FindingKind::TestedInBatch => "Tested in a batch",
        FindingKind::RejectedDuplicate => "Rejected duplicate",
        FindingKind::RejectedElsewhere => "Rejected for another ref",
        FindingKind::NotLanded => "Waiting to land",
        FindingKind::Claim => "Unconfirmed claim",
        FindingKind::Caveat => "Note",
    }
}
