//! Drafts, forks and the label.

use git_quorum_forge::CheckState::Pending;

use super::super::world::{Setup, World};
use super::{world, world_with};
use crate::simulator::forge::site::WRITER;

const ASKS_FOR_LABEL: &str = "add the label";

fn open_fork(world: &mut World) -> u64 {
    let number = world.site.open("a:1", "good");
    world.site.automate(number);
    world.site.edit(number).request.is_fork = true;
    number
}

#[test]
fn a_draft_waits_for_a_writers_label_and_is_merged_only_when_it_is_ready() {
    let mut world = world();
    let number = world.site.open("a:1", "good");
    world.site.automate(number);
    world.site.edit(number).request.is_draft = true;
    world.site.label(number, "stranger");
    world.expect(number, Pending, ASKS_FOR_LABEL);
    assert_eq!(world.proposals(number), []);
    world.site.label(number, WRITER);
    world.expect_green(number);
    world.site.push(number, "a:2", "good");
    world.expect_green(number);
    assert!(world.site.is_open(number));
    world.site.edit(number).request.is_draft = false;
    world.check();
    assert!(world.site.is_merged(number));
}

#[test]
fn the_label_covers_one_head_of_a_fork_and_the_panel_never_merges_it() {
    let mut world = world();
    let number = open_fork(&mut world);
    world.expect(number, Pending, ASKS_FOR_LABEL);
    assert!(
        !world
            .panel()
            .files
            .fetched
            .contains(&world.site.head(number))
    );
    world.site.label(number, WRITER);
    world.expect_green(number);
    assert!(world.site.request(number).labels.is_empty());
    world.site.push(number, "a:2", "good");
    world.expect(number, Pending, ASKS_FOR_LABEL);
    assert!(world.is_revoked(world.only_proposal(number)));
    world.check();
}

#[test]
fn a_push_right_after_the_label_is_not_reviewed() {
    for restarts in [false, true] {
        let mut world = world();
        let number = open_fork(&mut world);
        world.wait();
        world.site.label(number, WRITER);
        world.site.push(number, "a:2", "good");
        if restarts {
            world.restart();
        } else {
            // The forge has not recorded the push yet.
            world.site.label(number, WRITER);
        }
        world.expect(number, Pending, ASKS_FOR_LABEL);
        assert_eq!(world.proposals(number), []);
        assert!(world.site.request(number).labels.is_empty());
        world.check();
    }
}

#[test]
fn a_local_check_of_a_fork_is_left_to_the_owner() {
    let mut world = world_with(Setup {
        has_tests: true,
        ..Setup::default()
    });
    let number = open_fork(&mut world);
    world.site.label(number, WRITER);
    world.expect(number, Pending, "comes from a fork");
    world.check();
}

#[test]
fn a_strangers_request_with_the_same_head_holds_no_request_up() {
    let mut world = world();
    let number = world.cleared("a:1");
    let copy = world.site.open_with(world.site.head(number));
    world.site.edit(copy).request.is_fork = true;
    world.expect_green(number);
    world.check();
}

#[test]
fn a_request_for_another_branch_gets_no_status() {
    let mut world = world();
    let number = world.site.open("a:1", "good");
    world.site.retarget(number, "release");
    world.check();
    assert_eq!(world.site.writes.len(), 0);
}
