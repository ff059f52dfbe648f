//! Holds an approver's review back until the tests have passed, because the author will replace a
//! change that fails (`ledger-spec/duties.md`, "An approver reads last").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ProposalReport, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::charter_in_force;

use super::facts::{ChangeFacts, MachineFacts};
use super::status::Status;
use super::turn::{Due, Duty};
use super::value::Standing;
use crate::changes::checks::disputes::disputes;
use crate::changes::checks::failures::failed_checks;
use crate::changes::checks::no_result::could_not_check;
use crate::changes::versions::outsiders::has_unapproved_outside_code;
use crate::changes::versions::stacks::is_tested_as_it_is;

/// Returns the runs that the review waits for. There are none after a failure, because it is then the
/// author's turn. `None` if the review waits for nothing.
pub(super) fn awaits_tests(
    tally: &Tally,
    id: EntryId,
    status: &Status,
    facts: &ChangeFacts,
    machine: &MachineFacts,
) -> Option<Vec<Due>> {
    tally.ref_change(id)?.to?;
    if has_unapproved_outside_code(tally, id)
        || !machine.watchers.values().any(|own| own.takes_unapproved)
    {
        return None;
    }
    let report = tally.report(id)?;
    if let Standing::FailedCheck { .. } = status.standing {
        return has_undisputed_failure(tally, &report, machine).then(Vec::new);
    }
    let is_testable = is_tested_as_it_is(tally, id) || facts.awaits_renewal;
    if !is_testable || could_not_check(tally, id, &report).is_some() {
        return None;
    }
    let runs = expected_runs(tally, &report, machine);
    (!runs.is_empty()).then_some(runs)
}

fn has_undisputed_failure(tally: &Tally, report: &ProposalReport, machine: &MachineFacts) -> bool {
    failed_checks(tally, report).iter().any(|failure| {
        let watcher = machine.watchers.get(&failure.member);
        watcher.is_some_and(|watcher| watcher.takes_unapproved)
            && disputes(tally, report.id, &failure.member).is_empty()
    })
}

/// Returns the runs that living testers have queued or under way.
fn expected_runs(tally: &Tally, report: &ProposalReport, machine: &MachineFacts) -> Vec<Due> {
    let mut runs = Vec::new();
    for check in tally.due_checks(report) {
        // A forge's CI gets only approved code.
        let ci = charter_in_force(tally).and_then(|charter| charter.ci_of(&check.name));
        // After one pass she may be reading already, so the run on a renewal takes nothing from her.
        if !check.has_command || ci.is_some() || has_passed(tally, report.id, &check.name) {
            continue;
        }
        for tester in check.holders {
            // A watcher that fails to sync may never hear of the change.
            if let Some(watcher) = machine.watchers.get(&tester)
                && watcher.tests
                && watcher.syncs
                && watcher.takes_unapproved
                && !watcher.given_up.has(&(report.id, check.name.clone()))
            {
                let duty = Duty::Check {
                    name: check.name.clone(),
                    has_command: true,
                };
                runs.push(Due {
                    member: tester,
                    duty,
                });
            }
        }
    }
    runs
}

fn has_passed(tally: &Tally, id: EntryId, check: &MemberName) -> bool {
    tally
        .versions(id)
        .flat_map(|version| tally.check_results(version))
        .any(|result| result.check == *check && result.passed)
}
