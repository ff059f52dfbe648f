//! Which heads keep their proposal.

use git_quorum_forge::CheckState::{Failure, Pending, Success};
use git_quorum_forge::{MergeMethod, RequestState};

use super::super::panel::BROKEN;
use super::super::world::Setup;
use super::{world, world_with};
use crate::simulator::forge::branch::MALFORMED;
use crate::simulator::forge::site::{BRANCH, Site};
use crate::simulator::panel::{minutes, name};

#[test]
fn a_request_is_reviewed_once_turns_green_and_its_merge_is_backed() {
    for method in [MergeMethod::Squash, MergeMethod::Merge, MergeMethod::Rebase] {
        let mut world = world();
        world.site.method = method;
        let number = world.site.open("a:1", "good");
        world.site.push(number, "a:2", "good");
        world.expect_green(number);
        assert_eq!(world.page(number).posts.len(), 1);
        world.site.merge(number);
        world.check();
        assert_eq!(world.gaps(), 0);
    }
}

#[test]
fn a_request_from_an_intermediate_commit_or_a_second_parent_waits_for_an_update() {
    for method in [MergeMethod::Rebase, MergeMethod::Merge] {
        let mut world = world();
        world.site.method = method;
        let first = world.site.open("a:1", "good");
        let mut start = world.site.head(first);
        world.site.push(first, "a:2", "good");
        world.expect_green(first);
        let after = world.site.merge(first).unwrap();
        if method == MergeMethod::Rebase {
            start = world.site.git.commits[&after].parents[0];
        }
        let head = world.site.git.edit(start, "b:1", "good");
        let number = world.site.open_with(head);
        world.expect(number, Pending, "must update");
        assert_eq!(world.proposals(number), []);
        world.site.update(number);
        world.expect_green(number);
        world.check();
    }
}

#[test]
fn an_updated_head_turns_green_without_a_new_proposal_or_review() {
    let mut world = world();
    let number = world.cleared("shared:1");
    world.site.push_directly("shared:2", "pushed");
    world.site.first_run = Some(Pending);
    world.site.update(number);
    world.expect(number, Pending, "Waiting for CI");
    world.site.run_ci(number, Success);
    world.expect_green(number);
    world.assert_undisturbed(number);
    assert_eq!(world.page(number).posts.len(), 1);
    world.check();
}

#[test]
fn an_updated_head_whose_ci_fails_is_revoked_and_needs_no_second_review() {
    let mut world = world();
    let number = world.cleared("shared:1");
    let id = world.only_proposal(number);
    let first_head = world.site.head(number);
    world.site.push_directly("shared:2", "pushed");
    world.site.first_run = Some(Failure);
    world.site.update(number);
    world.expect(number, Failure, "ci.yml");
    assert!(world.is_revoked(id) && !world.site.is_green(first_head));
    assert_eq!(world.page(number).posts.len(), 1);
    world.check();
}

#[test]
fn an_updated_head_whose_local_tests_fail_is_revoked() {
    let mut world = world_with(Setup {
        has_tests: true,
        ..Setup::default()
    });
    let number = world.cleared("a:1");
    let id = world.only_proposal(number);
    world.site.push_directly("b:1", BROKEN);
    world.site.update(number);
    world.expect(number, Failure, "tests");
    assert!(world.is_revoked(id));
    world.check();
}

#[test]
fn a_request_that_is_behind_the_branch_gets_its_reports() {
    let mut world = world_with(Setup {
        has_tests: true,
        ..Setup::default()
    });
    let number = world.site.open("a:1", "good");
    world.site.push_directly("b:1", "pushed");
    world.expect_green(number);
    world.check();
}

#[test]
fn a_head_that_is_updated_from_a_push_that_was_never_seen_keeps_its_proposal() {
    let mut world = world();
    let number = world.cleared("a:1");
    world.site.push_directly("b:1", "pushed");
    world.site.update(number);
    world.site.push_directly("b:2", "pushed");
    world.expect(number, Pending, "must update");
    world.site.update(number);
    world.expect_green(number);
    world.assert_undisturbed(number);
    world.check();
}

#[test]
#[ignore = "takes long"]
fn a_merge_and_an_update_between_any_two_calls_end_no_proposal() {
    for calls in 0..8 {
        let mut world = world();
        let number = world.cleared("shared:1");
        let other = world.cleared("shared:2");
        // The poll then reads all that belongs to the request.
        world.site.edit(number);
        let interruption = Box::new(move |site: &mut Site| {
            site.merge(other);
            site.update(number);
        });
        world.site.interruption = Some((calls, interruption));
        world.expect_green(number);
        assert!(world.site.is_merged(other));
        world.assert_undisturbed(number);
    }
}

/// Homu once merged a commit that had replaced the approved one.
#[test]
fn a_revoked_head_that_comes_back_is_not_green_before_a_new_proposal_is_cleared() {
    type Move = fn(&mut Site);
    let moves: [(Move, Move); 3] = [
        (
            |site| site.push(1, "a:1", "other"),
            |site| site.force_push(1, site.pulls[&1].heads[0]),
        ),
        (
            |site| site.set_state(1, RequestState::Closed),
            |site| site.set_state(1, RequestState::Open),
        ),
        (
            |site| site.retarget(1, "release"),
            |site| site.retarget(1, BRANCH),
        ),
    ];
    for (away, back) in moves {
        let mut world = world();
        let number = world.cleared("a:1");
        let id = world.only_proposal(number);
        away(&mut world.site);
        world.wait();
        back(&mut world.site);
        assert!(world.is_revoked(id));
        assert!(!world.site.is_green(world.site.head(number)));
        world.expect_green(number);
        world.site.merge(number);
        world.check();
    }
}

#[test]
fn a_reverted_change_is_not_live_from_its_old_base() {
    for merges_differently in [false, true] {
        let mut world = world();
        world.site.merges_differently = merges_differently;
        let first = world.cleared("a:1");
        let again = world.site.git.edit(world.site.main, "a:1", "good");
        world.site.merge(first);
        world.wait();
        world.site.push_directly("a:1", "");
        world.wait();
        let number = world.site.open_with(again);
        world.expect(number, Pending, "must update");
        let id = world.only_proposal(number);
        assert!(world.tally().opinions(id).is_empty());
        world.site.update(number);
        world.expect_green(number);
        assert_eq!(world.proposals(number).len(), 2);
        world.check();
    }
}

#[test]
fn a_tree_that_cannot_be_merged_is_proposed_only_once() {
    let mut world = world();
    let number = world.site.open("a:1", MALFORMED);
    world.expect(number, Failure, "malformed");
    world.only_proposal(number);
    world.check();
}

#[test]
fn a_new_charter_replaces_each_clearance_without_a_new_review() {
    let mut world = world();
    let number = world.cleared("a:1");
    let id = world.only_proposal(number);
    world.change_charter();
    world.expect_green(number);
    assert!(world.is_revoked(id));
    world.check();
}

#[test]
#[ignore = "takes long"]
fn a_request_waits_for_a_reviewer_that_the_charter_has_before_the_settings() {
    let mut world = world();
    let number = world.cleared("a:1");
    world.panels[0].machine.new_keys.push(name("r4"));
    world.add_member("r4", true);
    world.run_for(minutes(60));
    world.expect(number, Pending, "");
    world.panels[0].settings.members.push(name("r4"));
    world.set_reviewers(&["r1", "r2", "r3", "r4"]);
    world.expect(number, Success, "r4");
    world.check();
}

#[test]
fn a_head_with_a_merge_commit_is_never_green_where_only_fast_forwards_are_allowed() {
    let mut world = world();
    world.site.method = MergeMethod::FastForward;
    world.restart();
    let number = world.cleared("a:1");
    world.site.push_directly("b:1", "pushed");
    world.site.update(number);
    world.expect(number, Failure, "must rebase");
    world.check();
}
