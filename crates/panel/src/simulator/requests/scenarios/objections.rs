//! Rejections, vetoes and disputes.

use std::time::Duration;

use git_quorum_core::ledger::{Revoke, Verdict};
use git_quorum_forge::CheckState::{Failure, Pending};
use git_quorum_forge::Error;

use super::super::world::{Setup, World};
use super::{world, world_with};
use crate::simulator::panel::{OWNER, review};

fn world_with_objections() -> World {
    world_with(Setup {
        has_objections: true,
        ..Setup::default()
    })
}

#[test]
fn an_objection_revokes_while_the_head_waits_for_its_checks_or_its_merge_base() {
    for is_base_seen in [true, false] {
        let mut world = world_with_objections();
        let number = world.cleared("a:1");
        let id = world.only_proposal(number);
        world.site.first_run = Some(Pending);
        world.site.push_directly("b:1", "pushed");
        world.site.update(number);
        if !is_base_seen {
            world.site.push_directly("b:2", "pushed");
        }
        world.wait();
        world.assert_undisturbed(number);
        world.say("r1", vec![review(id, Verdict::Reject)]).unwrap();
        world.check();
        assert!(world.is_revoked(id));
    }
}

#[test]
fn after_the_owners_rejection_nothing_of_that_request_or_change_is_green_until_she_reviews_it() {
    for mut world in [world(), world_with_objections()] {
        let number = world.cleared("a:1");
        let id = world.only_proposal(number);
        world.owner_reviews(number, Verdict::Reject);
        let time = world.time_until(|it| !it.tally().vetoes(&it.period).is_empty());
        assert!(time < Duration::from_secs(5));
        assert!(!world.site.is_green(world.site.head(number)));
        let same_change = world.site.open("a:1", "good");
        world.wait();
        assert!(world.is_revoked(id));
        for number in [number, same_change] {
            let status = world.site.status(world.site.head(number)).unwrap();
            assert!(status.description.contains("owner"), "{status:?}");
            world.owner_reviews(number, Verdict::Approve);
            world.expect_green(number);
        }
        world.site.merge(number);
        world.check();
        assert_eq!(world.gaps(), 0);
    }
}

#[test]
fn the_owner_is_asked_about_the_revision_of_a_request_that_she_has_rejected() {
    for mut world in [world(), world_with_objections()] {
        let number = world.cleared("a:1");
        world.owner_reviews(number, Verdict::Reject);
        world.expect(number, Failure, "objections of owner");
        world.site.push(number, "a:1", "better");
        world.expect(number, Pending, "The owner must act");
        world.assert_needs_owner(number, "earlier version");
        world.owner_reviews(number, Verdict::Approve);
        world.expect_green(number);
        world.check();
    }
}

#[test]
fn an_owner_who_has_since_approved_the_change_is_asked_again_and_not_named_as_an_objector() {
    let mut world = world();
    let number = world.cleared("a:1");
    world.owner_reviews(number, Verdict::Reject);
    world.wait();
    world.owner_reviews(number, Verdict::Approve);
    world.expect_green(number);
    world.site.retarget(number, "release");
    world.wait();
    world.site.retarget(number, "main");
    world.expect(number, Pending, "The owner must act");
}

#[test]
fn the_owners_rejection_is_revoked_while_the_api_does_not_answer() {
    let mut world = world();
    let number = world.cleared("a:1");
    let id = world.only_proposal(number);
    world.site.outage = Some(Error::Unauthorized);
    world.owner_reviews(number, Verdict::Reject);
    world.wait();
    assert!(world.is_revoked(id));
    world.site.outage = None;
    world.time_until(|it| !it.site.is_green(it.site.head(number)));
    world.check();
}

#[test]
fn a_veto_and_its_answer_during_a_fetch_make_the_voters_fetch_again() {
    let mut world = world();
    let number = world.site.open("a:1", "good");
    world.time_until(|it| {
        it.proposals(number)
            .iter()
            .any(|id| it.tally().is_decided(*id))
    });
    let proposal = world.only_proposal(number);
    let veto = Revoke {
        commit: world.site.main,
        proposal,
        text: String::new(),
        veto: true,
    };
    world.say(OWNER, vec![veto.into()]).unwrap();
    world.owner_reviews(number, Verdict::Approve);
    // A visit takes one second, and the one that has begun does not count.
    let time = world.time_until(|it| !it.tally().tips_for(proposal).is_empty());
    assert!(time > Duration::from_secs(1), "{time:?}");
    world.expect_green(number);
    world.site.merge(number);
    world.check();
}

#[test]
fn an_objection_to_a_local_change_passes_on_to_the_panels_revision() {
    let mut world = world_with_objections();
    world.site.first_run = Some(Pending);
    let local = world.propose_locally("a:1", "good");
    world.wait();
    world
        .say(OWNER, vec![review(local, Verdict::Reject)])
        .unwrap();
    world.site.push(1, "a:1", "better");
    world.wait();
    let objections = world.tally().objections(world.proposals(1)[1]);
    assert_eq!(objections.len(), 1);
    assert_eq!(objections[0].rejected, local);
}
