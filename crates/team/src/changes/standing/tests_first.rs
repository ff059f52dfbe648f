//! Keeps a change off an approver's agenda until its tests have passed, because its author will
//! replace a change that fails (`ledger-spec/duties.md`, "An approver reads last").

use git_quorum_core::charter::MemberName;

use super::proposal::ProposalView;
use crate::approver::is_approver;
use crate::changes::checks::disputes::disputes;
use crate::changes::checks::no_result::could_not_check;
use crate::changes::versions::blocker::Blocker;
use crate::changes::versions::stacks::is_tested_as_it_is;
use crate::session::Session;
use crate::session::test_settings::tests_unapproved_here;
use crate::session::watch_mark::given_up;
use crate::session::watch_report::running_check;

/// How many seconds a tester gets to begin the run of a new change.
const TIME_TO_BEGIN: u64 = 600;

/// Returns whether a member's review of a change waits for a tester of this clone.
pub(crate) fn awaits_tests(session: &Session, change: &ProposalView, member: &MemberName) -> bool {
    let charter = session.loaded.charter();
    if change.to.is_none() || !charter.is_some_and(|it| is_approver(it, member)) {
        return false;
    }
    if change.status.blocker == Some(Blocker::FailedCheck) {
        return has_undisputed_failure(session, change);
    }
    expects_result(session, change)
}

fn has_undisputed_failure(session: &Session, change: &ProposalView) -> bool {
    let mut testers = change.failures.iter().map(|it| &it.member);
    testers.any(|tester| {
        tests_unapproved_here(&session.repo, tester)
            && disputes(&session.loaded.tally, change.id, tester).is_empty()
    })
}

/// Returns whether a tester is about to report on a check that no version has passed yet.
fn expects_result(session: &Session, change: &ProposalView) -> bool {
    let tally = &session.loaded.tally;
    let (Some(charter), Some(report)) = (session.loaded.charter(), tally.report(change.id)) else {
        return false;
    };
    if !is_tested_as_it_is(tally, change.id) || could_not_check(tally, change.id, &report).is_some()
    {
        return false;
    }
    for check in tally.due_checks(&report) {
        let mut results = tally
            .versions(change.id)
            .flat_map(|it| tally.check_results(it));
        let has_passed = results.any(|it| it.check == check.name && it.passed);
        // A forge's CI gets only approved code.
        if has_passed || !check.has_command || charter.ci_of(&check.name).is_some() {
            continue;
        }
        let run = (change.id, check.name);
        if check.holders.iter().any(|tester| {
            tests_unapproved_here(&session.repo, tester)
                && !given_up(&session.repo, tester).contains(&run)
                && is_in_time(session, change, tester)
        }) {
            return true;
        }
    }
    false
}

/// Returns whether a tester may still begin its run, or is in a run that began in time.
fn is_in_time(session: &Session, change: &ProposalView, tester: &MemberName) -> bool {
    let Some(proposed) = session.time_of(change.change_id) else {
        return false;
    };
    let begin = match running_check(&session.repo, tester) {
        Some(run) if session.change_id(run.change) == change.change_id => {
            u64::try_from(run.since / 1000).unwrap_or(0)
        }
        _ => session.clock.entry_time(),
    };
    // An entry can claim any time, and one in the future must not hide its change.
    begin.abs_diff(proposed) < TIME_TO_BEGIN
}
