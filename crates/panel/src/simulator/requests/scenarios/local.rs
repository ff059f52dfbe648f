//! Changes that a member proposes from a clone.

use git_quorum_core::ledger::Withdraw;
use git_quorum_forge::CheckState::{Failure, Pending, Success};
use git_quorum_forge::RequestState;

use super::super::panel::BUG;
use super::super::world::AUTHOR;
use super::world;

#[test]
fn a_local_change_gets_its_request_after_the_reviews_and_is_merged_after_ci() {
    let mut world = world();
    world.site.first_run = Some(Pending);
    world.propose_locally("b:1", BUG);
    let id = world.propose_locally("a:1", "good");
    world.expect(1, Pending, "Waiting for CI");
    assert_eq!(world.only_proposal(1), id);
    assert_eq!(world.site.branches.len(), 1);
    // Bors-ng notified people through the text that it copied.
    assert!(!world.site.request(1).title.contains("@somebody"));
    world.site.run_ci(1, Success);
    world.check();
    assert_eq!(world.site.merged_by_panel, [1]);
    assert_eq!(world.gaps(), 0);
    assert!(world.site.branches.is_empty());
}

#[test]
fn the_request_of_a_withdrawn_change_is_closed() {
    let mut world = world();
    world.site.first_run = Some(Failure);
    let proposal = world.propose_locally("a:1", "good");
    world.expect(1, Failure, "ci.yml");
    world
        .say(AUTHOR, vec![Withdraw { proposal }.into()])
        .unwrap();
    world.check();
    assert!(!world.site.is_open(1) && world.site.branches.is_empty());
}

#[test]
fn a_local_change_whose_request_somebody_closes_goes_to_the_owner() {
    let mut world = world();
    world.site.first_run = Some(Pending);
    world.propose_locally("a:1", "good");
    world.wait();
    world.site.set_state(1, RequestState::Closed);
    world.check();
    world.assert_needs_owner(1, "closed");
}

#[test]
fn a_second_request_from_its_branch_is_an_ordinary_one() {
    let mut world = world();
    world.site.first_run = Some(Pending);
    let local = world.propose_locally("a:1", "good");
    world.wait();
    world.site.set_state(1, RequestState::Closed);
    let number = world.site.open_with(world.site.head(1));
    world.site.edit(number).request.branch = world.site.request(1).branch.clone();
    world.site.run_ci(number, Success);
    world.expect_green(number);
    assert!(world.site.is_open(number) && !world.tally().is_decided(local));
    world.check();
}

/// Bulldozer closed the request above a branch that it deleted.
#[test]
fn its_branch_stays_while_another_request_targets_it() {
    let mut world = world();
    world.site.first_run = Some(Pending);
    world.propose_locally("a:1", "good");
    world.wait();
    let above = world.site.open("b:1", "good");
    let branch = world.site.request(1).branch.clone();
    world.site.retarget(above, &branch);
    world.site.run_ci(1, Success);
    world.wait();
    assert!(world.site.is_merged(1) && world.site.branches.contains_key(&branch));
    world.site.set_state(above, RequestState::Closed);
    world.check();
    assert!(world.site.branches.is_empty());
}
