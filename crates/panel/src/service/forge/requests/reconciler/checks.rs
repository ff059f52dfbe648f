//! The forge's CI as a check, and the checks that a panel cannot run.

use git_quorum_forge::CheckState;

use super::cause::Cause;
pub(super) use super::ci_state::Ci;
use git_quorum_audit::evidence_line::{EvidenceLine, NoCi};
use git_quorum_core::consensus::{ConditionKind, ConditionReport, ProposalReport, head_evidence};
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{CheckReport, Statement, limits};
use git_quorum_forge_ci::workflows::Versions;
use git_quorum_repository::backoff::time_between;
use git_quorum_repository::wording::{and_more, with_commas};
use git_quorum_team::Result;
use git_quorum_team::changes::checks::failures::signed_report;
use git_quorum_team::changes::versions::notices::needs_person;
use git_quorum_team::logs::{MaskedLog, log_line};

use super::ci_state::{self, Wait, is_waiver};
use super::input::Input;
use super::plan::Planning;
use super::untrusted;
use crate::service::forge::requests::settings::{CI_CHECK, CiRule};
use crate::service::forge::requests::view::SeenRequest;
use crate::service::state::request::CiHold;

/// How many runs a report names as passed, and as skipped.
const NAMED: usize = 20;

/// Plans the report on the CI of a request's head, and returns where that CI stands.
///
/// The plan must already list the proposal as live.
pub(super) fn advance(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    report: &ProposalReport,
) -> Ci {
    let ci = advance_checks(planning, seen, report, None);
    if matches!(ci, Ci::Failed { .. }) && ci_check(report).is_none() {
        // No report can record the failure, so only a revocation ends the clearance.
        planning.ended.insert(report.id, Cause::CheckFailed);
    }
    ci
}

/// Plans the reports for a follow-up. CI must have passed on the merged head, and must not have
/// failed on the commit of the merge.
pub(super) fn advance_follow_up(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    report: &ProposalReport,
    after: Oid,
) -> Ci {
    advance_checks(planning, seen, report, Some(after))
}

/// `merge` is the commit of the merge if the proposal is a follow-up.
fn advance_checks(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    report: &ProposalReport,
    merge: Option<Oid>,
) -> Ci {
    refer_checks_of_fork(planning, seen, report);
    let check = ci_check(report);
    let mut passed_by = check.into_iter().flat_map(|it| &it.by);
    if passed_by.any(|it| planning.input.charter.may_override(it))
        || own_report(planning, report).is_some_and(is_waiver)
    {
        return Ci::Waived;
    }
    planning.plan.commits.insert(seen.head);
    planning.plan.commits.extend(merge);
    let mut ci = state_of(planning, seen, report, merge).unwrap_or_else(|error| {
        planning.fail(seen, error);
        Ci::Pending(Wait::default())
    });
    let mut failure_log = None;
    let (text, evidence) = match &mut ci {
        Ci::Passed {
            passed,
            skipped,
            links,
        } => describe_pass(passed, skipped, links),
        Ci::NothingRan(why) => (
            format!("No CI ran, because {}.", why.reason()),
            vec![EvidenceLine::NoCi(*why).text()],
        ),
        Ci::Failed {
            name,
            state,
            link,
            log,
        } => {
            let mut text = failure_text(name, *state);
            if let Some(log) = log {
                let masked = failure_log.insert(MaskedLog::of_forge(&log.tail));
                let job = untrusted::title(&log.job);
                text += &format!("\nIn the job {job}.\n{}", log_line(masked.digest()));
            }
            (text, web_links(link.as_slice()))
        }
        Ci::Pending(wait) => {
            wait.overdue = keep_waiting(planning, seen, report, wait);
            return ci;
        }
        Ci::Waived => return ci,
    };
    if let Some(check) = check {
        let head = merge.is_none().then_some(seen.head);
        if own_report(planning, report).is_none_or(|old| old.passed) {
            planning.plan.logs.extend(failure_log);
        }
        sign_report(
            planning,
            (report, check),
            head,
            (ci.is_satisfied(), text),
            &evidence,
        );
    }
    ci
}

fn state_of(
    planning: &Planning<'_>,
    seen: &SeenRequest,
    report: &ProposalReport,
    merge: Option<Oid>,
) -> Result<Ci> {
    let input = planning.input;
    let unread = Ci::Pending(Wait::default());
    let (Some(live), Some(on_head)) = (
        planning.plan.live.get(&report.id),
        input.view.ci.get(&seen.head),
    ) else {
        return Ok(unread);
    };
    let base = live.checked.base;
    let commits = Versions {
        target: if merge.is_some() { base } else { input.value },
        base,
        head: merge.unwrap_or(seen.head),
    };
    let mut expectation = input
        .history
        .expected_ci(input.settings, &seen.request, commits)?;
    // Without the check, nobody could waive a run that never comes.
    let rule = ci_check(report).map_or(CiRule::Nothing, |_| input.settings.ci_rule());
    let ci = ci_state::judge(
        input,
        rule,
        &expectation,
        on_head,
        own_report(planning, report),
    );
    let Some(merge) = merge else {
        return Ok(ci);
    };
    let Some(on_merge) = input.view.ci.get(&merge) else {
        return Ok(unread);
    };
    expectation.awaited.clear();
    match ci_state::judge(input, CiRule::Nothing, &expectation, on_merge, None) {
        failure @ Ci::Failed { .. } => Ok(failure),
        _ => Ok(ci),
    }
}

/// Has each poll read the head's CI until the timeout. After that, returns why a person must decide.
fn keep_waiting(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    report: &ProposalReport,
    wait: &Wait,
) -> Option<String> {
    let input = planning.input;
    let why = why_stuck(wait, seen.head);
    let ci = input.view.ci.get(&seen.head);
    // A restart forgets the time, but must not take back what the panel has signed.
    let is_late = ci
        .is_some_and(|it| time_between(it.since, input.now) >= input.settings.ci_timeout())
        || needs_person(input.tally, report.id).is_some_and(|it| it.ends_with(&why));
    // The author of a local change waits in a clone, and does not see the page.
    let is_unseen = wait.hold.is_some() && input.is_local_change(report.id);
    if (is_late || is_unseen) && input.tally.is_reviewed(report.id) {
        planning.leave_to_owner(report.id, &why);
    }
    if is_late {
        return Some(why);
    }
    planning.plan.awaited_ci.insert(seen.head);
    None
}

fn why_stuck(wait: &Wait, head: Oid) -> String {
    let names = with_commas(&wait.names);
    let cause = match wait.hold {
        Some(CiHold::NeedsWriter) => format!("somebody must start or approve {names}"),
        Some(CiHold::Skipped) => format!("CI has skipped {names}"),
        None if names.is_empty() => "no CI has succeeded, so it needs a waiver".to_owned(),
        None => format!("the forge's CI has had no result for too long ({names})"),
    };
    untrusted::title(&format!("at {:.7}, {cause}", head.to_string()))
}

/// Returns the check that stands for the forge's CI. A charter of 0.4.0 may have none.
pub(super) fn ci_check(report: &ProposalReport) -> Option<&ConditionReport> {
    checks_of(report).find(|it| is_ci(it))
}

/// Returns the panel's last report on the CI of the present head, whether planned or signed.
pub(super) fn own_report<'a>(
    planning: &'a Planning<'_>,
    report: &ProposalReport,
) -> Option<&'a CheckReport> {
    let input = planning.input;
    for statement in planning
        .plan
        .statements
        .get(input.proposer)
        .into_iter()
        .flatten()
    {
        if let Statement::Check(planned) = statement
            && planned.proposal == report.id
        {
            return Some(planned);
        }
    }
    let mut results = report.checks.iter();
    let own = results.find(|it| it.check.as_str() == CI_CHECK && it.member == *input.proposer)?;
    signed_report(input.tally, report.id, own)
}

/// Plans a report on the forge's CI, unless it adds nothing to the panel's last one.
pub(super) fn sign_report(
    planning: &mut Planning<'_>,
    (report, check): (&ProposalReport, &ConditionReport),
    head: Option<Oid>,
    (passed, text): (bool, String),
    evidence: &[String],
) {
    let proposer = planning.input.proposer;
    let Some(name) = check.name.clone() else {
        return;
    };
    let is_holder = check.by.contains(proposer)
        || check.missing.contains(proposer)
        || check.taken_back.contains(proposer);
    let items = evidence.iter().map(|item| untrusted::evidence(item));
    let new = CheckReport {
        evidence: head
            .map(head_evidence)
            .into_iter()
            .chain(items)
            .take(limits::EVIDENCE)
            .collect(),
        log: None,
        name,
        passed,
        proposal: report.id,
        text,
    };
    if is_holder && own_report(planning, report).is_none_or(|old| adds_to(&new, old)) {
        planning.sign(proposer, new);
    }
}

/// A pass follows a pass only to record a waiver, or that CI has run after all.
fn adds_to(new: &CheckReport, old: &CheckReport) -> bool {
    new.passed != old.passed
        || (is_waiver(new) && !is_waiver(old))
        || (NoCi::of(&old.evidence).is_some() && NoCi::of(&new.evidence).is_none())
}

/// Returns the text and the evidence of a pass.
fn describe_pass(passed: &[String], skipped: &[String], links: &[String]) -> (String, Vec<String>) {
    let list = |names: &[String]| {
        let shown = with_commas(names.iter().take(NAMED));
        untrusted::evidence(&(shown + &and_more(names.len().saturating_sub(NAMED))))
    };
    let mut text = format!("Passed: {}.", list(passed));
    let mut evidence = vec![EvidenceLine::CiPassed(&list(passed)).text()];
    if !skipped.is_empty() {
        text += &format!(" Skipped: {}.", list(skipped));
        evidence.push(EvidenceLine::CiSkipped(&list(skipped)).text());
    }
    evidence.extend(web_links(links));
    (text, evidence)
}

/// Whoever posts a status chooses its link, which must not read as another kind of evidence.
fn web_links(links: &[String]) -> Vec<String> {
    links
        .iter()
        .filter(|it| it.starts_with("http"))
        .cloned()
        .collect()
}

fn failure_text(name: &str, state: CheckState) -> String {
    let ending = match state {
        CheckState::Cancelled => "was cancelled",
        CheckState::Skipped => "was skipped, although it is expected",
        _ => "failed",
    };
    format!("{} {ending}.", untrusted::title(name))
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
