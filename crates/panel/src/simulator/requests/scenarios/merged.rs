//! Merges that people make with Git, and the statuses of merged heads.

use git_quorum_core::ledger::limits;
use git_quorum_forge::CheckState::{Pending, Success};
use git_quorum_forge::MergeMethod::{FastForward, Merge, Rebase, Squash};
use git_quorum_forge::RequestState;

use super::super::panel::BUG;
use super::super::world::{LIAR, World};
use super::{world, world_with_liar};

fn cleared_with_two_commits(world: &mut World) -> u64 {
    let number = world.site.open("a:1", "good");
    world.site.push(number, "a:2", "good");
    world.expect_green(number);
    number
}

#[test]
#[ignore = "takes long"]
fn a_merge_by_hand_is_backed_whatever_the_forge_says_and_also_while_the_panel_is_off() {
    for method in [Merge, Squash, FastForward, Rebase] {
        for report in 0..4 {
            let mut world = world();
            let number = cleared_with_two_commits(&mut world);
            let head = world.site.head(number);
            world.stop();
            world.site.merge_by_hand(number, method);
            let pushes = Vec::from_iter(
                (0..6).map(|it| world.site.push_directly(&format!("b:{it}"), "pushed")),
            );
            let guesses = [head, pushes[0]].map(|it| RequestState::Merged {
                commit: it.to_string(),
            });
            let states = [[RequestState::Open, RequestState::Closed], guesses].concat();
            world.site.set_state(number, states[report].clone());
            world.restart();
            world.check();
            assert_eq!(world.branch().open_gaps(), pushes, "{method:?}, {report}");
            assert_eq!(world.site.request(number).state, states[report]);
            assert_eq!(
                world.site.is_green(head),
                matches!(method, Merge | FastForward)
            );
            assert!(!world.tally().is_withdrawn(world.only_proposal(number)));
        }
    }
}

#[test]
fn a_request_goes_on_after_its_first_version_was_merged_by_hand() {
    let mut world = world();
    let number = world.cleared("a:1");
    world.site.merge_by_hand(number, Squash);
    world.site.push(number, "b:1", "good");
    world.expect_green(number);
    world.site.merge(number);
    world.wait();
    assert_eq!(world.gaps(), 0);
}

#[test]
fn a_merge_by_hand_with_other_content_is_a_gap() {
    let mut world = world();
    let number = world.cleared("a:1");
    world.site.push(number, "a:2", BUG);
    world.site.merge_by_hand(number, Squash);
    world.wait();
    assert_eq!(world.gaps(), 1);
    assert!(world.branch().codes.is_empty());
}

#[test]
fn a_change_that_is_pushed_again_after_its_revert_is_backed_only_once() {
    let mut world = world();
    let number = world.cleared("a:1");
    world.site.merge_by_hand(number, Squash);
    let later = ["", "good"].map(|text| world.site.push_directly("a:1", text));
    world.check();
    assert_eq!(world.branch().open_gaps(), later);
}

#[test]
fn a_liars_receipt_does_not_cut_a_rebase_by_hand_short() {
    let mut world = world_with_liar();
    let number = cleared_with_two_commits(&mut world);
    world.site.merge_by_hand(number, Rebase);
    let receipt = world.false_receipt(world.only_proposal(number)).unwrap();
    world.say(LIAR, vec![receipt.into()]).unwrap();
    world.check();
    assert_eq!(world.gaps(), 0);
}

#[test]
fn each_green_head_of_a_squashed_request_turns_pending_despite_a_crash() {
    // Each of the three voters signs a receipt, and then a revocation.
    for entries in 0..6 {
        let mut world = world();
        let number = world.cleared("a:1");
        world.site.push_directly("b:1", "pushed");
        world.site.update(number);
        world.expect_green(number);
        world.site.merge(number);
        world.power().fail_after(Some(entries));
        world.check();
        for head in &world.site.pulls[&number].heads {
            assert_eq!(world.site.status(*head).unwrap().state, Pending);
        }
    }
}

#[test]
fn a_green_status_warns_of_each_allowed_method_that_would_make_a_gap() {
    let mut world = world();
    world.site.method = Rebase;
    world.site.other_method = Some(FastForward);
    world.restart();
    let number = world.cleared("a:1");
    let status = world.site.status(world.site.head(number)).unwrap();
    assert_eq!(status.description, "Cleared by r1, r2 and r3.");
    world.site.push_directly("b:1", "pushed");
    world.site.update(number);
    world.expect(number, Success, "Do not merge by fast-forward,");
    for _ in 0..limits::AUTHORS {
        world.site.push(number, "a:1", "good");
    }
    world.expect(number, Success, "Do not merge by rebase or fast-forward,");
}
