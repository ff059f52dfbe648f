//! The forge's CI as a check, and the checks that a panel cannot run.

use git_quorum_forge::CheckState;
use git_quorum_forge::ci::Verdict;

use super::input::Input;
use super::plan::Planning;
use super::untrusted;
use crate::backoff::time_between;
use crate::consensus::{ConditionKind, ConditionReport, ProposalReport, head_evidence};
use crate::id::Oid;
use crate::ledger::{CheckReport, limits};
use crate::service::forge::requests::settings::CI_CHECK;
use crate::service::forge::requests::view::{SeenCi, SeenRequest};

/// Where the forge's CI stands for a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Ci {
    /// It has passed, is waived, or is no check of the charter.
    Passed,
    Failed {
        name: String,
        link: Option<String>,
    },
    /// It has no result. The text names what is missing.
    Pending(String),
}

impl Ci {
    pub fn has_passed(&self) -> bool {
        *self == Self::Passed
    }
}

/// Plans the report on the CI of a request's head, and returns where that CI stands.
pub(super) fn advance(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    report: &ProposalReport,
) -> Ci {
    refer_checks_of_fork(planning, seen, report);
    advance_ci(planning, report, &[seen.head], Some(seen.head))
}

/// Plans the reports for a follow-up. CI must have passed on the merged head, and must not have
/// failed on the commit of the merge.
pub(super) fn advance_follow_up(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    report: &ProposalReport,
    after: Oid,
) {
    refer_checks_of_fork(planning, seen, report);
    advance_ci(planning, report, &[seen.head, after], None);
}

/// Reports the verdict on the first of `commits`, unless CI has failed on another one. The report
/// names `head`.
fn advance_ci(
    planning: &mut Planning<'_>,
    report: &ProposalReport,
    commits: &[Oid],
    head: Option<Oid>,
) -> Ci {
    let input = planning.input;
    let Some(check) = checks_of(report).find(|it| is_ci(it)) else {
        return Ci::Passed;
    };
    if check.by.iter().any(|it| input.charter.may_override(it)) {
        return Ci::Passed;
    }
    planning.plan.commits.extend(commits);
    let known = commits.iter().map(|it| input.view.ci.get(it));
    let known: Vec<&SeenCi> = known.collect::<Option<_>>().unwrap_or_default();
    let failed = known
        .iter()
        .find(|it| matches!(it.verdict, Verdict::Failed { .. }));
    let Some(ci) = failed.or(known.first()) else {
        return Ci::Pending(String::new());
    };
    match &ci.verdict {
        Verdict::Passed { links } => {
            let text = "The forge's CI has passed.".to_owned();
            sign_report(planning, (report, check), head, (true, text), links);
            Ci::Passed
        }
        Verdict::Failed {
            name, state, link, ..
        } => {
            let text = failure_text(name, *state, ci);
            sign_report(
                planning,
                (report, check),
                head,
                (false, text),
                link.as_slice(),
            );
            Ci::Failed {
                name: name.clone(),
                link: link.clone(),
            }
        }
        Verdict::Pending {
            missing,
            running,
            needs_person,
        } => {
            let names = [&missing[..], running, needs_person].concat().join(", ");
            let is_late = time_between(ci.since, input.now) >= input.settings.ci_timeout();
            if input.tally.is_reviewed(report.id) && (is_late || !needs_person.is_empty()) {
                let why = if needs_person.is_empty() {
                    format!("the forge's CI has had no result for too long ({names})")
                } else {
                    format!("somebody must start or approve {}", needs_person.join(", "))
                };
                planning.leave_to_owner(report.id, &untrusted::title(&why));
            }
            Ci::Pending(names)
        }
    }
}

fn sign_report(
    planning: &mut Planning<'_>,
    (report, check): (&ProposalReport, &ConditionReport),
    head: Option<Oid>,
    (passed, text): (bool, String),
    links: &[String],
) {
    let proposer = planning.input.proposer;
    let Some(name) = check.name.clone() else {
        return;
    };
    let is_holder = check.by.contains(proposer)
        || check.missing.contains(proposer)
        || check.taken_back.contains(proposer);
    let mut earlier = report.checks.iter();
    if !is_holder
        || earlier.any(|it| it.check == name && it.member == *proposer && it.passed == passed)
    {
        return;
    }
    let links = links.iter().map(|link| untrusted::evidence(link));
    let evidence = head.map(head_evidence).into_iter().chain(links);
    let report = CheckReport {
        evidence: evidence.take(limits::EVIDENCE).collect(),
        log: None,
        name,
        passed,
        proposal: report.id,
        text,
    };
    planning.sign(proposer, report);
}

fn failure_text(name: &str, state: CheckState, ci: &SeenCi) -> String {
    let ending = match state {
        CheckState::Cancelled => "was cancelled",
        CheckState::Skipped => "was skipped, although it is expected",
        _ => "failed",
    };
    let mut text = format!("{} {ending}.", untrusted::title(name));
    if let Some(log) = &ci.log {
        let job = untrusted::title(&log.job);
        text += &format!(
            "\nThe log of {job} ends with:\n{}",
            untrusted::text(&log.tail)
        );
    }
    text
}

/// No job runs the code of a fork, so only the owner can waive a check with a command.
fn refer_checks_of_fork(planning: &mut Planning<'_>, seen: &SeenRequest, report: &ProposalReport) {
    let tally = planning.input.tally;
    if seen.request.is_fork
        && tally.is_reviewed(report.id)
        && let Some(due) = tally.due_checks(report).iter().find(|it| it.has_command)
    {
        let why = format!("it comes from a fork, so {} does not run here", due.name);
        planning.leave_to_owner(report.id, &why);
    }
}

/// Returns whether each check that a head lacks can still pass. A failure of the forge's CI is final,
/// because nobody else runs it.
pub(super) fn can_pass(input: &Input<'_>, report: &ProposalReport) -> bool {
    let due = input.tally.due_checks(report);
    checks_of(report).filter(|it| !it.satisfied).all(|check| {
        let mut failures = Vec::from_iter(&report.checks);
        failures.retain(|it| !it.passed && check.name.as_ref() == Some(&it.check));
        let is_final = is_ci(check) && failures.iter().any(|it| it.member == *input.proposer);
        let is_due = due.iter().any(|it| check.name.as_ref() == Some(&it.name));
        failures.is_empty() || (is_due && !is_final)
    })
}

/// Returns whether the panel has retracted its pass of the forge's CI twice. No later pass counts
/// then, so only a new proposal can clear the request.
pub(super) fn is_ci_over(input: &Input<'_>, report: &ProposalReport) -> bool {
    checks_of(report).any(|check| {
        is_ci(check)
            && !check.satisfied
            && check.taken_back.contains(input.proposer)
            && !check.missing.contains(input.proposer)
    })
}

/// Returns whether a proposal has passed every check but the forge's CI.
pub(super) fn have_others_passed(report: &ProposalReport) -> bool {
    checks_of(report).all(|check| check.satisfied || is_ci(check))
}

/// Returns the name of a check that a head lacks, and that somebody reports as failed.
pub(super) fn failed_check(report: &ProposalReport) -> Option<&str> {
    let mut failures = report.checks.iter().filter(|it| !it.passed);
    let failure = failures.find(|failure| {
        let mut lacking = checks_of(report).filter(|it| !it.satisfied && !is_ci(it));
        lacking.any(|it| it.name.as_ref() == Some(&failure.check))
    });
    Some(failure?.check.as_str())
}

fn checks_of(report: &ProposalReport) -> impl Iterator<Item = &ConditionReport> {
    let conditions = report.conditions.iter();
    conditions.filter(|it| it.kind == ConditionKind::Check)
}

fn is_ci(check: &ConditionReport) -> bool {
    check
        .name
        .as_ref()
        .is_some_and(|it| it.as_str() == CI_CHECK)
}
