//! The runs that a change lacks before its reviews, and who renews it for them
//! (`ledger-spec/steps.md`, "Renewals for a test").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Slot, State, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::charter_in_force;

use crate::changes::discussion::closing::closed_by;
use crate::changes::discussion::former_members::is_closed_now;
use crate::changes::refs::renewable::{has_commits_for, why_not_renewed};
use crate::changes::versions::stacks::{has_approvers, is_approved};
use crate::session::Session;
use crate::session::test_settings::tests_unapproved_here;
use crate::session::watch_mark::{CheckOf, GivenUp, Mark, is_watching};

/// Returns whether the charter orders its steps, so that an approval can depend on a check.
pub(crate) fn orders_steps(tally: &Tally) -> bool {
    charter_in_force(tally).is_some_and(|charter| {
        let workflow = charter.workflow();
        !workflow.review_after.is_empty() || workflow.steps.iter().any(|it| !it.after.is_empty())
    })
}

/// Returns whether reviewers read a change only after its tests.
pub(crate) fn has_reviews_last(tally: &Tally) -> bool {
    orders_steps(tally) || has_approvers(tally)
}

/// Returns the runs that are due from a tester on the latest version of an unapproved change, and
/// that have a result on no version.
pub(crate) fn missing_runs(
    session: &Session,
    change: EntryId,
    tester: &MemberName,
) -> Vec<CheckOf> {
    let tally = &session.loaded.tally;
    if is_approved(tally, change) {
        return Vec::new();
    }
    let version = session.latest_version(change);
    let Some(report) = tally.report(version) else {
        return Vec::new();
    };
    let results = Vec::from_iter(
        tally
            .versions(change)
            .flat_map(|id| tally.check_results(id)),
    );
    let mut runs = Vec::new();
    for check in tally.due_checks(&report) {
        let has_result = results.iter().any(|result| result.check == check.name);
        if check.has_command && check.holders.contains(tester) && !has_result {
            runs.push((version, check.name));
        }
    }
    runs
}

/// Returns the slot to which a tester can carry a change, in order to test it. `None`
/// if the change needs no renewal, or if the tester can make none.
pub(crate) fn slot_for_test(
    session: &Session,
    change: EntryId,
    tester: &MemberName,
) -> Option<Slot> {
    let tally = &session.loaded.tally;
    let slot = tally.slot_for_renewal(change)?;
    tally.turn_for_renewal(&slot, tester)?;
    let is_renewed = tally.state(session.latest_version(change)) == Some(State::Open);
    let has_ended = is_closed_now(tally, change)
        || closed_by(tally, change).is_some()
        || tally.version_that_cannot_pass(change).is_some();
    if is_renewed || has_ended || !has_reviews_last(tally) {
        return None;
    }
    // A ref that cannot be read stops the tester's own sync, which reports the cause.
    let value = session.ref_value(slot.subject.ref_name()?.as_str()).ok()?;
    let fits = has_commits_for(session, change, &slot)
        && why_not_renewed(session, change, value).is_none();
    fits.then_some(slot)
}

/// Returns a tester whose watcher runs in this clone, and will renew and test an unapproved change that
/// has lost its slot. `None` if there is no such tester.
pub(crate) fn renewing_tester(session: &Session, change: EntryId) -> Option<&MemberName> {
    let repo = &session.repo;
    let tally = &session.loaded.tally;
    let slot = tally.slot_for_renewal(change)?;
    tally.renewers(&slot).into_iter().find(|tester| {
        if !is_watching(repo, tester, Mark::Checks) || !tests_unapproved_here(repo, tester) {
            return false;
        }
        let given_up = GivenUp::read(repo, tester);
        let runs = missing_runs(session, change, tester);
        runs.iter().any(|run| !given_up.has(run))
            && slot_for_test(session, change, tester).is_some()
    })
}
