//! Automatic merges, and what follows a merge.

use git_quorum_core::ledger::Verdict;
use git_quorum_forge::CheckState::{Failure, Pending, Success};
use git_quorum_forge::ReviewState::{Approved, ChangesRequested, Commented};

use super::super::panel::BUG;
use super::super::world::World;
use super::world;
use crate::simulator::forge::branch::LOCK_FILE;
use crate::simulator::forge::site::{WORKFLOW, WRITER};
use crate::simulator::panel::minutes;

fn open_automatic(world: &mut World, line: &str) -> u64 {
    let number = world.site.open(line, "good");
    world.site.automate(number);
    number
}

#[test]
fn the_panel_merges_only_the_branches_that_its_settings_name() {
    let mut world = world();
    let automatic = open_automatic(&mut world, "a:1");
    world.cleared("b:1");
    world.check();
    assert_eq!(world.site.merged_by_panel, [automatic]);
    assert_eq!(world.gaps(), 0);
}

#[test]
fn new_packages_in_a_lock_file_need_the_owner_before_an_automatic_merge() {
    let mut world = world();
    let number = open_automatic(&mut world, &format!("{LOCK_FILE}:1"));
    world.expect_green(number);
    world.assert_needs_owner(number, "lock file");
    assert!(world.site.is_open(number));
    world.owner_reviews(number, Verdict::Approve);
    world.check();
    assert!(world.site.is_merged(number));
}

#[test]
fn the_panel_does_not_let_the_forge_merge_a_lock_file_by_lines() {
    let mut world = world();
    let number = open_automatic(&mut world, &format!("{LOCK_FILE}:1"));
    world.expect_green(number);
    world
        .site
        .push_directly(&format!("{LOCK_FILE}:9"), "pushed");
    world.wait();
    world.owner_reviews(number, Verdict::Approve);
    world.wait();
    world.assert_needs_owner(number, "cargo update");
    world.assert_summary(
        number,
        "lock file `Cargo.lock` too, so the author must update",
    );
    assert!(world.site.is_open(number));
}

#[test]
fn only_a_gap_in_the_owners_paths_pauses_merges_and_only_until_she_acknowledges_it() {
    let mut world = world();
    world.site.push_directly("readme:1", "pushed");
    let first = open_automatic(&mut world, "a:1");
    world.wait();
    assert!(world.site.is_merged(first));
    world.site.push_directly(".github/ci.yml:1", "pushed");
    let number = open_automatic(&mut world, "b:1");
    world.expect_green(number);
    assert!(world.site.is_open(number));
    world.acknowledge();
    world.check();
    assert!(world.site.is_merged(number));
}

/// Mergify took its own update for a push by the author.
#[test]
fn heads_that_are_behind_are_updated_one_at_a_time() {
    let mut world = world();
    world.site.requires_update = true;
    let numbers = ["a:1", "b:1", "c:1", "d:1"].map(|it| open_automatic(&mut world, it));
    world.site.first_run = Some(Pending);
    for next in 1..numbers.len() {
        world.wait();
        assert_eq!(world.site.merged_by_panel, numbers[..next]);
        for number in &numbers[next + 1..] {
            assert_eq!(world.site.pulls[number].heads.len(), 1);
        }
        world.site.run_ci(numbers[next], Success);
    }
    world.check();
    for number in numbers {
        world.only_proposal(number);
        assert!(world.site.is_merged(number) && world.site.pulls[&number].heads.len() <= 2);
    }
}

/// In bors-ng and marge-bot, one change that the forge refused held up all others.
#[test]
fn an_update_that_the_forge_refuses_goes_to_the_owner_and_stops_no_other_merge() {
    let mut world = world();
    world.site.requires_update = true;
    let refused = open_automatic(&mut world, "a:1");
    let other = open_automatic(&mut world, "b:1");
    world.site.refuses_update_of = Some(refused);
    world.site.push_directly("c:1", "pushed");
    world.run_for(minutes(30));
    assert_eq!(world.site.merged_by_panel, [other]);
    world.assert_needs_owner(refused, "no update");
    assert!(
        world.site.writes.len() < 60,
        "{} writes",
        world.site.writes.len()
    );
}

#[test]
fn a_cleared_request_that_conflicts_goes_to_the_owner() {
    let mut world = world();
    let number = open_automatic(&mut world, "a:1");
    world.site.push_directly("a:1", "pushed");
    world.check();
    world.assert_needs_owner(number, "conflicts with main");
}

#[test]
fn a_merge_over_a_red_status_stays_a_gap() {
    let mut world = world();
    let number = world.site.open("a:1", BUG);
    world.expect(number, Failure, "objections");
    world.site.merge(number);
    world.check();
    assert_eq!(world.gaps(), 1);
    assert!(world.tally().is_withdrawn(world.only_proposal(number)));
}

#[test]
fn a_merge_with_another_tree_gets_a_follow_up_that_needs_no_run_on_the_branch() {
    let mut world = world();
    world.site.merges_differently = true;
    let number = world.cleared("a:1");
    world.site.merge(number);
    world.check();
    assert!(world.tally().is_follow_up(world.proposals(number)[1]));
    assert_eq!(world.gaps(), 0);
}

#[test]
fn a_follow_up_is_not_cleared_if_ci_fails_on_the_merge() {
    let mut world = world();
    world.site.merges_differently = true;
    let number = world.cleared("a:1");
    let after = world.site.merge(number).unwrap();
    world.site.run(after, WORKFLOW, Failure);
    world.check();
    assert_eq!(world.proposals(number).len(), 2);
    assert_eq!(world.gaps(), 1);
}

#[test]
fn a_bug_that_is_pushed_and_merged_between_two_polls_gets_a_follow_up_that_is_rejected() {
    let mut world = world();
    let number = world.cleared("a:1");
    world.site.push(number, "a:2", BUG);
    world.site.merge(number);
    world.check();
    assert_eq!(world.proposals(number).len(), 2);
    assert_eq!(world.gaps(), 1);
}

#[test]
fn a_writers_request_for_changes_stops_an_automatic_merge_until_she_approves() {
    let mut world = world();
    let number = open_automatic(&mut world, "a:1");
    world.site.review(number, "stranger", ChangesRequested);
    world.site.review(number, WRITER, ChangesRequested);
    world.site.review(number, WRITER, Commented);
    world.site.push(number, "a:1", "better");
    world.expect_green(number);
    world.assert_summary(number, "writer has requested changes");
    assert!(world.site.is_open(number));
    world.site.review(number, WRITER, Approved);
    world.check();
    world.assert_summary(number, "This request is merged");
}

#[test]
fn a_request_for_changes_between_the_green_status_and_the_merge_still_stops_it() {
    let mut world = world();
    let number = open_automatic(&mut world, "a:1");
    world.time_until(|it| it.site.is_green(it.site.head(number)));
    world.site.review(number, WRITER, ChangesRequested);
    world.check();
    assert!(world.site.is_open(number));
}

#[test]
fn a_request_for_changes_counts_by_the_access_that_its_author_has_now() {
    let mut world = world();
    let number = open_automatic(&mut world, "a:1");
    world.site.review(number, "dan", ChangesRequested);
    world.time_until(|it| it.site.is_green(it.site.head(number)));
    // The forge no longer denies that he may write.
    world.site.hides_access_of = Some("dan");
    world.wait();
    assert!(world.site.is_open(number));
    world.assert_summary(number, "dan has requested changes");

    world.site.hides_access_of = None;
    world.run_for(minutes(60));
    world.check();
    assert!(world.site.is_merged(number));
}

#[test]
fn somebody_elses_commit_on_a_bots_branch_needs_a_writers_approval_of_that_version() {
    for pusher in [Some(WRITER), None] {
        let mut world = world();
        let number = open_automatic(&mut world, "a:1");
        world.site.review(number, WRITER, Approved);
        world.site.push(number, "try:1", "experiment");
        world.site.credit_push(number, pusher);
        world.site.review(number, "stranger", Approved);
        world.expect_green(number);
        world.assert_summary(number, "somebody with write access approves");
        assert!(world.site.is_open(number));
        world.site.review(number, WRITER, Approved);
        world.check();
        assert!(world.site.is_merged(number));
    }
}

#[test]
fn an_empty_request_is_neither_reviewed_nor_merged() {
    let mut world = world();
    let number = world.site.open("a:1", "");
    world.site.automate(number);
    world.expect(number, Pending, "changes no file");
    assert_eq!(world.proposals(number), []);
    world.site.push(number, "a:1", "good");
    world.check();
    assert!(world.site.is_merged(number));
}
