//! Which CI a request waits for, and when it needs none.

use git_quorum_audit::evidence_line::NoCi;
use git_quorum_core::ledger::Verdict;
use git_quorum_forge::CheckState::{self, Failure, Pending, Skipped, Success};
use git_quorum_forge::Status;
use git_quorum_team::changes::checks::failures::signed_report;
use git_quorum_team::changes::checks::test_result::test_results;

use super::super::world::{Setup, World};
use super::{world, world_with};
use crate::service::forge::requests::{CiRule, OutsideCi, RequestSettings};
use crate::simulator::forge::site::WRITER;
use crate::simulator::panel::minutes;

const FOR_CODE: &str = "on: {pull_request: {paths-ignore: ['*.md']}}";

/// Returns a panel that awaits these workflows. Nothing runs unless the story starts it.
fn project(workflows: &[(&str, &str)]) -> World {
    let mut world = world();
    world.site.first_run = None;
    for (file, text) in workflows {
        world
            .site
            .push_directly(&format!(".github/workflows/{file}"), text);
    }
    configure(&mut world, |it| {
        it.expect.clear();
        it.await_ci = Some(CiRule::Workflows);
    });
    world
}

fn configure(world: &mut World, edit: impl FnOnce(&mut RequestSettings)) {
    edit(world.panels[0].settings.requests.as_mut().unwrap());
    world.restart();
    world.wait();
}

/// Opens a request that may turn green although no workflow runs for it.
fn open_without_run(world: &mut World, line: &str) -> u64 {
    let number = world.site.open(line, "good");
    world.needs_no_run.insert(world.site.head(number));
    number
}

fn report(world: &mut World, number: u64, context: &str, state: CheckState) {
    let status = Status {
        context: context.to_owned(),
        state,
        url: Some("https://forge.example/actions/runs/1/jobs/0".to_owned()),
        ..Status::default()
    };
    let head = world.site.head(number);
    world.site.outside_ci.insert(head, vec![status]);
}

#[track_caller]
fn expect_cleared(world: &mut World, number: u64, no_ci: Option<NoCi>) {
    world.expect_green(number);
    let result = test_results(world.tally(), world.proposals(number).pop().unwrap()).remove(0);
    assert_eq!(result.no_ci, no_ci);
    assert_eq!(result.describe().contains("passed"), no_ci.is_none());
}

#[test]
fn a_request_waits_only_for_the_workflows_that_it_starts() {
    let mut world = project(&[
        ("ci.yml", FOR_CODE),
        ("release.yml", "on: {push: {branches: [main]}}"),
    ]);
    let text = open_without_run(&mut world, "README.md:1");
    let code = world.site.open("a:1", "good");
    world.site.run(world.site.head(code), "codeql", Success);
    expect_cleared(&mut world, text, Some(NoCi::Filtered));
    world.expect(code, Pending, "Waiting for CI: ci.yml");
    world.site.run_ci(code, Success);
    expect_cleared(&mut world, code, None);
    world.check();
}

#[test]
fn a_skipped_workflow_is_no_failure_but_clears_nothing() {
    let mut world = project(&[("ci.yml", FOR_CODE)]);
    world.site.first_run = Some(Skipped);
    let alone = world.site.open("a:1", "good");
    let beside = world.site.open("b:1", "good");
    world.site.run(world.site.head(beside), "lint.yml", Success);
    expect_cleared(&mut world, beside, None);
    world.expect(alone, Pending, "Waiting for CI");
    world.waive(world.only_proposal(alone));
    world.expect_green(alone);
    world.check();
}

#[test]
#[ignore = "takes long"]
fn a_labeller_or_a_greeting_does_not_stand_in_for_the_tests() {
    for chore in [
        "on: pull_request_target",
        "on: {pull_request: {types: [opened]}}",
    ] {
        let tests = "on: {push: {paths-ignore: ['*.md']}}";
        let mut world = project(&[("ci.yml", tests), ("chore.yml", chore)]);
        let text = open_without_run(&mut world, "README.md:1");
        let skipped = world.site.open("a:1", "good");
        world.site.run_ci(skipped, Skipped);
        for number in [text, skipped] {
            world
                .site
                .run(world.site.head(number), "chore.yml", Success);
        }
        expect_cleared(&mut world, text, Some(NoCi::Filtered));
        world.expect(skipped, Pending, "Waiting for CI");
        configure(&mut world, |it| it.expect.push("chore.yml".to_owned()));
        expect_cleared(&mut world, skipped, None);
    }
}

#[test]
fn a_fork_that_starts_no_tests_needs_a_waiver_even_if_a_labeller_succeeds() {
    let mut world = project(&[
        ("ci.yml", "on: push"),
        ("label.yml", "on: pull_request_target"),
    ]);
    let number = world.site.open("a:1", "good");
    world.site.edit(number).request.is_fork = true;
    world
        .site
        .run(world.site.head(number), "label.yml", Success);
    world.expect(number, Pending, "add the label");
    world.site.label(number, WRITER);
    world.expect(number, Pending, "Waiting for CI");
    world.waive(world.only_proposal(number));
    world.expect_green(number);
}

#[test]
fn a_project_needs_no_ci_until_it_has_shown_some_and_a_restart_does_not_forget_that() {
    let mut world = project(&[]);
    let first = open_without_run(&mut world, "a:1");
    expect_cleared(&mut world, first, Some(NoCi::NoneSoFar));
    world.check();
    report(&mut world, first, "jenkins", Success);
    expect_cleared(&mut world, first, None);
    world.site.merge(first);
    world.check();
    let second = world.site.open("b:1", "good");
    world.expect(second, Pending, "Waiting for CI");
}

#[test]
fn ci_that_start_has_seen_or_that_runs_on_another_request_is_ci_of_the_project() {
    for has_start_seen_it in [false, true] {
        let mut world = project(&[]);
        if has_start_seen_it {
            configure(&mut world, |it| it.outside_ci = OutsideCi::Seen);
        } else {
            let other = world.site.open("a:1", "good");
            report(&mut world, other, "jenkins", Pending);
        }
        let number = world.site.open("b:1", "good");
        world.expect(number, Pending, "Waiting for CI");
    }
}

#[test]
fn a_pass_waits_briefly_for_outside_ci_unless_the_owner_has_named_it() {
    for (outside_ci, seconds) in [(OutsideCi::Unknown, 9..25), (OutsideCi::Named, 0..3)] {
        let mut world = project(&[]);
        configure(&mut world, |it| it.outside_ci = outside_ci);
        let number = open_without_run(&mut world, "a:1");
        world.time_until(|it| !it.proposals(number).is_empty());
        let id = world.only_proposal(number);
        let time = world.time_until(|it| !it.tally().check_results(id).is_empty());
        assert!(seconds.contains(&time.as_secs()), "{time:?}");
    }
}

#[test]
fn a_failed_check_run_stops_a_merge_until_it_is_ignored() {
    let mut world = world();
    configure(&mut world, |it| it.expect.push("build".to_owned()));
    let number = world.site.open("a:1", "good");
    world.site.automate(number);
    report(&mut world, number, "build", Failure);
    world.expect(number, Failure, "build");
    configure(&mut world, |it| it.ignore.push("build".to_owned()));
    assert!(world.site.is_merged(number));
}

#[test]
fn an_owner_who_awaits_nothing_is_still_stopped_by_red_ci() {
    let mut world = project(&[("ci.yml", FOR_CODE)]);
    configure(&mut world, |it| it.await_ci = None);
    let number = open_without_run(&mut world, "a:1");
    world.site.run_ci(number, Failure);
    world.expect(number, Failure, "ci.yml");
    world.site.run_ci(number, Pending);
    world.expect(number, Pending, "ci.yml");
    let other = open_without_run(&mut world, "b:1");
    world.site.run_ci(other, Pending);
    expect_cleared(&mut world, other, Some(NoCi::NotAwaited));
    world.check();
}

#[test]
fn without_the_check_red_ci_revokes_and_withholds_the_tips() {
    let mut world = world_with(Setup {
        lacks_ci_check: true,
        ..Setup::default()
    });
    world.site.first_run = None;
    let number = open_without_run(&mut world, "a:1");
    world.expect_green(number);
    let id = world.only_proposal(number);
    world.site.run_ci(number, Failure);
    world.expect(number, Failure, "ci.yml");
    world.check();
    assert!(world.is_revoked(id));
    assert!(
        world
            .tally()
            .tips_for(world.proposals(number)[1])
            .is_empty()
    );
    world.site.run_ci(number, Pending);
    world.expect(number, Pending, "ci.yml");
    world.site.run_ci(number, Success);
    world.expect_green(number);
}

#[test]
fn a_broken_workflow_holds_up_every_request_but_its_repair() {
    let mut world = project(&[("ci.yml", FOR_CODE), ("nightly.yml", "on: [")]);
    world.site.first_run = Some(Success);
    let other = world.site.open("a:1", "good");
    let repair = world
        .site
        .open(".github/workflows/nightly.yml", "on: schedule");
    world.expect(other, Pending, "nightly.yml");
    world.owner_reviews(repair, Verdict::Approve);
    world.expect_green(repair);
    world.site.merge(repair);
    world.expect_green(other);
    world.check();
}

#[test]
fn the_statuses_of_jobs_stand_for_a_workflow_only_if_runs_are_hidden() {
    let mut world = project(&[("ci.yml", "{name: CI, on: pull_request}")]);
    let number = open_without_run(&mut world, "a:1");
    report(&mut world, number, "CI / test (pull_request)", Success);
    world.expect(number, Pending, "Waiting for CI: ci.yml");
    world.site.hides_runs = true;
    expect_cleared(&mut world, number, None);
}

#[test]
fn a_run_that_closing_started_does_not_fail_a_follow_up() {
    let mut world = project(&[
        ("ci.yml", FOR_CODE),
        ("tidy.yml", "on: {pull_request: {types: [closed]}}"),
    ]);
    world.acknowledge();
    world.site.first_run = Some(Success);
    world.site.merges_differently = true;
    let number = world.cleared("a:1");
    world.site.merge(number);
    world.site.run(world.site.head(number), "tidy.yml", Failure);
    world.check();
    assert_eq!(world.gaps(), 0);
}

#[test]
fn a_scanner_stands_in_for_skipped_tests_by_name_and_only_until_the_owner_requires_a_run() {
    let mut world = project(&[("ci.yml", FOR_CODE)]);
    world.site.first_run = Some(Skipped);
    let before = world.site.open("a:1", "good");
    world.site.run(world.site.head(before), "codeql", Success);
    world.expect_green(before);
    world.assert_summary(before, "Passed: `codeql`. Skipped: `ci.yml`.");
    let id = world.only_proposal(before);
    let result = world.tally().check_results(id).remove(0);
    let evidence = &signed_report(world.tally(), id, &result).unwrap().evidence;
    assert_eq!(evidence[1..3], ["CI passed: codeql", "CI skipped: ci.yml"]);

    configure(&mut world, |it| it.require_run = true);
    let after = world.site.open("b:1", "good");
    for state in [Pending, Success] {
        world.site.run(world.site.head(after), "codeql", state);
        world.expect(after, Pending, "has skipped ci.yml");
        world.assert_summary(after, "To merge this commit without CI");
    }
    world.site.run_ci(after, Success);
    world.expect_green(after);
}

#[test]
fn our_advice_workflow_neither_passes_nor_fails_a_request() {
    let advice = "{on: pull_request, jobs: {a: {steps: [{uses: ann/git-quorum@1}]}}}";
    let mut world = project(&[("review.yml", advice)]);
    configure(&mut world, |it| it.require_run = true);
    for (line, state) in [("a:1", Failure), ("b:1", Success)] {
        let number = open_without_run(&mut world, line);
        world.site.run(world.site.head(number), "review.yml", state);
        expect_cleared(&mut world, number, Some(NoCi::NoneSoFar));
    }
}

#[test]
fn a_disabled_workflow_is_expected_until_the_owner_signs_that_and_can_still_fail() {
    let mut world = project(&[("ci.yml", FOR_CODE), ("old.yml", FOR_CODE)]);
    configure(&mut world, |it| it.ignore.push("a bot".to_owned()));
    world.site.first_run = Some(Success);
    let number = world.site.open("a:1", "good");
    world.run_for(minutes(7));
    world.assert_summary(
        number,
        "`git quorum start --ignore-ci='a bot' --ignore-ci=old.yml`",
    );
    configure(&mut world, |it| it.disabled.push("old.yml".to_owned()));
    world.expect_green(number);
    world.site.run(world.site.head(number), "old.yml", Failure);
    world.expect(number, Failure, "old.yml");
}
