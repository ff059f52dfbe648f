//! The findings about violations, members, earlier ledgers, and this copy of the ledger.

use crate::client::evidence::examination::Examination;
use crate::client::evidence::fault_view::FaultView;
use crate::client::evidence::findings::model::{AuditFinding, FindingKind, Severity};
use crate::client::evidence::merges::commits::AcknowledgementView;
use crate::client::evidence::selection::Selection;
use crate::client::evidence::violation::{ViolationKind, ViolationView};
use crate::client::evidence::words;
use crate::client::session::Session;
use crate::client::session::published::Refresh;
use crate::client::{Note, Result, SHOWN, describe_lane_event};
use crate::consensus::Fault;
use crate::quote::without_credentials;
use crate::store::{LaneEvent, lane_regressions};
use crate::wording::{fault_kind, fault_rule};

/// Returns `None` if the violation only sums up gaps, which have findings of their own.
pub(super) fn of_violation(found: &Examination, violation: &ViolationView) -> Option<AuditFinding> {
    let kind = found.kind_of(violation);
    let mut finding = AuditFinding {
        fails: true,
        name: violation.name.clone(),
        commits: Vec::from_iter(violation.value),
        ..AuditFinding::new(kind, violation.text.clone())
    };
    if kind == FindingKind::NotSynced
        && let Some(name) = &violation.name
    {
        finding.text = format!(
            "run `git quorum sync` before you judge {}, because `git pull` does not fetch the ledger",
            name.short()
        );
        return Some(finding);
    }
    if let Some(branch) = found.branch_of(violation) {
        let is_listed = |commit| {
            found
                .arrived()
                .any(|it| it.name == branch.name && it.commit == Some(commit))
        };
        if violation.kind == ViolationKind::NotBacked
            && branch.open_gaps.shown.iter().any(|it| is_listed(it.commit))
        {
            return None;
        }
        let lost = branch.rewrite.iter().filter(|it| !it.lost.shown.is_empty());
        finding.details.extend(lost.map(|it| words::lost(&it.lost)));
    }
    Some(finding.with_details(violation.content.iter().flat_map(words::content_lines)))
}

pub(crate) fn of_fault(fault: &Fault) -> AuditFinding {
    let proof = format!(
        "fault {}, {} ({}); for the proof: git quorum faults",
        fault.id.short(),
        fault_kind(fault.kind),
        fault_rule(fault)
    );
    AuditFinding::new(FindingKind::Fault, FaultView::new(fault).text).with_details([proof])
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
        let mut finding = AuditFinding::new(FindingKind::Handover, words::earlier_ledger(ledger));
        finding.is_old = !selection.has_entry(ledger.ledger);
        if ledger.findings.is_empty() {
            finding.severity = Severity::Unknown;
        }
        findings.push(
            finding.with_details(
                ledger
                    .findings
                    .iter()
                    .chain(&ledger.missing)
                    .take(SHOWN)
                    .cloned(),
            ),
        );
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
        let about = |kind, it: &AcknowledgementView| {
            let text = format!("on {}, {}", branch.name.short(), words::acknowledgement(it));
            AuditFinding {
                is_old: !selection.has_entry(it.entry),
                ..AuditFinding::on(kind, &branch.name, text)
            }
        };
        for point in &branch.starting_points {
            let lost = (!point.lost.shown.is_empty()).then(|| words::lost(&point.lost));
            findings
                .push(about(FindingKind::StartingPoint, &point.acknowledgement).with_details(lost));
        }
        findings.extend(
            branch
                .standing_rules
                .iter()
                .map(|it| about(FindingKind::StandingRule, it)),
        );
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
        let caveat = match note {
            // The comparison of the ref with its decisions reports this one.
            Note::Remote {
                event: LaneEvent::RefWentBack { .. },
                ..
            } => continue,
            Note::Remote {
                remote,
                event: event @ LaneEvent::Misleading { .. },
            } => {
                let text = without_credentials(&describe_lane_event(&event, &remote));
                findings.push(AuditFinding::new(FindingKind::Shadow, text));
                continue;
            }
            Note::Remote {
                remote,
                event: event @ LaneEvent::AfterRemoval { .. },
            } => describe_lane_event(&event, &remote),
            Note::Remote { remote, event } => {
                damage.push(without_credentials(&describe_lane_event(&event, &remote)));
                continue;
            }
            Note::BadLane { name, reject } => {
                damage.push(format!("{name}: {reject}"));
                continue;
            }
            Note::ReplaceRefs | Note::Grafts => {
                "this clone replaces or grafts commits, so its `git log` is not what was checked"
                    .to_owned()
            }
            Note::ToDo(text) => text,
            _ => continue,
        };
        findings.push(AuditFinding::new(
            FindingKind::Caveat,
            without_credentials(&caveat),
        ));
    }
    if !damage.is_empty() {
        let text = "entries are lost, invalid or out of reach, so later decisions may be missing"
            .to_owned();
        findings.push(
            AuditFinding::new(FindingKind::LedgerDamaged, text)
                .with_details(damage.into_iter().take(SHOWN)),
        );
    }
    if let Some(why) = &fetched.failure {
        let text = format!("this result rests on an earlier copy of the ledger: {why}");
        findings.push(AuditFinding::new(
            FindingKind::NotSynced,
            without_credentials(&text),
        ));
    }
    Ok(findings)
}
