//! What each finding says: one line, and the details below it.

use git_quorum_core::charter::RefName;
use git_quorum_repository::quote::{first_few, without_credentials};
use git_quorum_repository::wording::{counted, fault_kind, fault_rule, fault_sentence, with_and};

use super::incidents::{self, position};
use super::{doubts, handovers, phrases, rules, violations};
use crate::evidence::findings::kind::FindingKind;
use crate::evidence::findings::model::{AuditFinding, Basis, SightedFate};
use crate::evidence::merges::branch::{BranchProblem, RewriteView};
use crate::evidence::records::record::ChangeRecord;
use crate::{Note, SHOWN, describe_lane_event};

/// Says what was found, in one line.
pub fn summary(finding: &AuditFinding) -> String {
    let full_name = finding.name.as_ref().map_or("", RefName::as_str);
    let name = finding.name.as_ref().map_or("", RefName::short);
    match &finding.basis {
        Basis::FailedFetch(why) => without_credentials(&format!(
            "The fetch has failed, so this result is STALE: {why}"
        )),
        _ if finding.kind == FindingKind::NotSynced => format!(
            "run `git quorum sync` before you judge {name}, because `git pull` does not fetch the ledger"
        ),
        Basis::Incident(key, incident, _) => incidents::sentence(key, incident),
        Basis::Sighting { sighted, .. } => incidents::sighting_line(sighted),
        Basis::Doubt(facts) => doubts::sentence(facts, finding.fails()),
        Basis::Violation(violation) => violations::violation(violation),
        Basis::InsideDecision {
            commit,
            decision,
            end,
            is_batch,
            ..
        } => format!(
            "{} is inside the approved {kind} {}. Only the end of that {kind}, {}, was decided and \
             could be tested.",
            commit.short(),
            decision.short(),
            end.short(),
            kind = if *is_batch { "batch" } else { "change" }
        ),
        Basis::Branch(place, problem) => violations::branch_problem(full_name, place, problem),
        Basis::Acknowledgement(it, _) => format!("on {name}, {}", phrases::acknowledgement(it)),
        Basis::OtherStart(start, member, value) => format!(
            "the starts of {name} differ: {} saw it {}, which counts, and {member} saw it {}",
            start.source,
            position(start.value),
            position(*value)
        ),
        Basis::ChangedOldRefs(patterns) => format!(
            "some old refs among {} are not what they were when their protection began",
            with_and(patterns)
        ),
        Basis::Change(record, _) => change(record),
        Basis::RejectedChange {
            rejected,
            carrier: Some(original),
        } if finding.kind == FindingKind::RejectedDuplicate => format!(
            "{}, a later copy of {} by {}, which came into {name}",
            rejection(rejected),
            phrases::quoted_title(original),
            original.author
        ),
        Basis::RejectedChange { rejected, .. } => change(rejected),
        Basis::RejectedElsewhere(rejected) => format!(
            "{} for {}, but {name} has its commit",
            rejection(rejected),
            rejected.name.short()
        ),
        Basis::TestedInBatch(count) => format!(
            "for {} on {name}, the author was among the members that ran the tests, because \
             several changes were tested together",
            counted(*count, "change")
        ),
        Basis::Uncompared(head, _) => phrases::decision(head),
        Basis::Waiting(count) => format!(
            "{name} lacks {}. Either that has yet to land, or the ref was moved back",
            counted(*count, "later approved change")
        ),
        Basis::Charter(head, ..) => charter(finding, phrases::decision(head)),
        Basis::FirstCharter(ledger, _) => charter(
            finding,
            format!("at the handover to ledger {}", ledger.short()),
        ),
        Basis::Fault(fault) => fault_sentence(fault),
        Basis::EarlierLedger(earlier) => handovers::earlier_ledger(earlier),
        Basis::Shadow(shadow) => {
            format!("Git takes {shadow} for the protected {full_name}; delete it")
        }
        Basis::BranchNamedLikeTag => format!(
            "`git clone --branch {name}` takes the branch {name} for the protected tag, and no \
             protected ref contains its commit; delete that branch"
        ),
        Basis::DetachedHead(commit) => format!(
            "new clones check out commit {}, which no protected ref contains, because the \
             server's HEAD names no branch",
            commit.short()
        ),
        Basis::DefaultBranch(branch) => format!(
            "new clones check out {}, which is not protected",
            RefName::shorten(branch)
        ),
        Basis::UnknownRef => format!("neither the ledger nor its repository has {full_name}"),
        Basis::Note(it) => note(it),
        Basis::Damage(_) => {
            "entries are lost, invalid or out of reach, so later decisions may be missing"
                .to_owned()
        }
        Basis::Miscount => {
            "the counts of decisions do not add up, so this report may lack some".to_owned()
        }
        Basis::Reported(text, _) => text.clone(),
    }
}

/// Returns the further lines of a finding, without those that the record of its change has.
pub fn details(finding: &AuditFinding) -> Vec<String> {
    match &finding.basis {
        // An old copy of the ledger accuses no commit.
        Basis::Incident(_, incident, _) if finding.kind == FindingKind::NotSynced => {
            incidents::signed_sightings(incident)
        }
        _ if finding.kind == FindingKind::RulesChanged => Vec::new(),
        Basis::Incident(key, incident, content) => incidents::details(key, incident, content),
        Basis::Sighting {
            sighted,
            content,
            fate,
        } => {
            let mut lines = phrases::content_lines(content);
            lines.extend(
                fate.as_ref()
                    .map(|it| fate_of_sighted(sighted.name.short(), it)),
            );
            lines
        }
        Basis::Branch(_, BranchProblem::Rewritten(RewriteView { lost, .. }))
        | Basis::Acknowledgement(_, lost)
            if !lost.shown.is_empty() =>
        {
            vec![phrases::lost(lost)]
        }
        Basis::Doubt(facts) => doubts::details(facts),
        Basis::Change(_, Some(why)) | Basis::Uncompared(_, why) => {
            vec![format!(
                "not compared with its commits: {}",
                violations::uncompared(why)
            )]
        }
        Basis::RejectedChange {
            carrier: Some(carrier),
            ..
        } => {
            let title = phrases::quoted_title(carrier);
            vec![format!("it came in with {title} by {}", carrier.author)]
        }
        Basis::Charter(_, changes, Some(overridden)) => {
            let mut lines = rules::override_lines(overridden);
            let weakenings = changes.iter().filter(|it| it.protects_less());
            lines.extend(weakenings.map(rules::phrase));
            lines
        }
        Basis::Charter(_, changes, None) | Basis::FirstCharter(_, changes) => {
            changes.iter().map(rules::phrase).collect()
        }
        Basis::Fault(fault) => vec![format!(
            "fault {}, {} ({}); for the proof: git quorum faults",
            fault.id.short(),
            fault_kind(fault.kind),
            fault_rule(fault)
        )],
        Basis::EarlierLedger(earlier) => {
            let mut lines = handovers::accusations(earlier);
            lines.extend(handovers::missing_evidence(earlier));
            lines.truncate(SHOWN);
            lines
        }
        Basis::Damage(notes) => notes.iter().take(SHOWN).map(note).collect(),
        Basis::Reported(_, details) => details.clone(),
        _ => Vec::new(),
    }
}

fn change(record: &ChangeRecord) -> String {
    format!(
        "{} by {}, {}, {} on {}",
        phrases::quoted_title(record),
        record.author,
        phrases::day(&record.time),
        phrases::commit(record),
        record.name.short()
    )
}

fn rejection(record: &ChangeRecord) -> String {
    format!(
        "{} rejected {} by {}",
        with_and(record.rejections.iter().map(|it| &it.member)),
        phrases::quoted_title(record),
        record.author
    )
}

/// A report gives a note only one line, so that line quotes the changes.
fn charter(finding: &AuditFinding, subject: String) -> String {
    if finding.kind != FindingKind::RulesChanged {
        return subject;
    }
    let mut phrases = Vec::new();
    if let Basis::Charter(_, _, Some(overridden)) = &finding.basis {
        phrases.push(rules::owners_override(overridden));
    }
    if let Basis::Charter(_, changes, _) | Basis::FirstCharter(_, changes) = &finding.basis {
        phrases.extend(changes.iter().map(rules::phrase));
    }
    format!("{subject}: {}", phrases.join("; "))
}

fn fate_of_sighted(name: &str, fate: &SightedFate) -> String {
    match fate {
        SightedFate::Kept => {
            format!("it is still on {name}, and any approval came only afterwards")
        }
        SightedFate::Gone => format!("{name} no longer has it"),
        SightedFate::Partly(kept) => format!(
            "of these commits, {name} still has only {}, and any approval came only afterwards",
            first_few(kept.iter().map(|it| it.short()), phrases::NAMED)
        ),
    }
}

fn note(note: &Note) -> String {
    match note {
        Note::Remote { remote, event } => without_credentials(&describe_lane_event(event, remote)),
        Note::BadLane { name, reject } => format!("{name}: {reject}"),
        Note::ToDo(text) => without_credentials(text),
        Note::ReplaceRefs | Note::Grafts => {
            "this clone replaces or grafts commits, so its `git log` is not what was checked"
                .to_owned()
        }
        // No other note becomes a finding.
        _ => String::new(),
    }
}
