//! Compares what the forge reports for a head with what is expected (`ledger-spec/forge-ci.md`).

use git_quorum_audit::evidence_line::{MaintainerAct, NoCi};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::head_of_report;
use git_quorum_core::ledger::{CheckReport, Entry, Statement};
use git_quorum_forge::ci::{self, Blame, Policy, Reports, Verdict};
use git_quorum_forge::{CheckState, JobLog};
use git_quorum_forge_ci::workflows::{Demand, Expectation};
use git_quorum_repository::backoff::time_between;

use super::cure::Cure;
use super::input::Input;
use crate::service::forge::requests::settings::{CI_CHECK, CiRule, OutsideCi, STATUS};
use crate::service::forge::requests::view::{FailedRun, SeenCi};
use crate::service::state::request::CiHold;

/// Where the forge's CI stands for a proposal. All texts are untrusted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Ci {
    Passed {
        passed: Vec<String>,
        skipped: Vec<String>,
        /// The pages of what has succeeded.
        links: Vec<String>,
    },
    /// The head needs no run.
    NothingRan(NoCi),
    /// An owner or a maintainer has waived it.
    Waived,
    Failed {
        name: String,
        /// Whether it failed, was cancelled, or was skipped although the owner has named it.
        state: CheckState,
        link: Option<String>,
        /// The lines that lead up to the error.
        log: Option<JobLog>,
    },
    Pending(Wait),
}

/// What has no result yet.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Wait {
    /// It is empty if nothing in particular is awaited. With a hold, it has only what is held.
    pub names: Vec<String>,
    pub hold: Option<CiHold>,
    /// What to do about a run that has not started, once waiting is unlikely to help.
    pub cure: Option<Cure>,
    /// Why a person must decide. `None` before the timeout.
    pub overdue: Option<String>,
}

impl Ci {
    /// Returns whether CI lets the request be cleared, with or without a run.
    pub(crate) fn is_satisfied(&self) -> bool {
        matches!(
            self,
            Self::Passed { .. } | Self::NothingRan(_) | Self::Waived
        )
    }
}

/// Judges a head. `signed` is the panel's last report on it.
pub(super) fn judge(
    input: &Input<'_>,
    rule: CiRule,
    expectation: &Expectation,
    seen: &SeenCi,
    signed: Option<&CheckReport>,
) -> Ci {
    // Running a failed workflow again must not clear the head before there is a result.
    let has_failed = signed.map_or(seen.has_failed, |it| !it.passed);
    let quiet_for = time_between(seen.names_since, seen.read_at);
    let Results {
        verdict,
        passed,
        skipped,
    } = results(input, expectation, seen);
    let awaited = &expectation.awaited;
    let lacks_run = rule != CiRule::Nothing
        && !awaited.is_empty()
        && awaited.keys().all(|it| skipped.contains(it))
        && (input.settings.require_run || is_silent(&verdict));
    let result = match verdict {
        Verdict::Failed {
            name,
            state,
            link,
            run,
        } => {
            let mut log = None;
            if let Some(failed) = seen
                .failed
                .as_ref()
                .filter(|it| Some(&it.run) == run.as_ref())
                && state != CheckState::Skipped
            {
                let blame = blame_for(failed, expectation);
                if !blame.is_of_author() {
                    return held(vec![name], CiHold::NeedsWriter);
                }
                log = blame.job().map(|job| JobLog {
                    job: job.name.clone(),
                    tail: failed.logs.get(&job.id).cloned().unwrap_or_default(),
                });
            }
            return Ci::Failed {
                name,
                state,
                link,
                log,
            };
        }
        _ if lacks_run => return held(awaited.keys().cloned().collect(), CiHold::Skipped),
        Verdict::Passed { links } => Ci::Passed {
            passed,
            skipped,
            links,
        },
        Verdict::Pending {
            missing,
            running,
            needs_person,
        } => {
            let names = [&missing[..], &running, &needs_person].concat();
            if rule == CiRule::Nothing && (names.is_empty() || !has_failed) {
                Ci::NothingRan(NoCi::NotAwaited)
            } else if names.is_empty()
                && let Some(reason) = exception(input, expectation)
            {
                Ci::NothingRan(reason)
            } else if !needs_person.is_empty() {
                return held(needs_person, CiHold::NeedsWriter);
            } else {
                return Ci::Pending(Wait {
                    cure: Cure::of(expectation, &missing, !names.is_empty(), quiet_for),
                    names,
                    ..Wait::default()
                });
            }
        }
    };
    // Only the first report waits, so that a restart takes no green status away.
    let may_get_more = rule == CiRule::Workflows
        && input.settings.outside_ci != OutsideCi::Named
        && signed.is_none()
        && quiet_for < input.settings.settling_time();
    if may_get_more {
        Ci::Pending(Wait::default())
    } else {
        result
    }
}

fn blame_for<'a>(failed: &'a FailedRun, expectation: &Expectation) -> Blame<'a> {
    let file = &failed.run.workflow;
    let declared = expectation.jobs.get(file).cloned().unwrap_or_default();
    let is_edited = expectation.edited.contains(file);
    Blame::of(&failed.jobs, |job| declared.rules_of(job), is_edited)
}

fn held(names: Vec<String>, hold: CiHold) -> Ci {
    Ci::Pending(Wait {
        names,
        hold: Some(hold),
        ..Wait::default()
    })
}

/// What counts of the reports on a head.
struct Results {
    verdict: Verdict,
    passed: Vec<String>,
    skipped: Vec<String>,
}

/// Returns the reports on a head, in which a run that says nothing about it is skipped.
fn telling_reports(input: &Input<'_>, expectation: &Expectation, seen: &SeenCi) -> Reports {
    let mut reports = seen.reports.clone();
    if seen.hides_runs {
        // An ignored job shows that its workflow has started, and nothing more.
        for status in &mut reports.statuses {
            if input.settings.ignore.contains(&status.context) {
                status.state = CheckState::Skipped;
            }
        }
        reports.runs = ci::runs_of_jobs(&reports.statuses, &expectation.titles);
    }
    for run in &mut reports.runs {
        let is_from_closing = run.event != "push" && expectation.on_closing.contains(&run.workflow);
        let proves_nothing =
            run.state == CheckState::Success && expectation.chores.contains(&run.workflow);
        if is_from_closing || proves_nothing {
            // The run stays in the list, so that its jobs do not count as outside CI.
            run.state = CheckState::Skipped;
        }
    }
    reports
}

fn results(input: &Input<'_>, expectation: &Expectation, seen: &SeenCi) -> Results {
    let reports = telling_reports(input, expectation, seen);
    // A workflow that the owner has not named must appear, but it may skip all of its jobs.
    let started = reports.workflows();
    let mut expected = Vec::from_iter(expectation.awaited.keys().cloned());
    expected.retain(|name| input.settings.expect.contains(name) || !started.contains(name));
    let policy = Policy {
        expected: &expected,
        ignored: &expectation.ignored,
        own_status: STATUS,
    };
    let mut skipped = ci::names_in_state(&policy, &reports, CheckState::Skipped);
    skipped.retain(|name| {
        let is_set_aside =
            expectation.chores.contains(name) || expectation.on_closing.contains(name);
        !is_set_aside || expectation.awaited.contains_key(name)
    });
    Results {
        verdict: ci::judge(&policy, &reports),
        passed: ci::names_in_state(&policy, &reports, CheckState::Success),
        skipped,
    }
}

/// Returns whether nothing has succeeded or failed, and nothing is still to come.
fn is_silent(verdict: &Verdict) -> bool {
    let silence = Verdict::Pending {
        missing: Vec::new(),
        running: Vec::new(),
        needs_person: Vec::new(),
    };
    *verdict == silence
}

/// Returns why a head on which nothing is missing or running needs no success.
fn exception(input: &Input<'_>, expectation: &Expectation) -> Option<NoCi> {
    match expectation.demand {
        _ if !expectation.awaited.is_empty() => None,
        Demand::Filtered => Some(NoCi::Filtered),
        Demand::NoWorkflow if !has_shown_ci(input, expectation) => Some(NoCi::NoneSoFar),
        Demand::NoWorkflow | Demand::Run => None,
    }
}

/// Returns whether any request is known to have had CI. `expectation` must await nothing.
fn has_shown_ci(input: &Input<'_>, expectation: &Expectation) -> bool {
    // Any stranger can bring a workflow in a fork.
    let requests = input.view.requests.values();
    let admitted = requests.filter(|it| !it.request.is_fork || !input.proposals_of(it).is_empty());
    let mut heads = admitted.filter_map(|it| input.view.ci.get(&it.head));
    input.settings.outside_ci == OutsideCi::Seen
        || has_reported_ci(input)
        || heads.any(|seen| !is_silent(&results(input, expectation, seen).verdict))
}

/// Asks the panel's last report on any head. That is enough, because each report which says that
/// the project has shown no CI has asked the one before it.
///
/// A new machine has none, and asks what the others had reported before the present charter.
fn has_reported_ci(input: &Input<'_>) -> bool {
    let charter = input.tally.charter_in_force();
    last_report_shows_ci(lane_of(input, input.proposer)).unwrap_or_else(|| {
        input.machines().iter().any(|machine| {
            let earlier = lane_of(input, machine.witness).filter(|it| it.charter != charter);
            last_report_shows_ci(earlier) == Some(true)
        })
    })
}

/// Returns a member's entries, the newest first.
fn lane_of<'a>(input: &Input<'a>, member: &MemberName) -> impl Iterator<Item = &'a Entry> {
    let dag = input.tally.dag();
    let last = dag.tips(member).last().map(|it| dag.entry(*it));
    std::iter::successors(last, |entry| {
        let mut parents = entry.parents.iter().map(|it| dag.entry(*it));
        parents.find(|it| it.member == entry.member && it.seq + 1 == entry.seq)
    })
}

/// Returns `None` if the entries have no report on a head.
fn last_report_shows_ci<'a>(lane: impl Iterator<Item = &'a Entry>) -> Option<bool> {
    for statement in lane.flat_map(|entry| entry.statements.iter().rev()) {
        if let Statement::Check(report) = statement
            && report.name.as_str() == CI_CHECK
            && head_of_report(report).is_some()
            && !is_waiver(report)
        {
            return Some(matches!(
                NoCi::of(&report.evidence),
                None | Some(NoCi::Filtered)
            ));
        }
    }
    None
}

/// Returns whether a report of the panel passes on a maintainer's word.
pub(super) fn is_waiver(report: &CheckReport) -> bool {
    report.passed && !MaintainerAct::all_in(&report.evidence).is_empty()
}
