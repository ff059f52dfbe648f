//! Compares what the forge reports for a head with what is expected (`ledger-spec/forge-ci.md`).

use std::time::Duration;

use git_quorum_forge::ci::{self, Policy, Verdict};
use git_quorum_forge::{CheckState, JobLog};

use super::input::Input;
use crate::audit::evidence_line::{MaintainerAct, NoCi};
use crate::backoff::time_between;
use crate::charter::MemberName;
use crate::consensus::head_of_report;
use crate::ledger::{CheckReport, Entry, Statement};
use crate::project::ci::workflows::{Basis, Demand, Expectation};
use crate::service::forge::requests::settings::{CI_CHECK, CiRule, OutsideCi, STATUS};
use crate::service::forge::requests::view::SeenCi;

/// After how long a run that has not started is named with the cure.
const START_TIMEOUT: Duration = Duration::from_secs(300);

const NO_SUCCESS: &str = "No CI has succeeded for this commit. Push a commit that starts it, or \
    ask for a waiver. If the project has no CI, the owner can run `git quorum start --expect ''`.";

/// Where the forge's CI stands for a proposal. All texts are untrusted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Ci {
    Passed {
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
    /// It is empty if nothing in particular is awaited.
    pub names: Vec<String>,
    /// Those of them that somebody must start or approve.
    pub needs_person: Vec<String>,
    /// Sentences that say what to do, once waiting is unlikely to help.
    pub cure: Option<String>,
}

impl Ci {
    /// Returns whether CI lets the request be cleared, with or without a run.
    pub fn is_satisfied(&self) -> bool {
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
    let result = match verdict(input, expectation, seen) {
        Verdict::Failed {
            name,
            state,
            link,
            run,
        } => {
            let log = run.and_then(|run| seen.log_of(&run)).cloned();
            return Ci::Failed {
                name,
                state,
                link,
                log,
            };
        }
        Verdict::Passed { links } => Ci::Passed { links },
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
            } else {
                let mut cure = cure(expectation, &missing, !names.is_empty(), quiet_for);
                if let Some(text) = &mut cure
                    && input.has_peers()
                {
                    *text +=
                        " CI must not use the account of a machine, whose passes do not count.";
                }
                return Ci::Pending(Wait {
                    names,
                    needs_person,
                    cure,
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

fn verdict(input: &Input<'_>, expectation: &Expectation, seen: &SeenCi) -> Verdict {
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
    // A workflow that the owner has not named must appear, but it may skip all of its jobs.
    let started = reports.workflows();
    let mut expected = Vec::from_iter(expectation.awaited.keys().cloned());
    expected.retain(|name| input.settings.expect.contains(name) || !started.contains(name));
    let policy = Policy {
        expected: &expected,
        ignored: &input.settings.ignore,
        own_status: STATUS,
    };
    ci::judge(&policy, &reports)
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
    let silence = Verdict::Pending {
        missing: Vec::new(),
        running: Vec::new(),
        needs_person: Vec::new(),
    };
    // Any stranger can bring a workflow in a fork.
    let requests = input.view.requests.values();
    let admitted = requests.filter(|it| !it.request.is_fork || !input.proposals_of(it).is_empty());
    let mut heads = admitted.filter_map(|it| input.view.ci.get(&it.head));
    input.settings.outside_ci == OutsideCi::Seen
        || has_reported_ci(input)
        || heads.any(|seen| verdict(input, expectation, seen) != silence)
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

/// Says what to do about CI that has not started. `None` while it may still come by itself.
fn cure(
    expectation: &Expectation,
    missing: &[String],
    awaits_any: bool,
    quiet_for: Duration,
) -> Option<String> {
    let is_overdue = quiet_for >= START_TIMEOUT;
    if is_overdue && !awaits_any {
        return Some(NO_SUCCESS.to_owned());
    }
    let bases = expectation
        .awaited
        .iter()
        .filter(|(name, _)| missing.contains(name));
    let (name, basis) = bases.min_by_key(|(_, basis)| !matches!(basis, Basis::Unreadable(_)))?;
    let advice = match basis {
        Basis::Unreadable(text) => return Some(text.clone()),
        _ if !is_overdue => return None,
        Basis::Trigger => {
            "Check that the workflow is enabled and valid, that the request has no conflict, and \
             that the commit's message does not skip CI. Then push again, or ask for a waiver."
        }
        Basis::PathsOfPush => {
            "It runs only if the last push changes one of its paths. Give it the trigger \
             `pull_request`, or ask for a waiver."
        }
        Basis::NewOnTarget => {
            "Its triggers are newer than this branch, so update the branch from its target."
        }
        Basis::NameOnly => {
            "Start it, or ask for a waiver. If it no longer exists, the owner can add the name to \
             the list in `git quorum start --ignore-ci LIST`."
        }
    };
    Some(format!("{name} has not started. {advice}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_run_gets_its_cure_after_five_minutes_and_a_broken_file_at_once() {
        let names = ["a.yml".to_owned(), "b.yml".to_owned()];
        let bases = [
            Basis::NewOnTarget,
            Basis::Unreadable("Repair it.".to_owned()),
        ];
        let expectation = Expectation {
            awaited: names.iter().cloned().zip(bases).collect(),
            ..Expectation::default()
        };
        let after = |seconds, missing: &[String], awaits_any| {
            cure(
                &expectation,
                missing,
                awaits_any,
                Duration::from_secs(seconds),
            )
        };
        assert_eq!(after(0, &names, true).unwrap(), "Repair it.");
        assert_eq!(after(299, &names[..1], true), None);
        assert!(
            after(300, &names[..1], true)
                .unwrap()
                .starts_with("a.yml has not started. Its")
        );
        assert_eq!(after(300, &[], true), None, "it is running");
        assert_eq!(after(299, &[], false), None);
        assert_eq!(after(300, &[], false).unwrap(), NO_SUCCESS);
    }
}
