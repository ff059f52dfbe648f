//! The forge's CI as a check. Several stories are faults that other merge bots have had.

use git_quorum_core::id::Digest;
use git_quorum_core::ledger::Verdict;
use git_quorum_forge::CheckState::{self, Failure, Pending, Success};
use git_quorum_team::logs::log_line;

use super::world;
use crate::simulator::panel::minutes;

/// Tide merged before CI had started, Renovate took its own status for CI, and marge-bot waited for
/// ever.
#[test]
#[ignore = "takes long"]
fn ci_that_never_starts_is_pending_goes_to_the_owner_and_can_be_waived() {
    let mut world = world();
    world.site.first_run = None;
    let number = world.site.open("a:1", "good");
    world.site.run(world.site.head(number), "lint.yml", Success);
    world.expect(number, Pending, "Waiting for CI: ci.yml");
    world.run_for(minutes(110));
    world.expect(number, Pending, "Waiting for CI: ci.yml");
    world.run_for(minutes(10));
    world.expect(number, Pending, "no result for too long");
    world.waive(world.only_proposal(number));
    world.expect_green(number);
    world.site.push_directly("b:1", "pushed");
    world.site.update(number);
    world.expect_green(number);
    world.check();
}

/// Bors-ng counted a job that never ran, and Renovate missed a failure beside a success.
#[test]
fn a_skipped_workflow_and_the_failure_of_an_unexpected_one_are_failures() {
    let mut world = world();
    world.site.first_run = Some(CheckState::Skipped);
    let skipped = world.site.open("a:1", "good");
    world.site.first_run = Some(Success);
    let failed = world.site.open("b:1", "good");
    world
        .site
        .run(world.site.head(failed), "matrix.yml", Failure);
    world.expect(skipped, Failure, "ci.yml");
    world.expect(failed, Failure, "matrix.yml");
    world.check();
}

/// Manual jobs stalled marge-bot.
#[test]
fn a_run_that_needs_a_person_waits_for_any_writer_until_it_starts() {
    let mut world = world();
    let number = world.site.open("a:1", "good");
    world.site.run_ci(number, CheckState::NeedsPerson);
    world.expect(number, Pending, "write access must start or approve ci.yml");
    world.site.run_ci(number, Pending);
    world.expect(number, Pending, "Waiting for CI: ci.yml");
    world.site.run_ci(number, Success);
    world.expect_green(number);
    world.site.first_run = Some(Pending);
    world.site.push_directly("b:1", "pushed");
    world.site.update(number);
    world.expect(number, Pending, "Waiting for CI");
    world.check();
}

/// Bulldozer stopped looking after the last event.
#[test]
#[ignore = "takes long"]
fn a_run_that_is_repeated_hours_later_is_noticed() {
    let mut world = world();
    world.site.first_run = Some(Failure);
    let number = world.site.open("a:1", "good");
    world.expect(number, Failure, "ci.yml");
    let id = world.only_proposal(number);
    let report = world.tally().check_results(id).remove(0).entry;
    let dag = world.tally().dag();
    let statements = &dag.entry(dag.find(report).unwrap()).statements;
    let signed = format!("{statements:?}");
    assert!(signed.contains(&log_line(Digest::of(b"error: it broke"))));
    assert!(!signed.contains("it broke"));
    world.run_for(minutes(180));
    world.site.run_ci(number, Success);
    world.wait();
    world.expect_green(number);
    world.assert_undisturbed(number);
}

#[test]
fn a_failure_after_a_pass_revokes_the_clearance() {
    let mut world = world();
    let number = world.cleared("a:1");
    let id = world.only_proposal(number);
    world.site.run_ci(number, Failure);
    world.expect(number, Failure, "ci.yml");
    assert!(world.is_revoked(id));
    world.site.run_ci(number, Success);
    world.expect_green(number);
    world.check();
}

#[test]
fn ci_that_keeps_changing_its_result_while_the_owner_is_away_can_still_pass() {
    let mut world = world();
    let number = world.site.open(".github/ci.yml:1", "good");
    for state in [Success, Failure, Success, Failure, Success] {
        world.site.run_ci(number, state);
        world.wait();
    }
    world.owner_reviews(number, Verdict::Approve);
    world.expect_green(number);
    world.check();
}
