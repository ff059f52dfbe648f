//! Crashes, outages and lost responses.

use git_quorum_forge::CheckState::Failure;
use git_quorum_forge::{CheckState, Error, RequestState, Status};
use git_quorum_team::Code;

use super::super::panel::BUG;
use super::super::world::World;
use super::world;
use crate::service::forge::MirrorCondition;
use crate::service::forge::requests::STATUS;
use crate::simulator::forge::site::Site;
use crate::simulator::panel::minutes;

/// Takes a local change all the way, and asserts that it is merged and backed.
fn land_local_change(world: &mut World) {
    world.propose_locally("a:1", "good");
    world.wait();
    world.check();
    assert_eq!(world.page(1).posts.len(), 1);
    assert!(world.site.is_merged(1) && world.gaps() == 0);
}

#[test]
fn a_crash_before_any_entry_repeats_and_loses_nothing() {
    let mut undisturbed = world();
    land_local_change(&mut undisturbed);
    for entries in 0..undisturbed.power().writes() {
        let mut world = world();
        world.power().fail_after(Some(entries));
        land_local_change(&mut world);
    }
}

/// Kodiak merged again and again after an error 500.
#[test]
#[ignore = "takes long"]
fn no_write_is_repeated_whose_response_is_lost() {
    for calls in 0..40 {
        let mut world = world();
        let interruption = Box::new(move |site: &mut Site| {
            let message = "oops".to_owned();
            site.lost_response = Some(match calls % 2 {
                0 => Error::Unreachable { reason: message },
                _ => Error::Server {
                    status: 500,
                    message,
                },
            });
        });
        world.site.interruption = Some((calls, interruption));
        land_local_change(&mut world);
    }
}

#[test]
#[ignore = "takes long"]
fn an_expired_token_or_a_rate_limit_ends_no_proposal_and_slows_the_polls() {
    for error in [Error::Unauthorized, Error::RateLimited { seconds: 60 }] {
        let mut world = world();
        let number = world.cleared("a:1");
        let merged = world.cleared("b:1");
        let calls = world.site.calls;
        world.site.outage = Some(error);
        world.site.merge(merged);
        world.run_for(minutes(60));
        assert!(world.site.calls - calls < 20);
        world.site.outage = None;
        world.run_for(minutes(5));
        world.assert_undisturbed(number);
        world.check();
    }
}

#[test]
#[ignore = "takes long"]
fn merges_during_a_day_without_the_panel_get_their_receipts() {
    let mut world = world();
    // A new process lists fewer merged requests than these.
    let numbers = Vec::from_iter((0..32).map(|it| world.site.open(&format!("a{it}:1"), "good")));
    world.wait();
    world.stop();
    for number in numbers {
        world.site.merge(number);
    }
    world.run_for(minutes(24 * 60));
    world.restart();
    world.check();
    assert_eq!(world.gaps(), 0);
}

#[test]
fn only_a_failure_of_the_network_is_called_unreachable() {
    let words = "oops".to_owned();
    for (error, code) in [
        (Error::Unauthorized, Code::AccessDenied),
        (Error::RateLimited { seconds: 60 }, Code::RateLimited),
        (
            Error::Server {
                status: 500,
                message: words.clone(),
            },
            Code::Transport,
        ),
        (
            Error::Unreachable {
                reason: words.clone(),
            },
            Code::Unreachable,
        ),
    ] {
        let mut world = world();
        world.site.outage = Some(error);
        world.wait();
        assert_eq!(world.error_codes(), [code]);
    }
    let mut world = world();
    world.site.git_outage = Some(MirrorCondition::Denied { words });
    world.wait();
    assert_eq!(world.error_codes(), [Code::AccessDenied]);
}

#[test]
#[ignore = "takes long"]
fn an_idle_panel_replaces_a_green_status_that_somebody_else_has_posted() {
    let mut world = world();
    let rejected = world.site.open("a:1", BUG);
    let draft = world.site.open("b:1", "good");
    world.site.edit(draft).request.is_draft = true;
    for number in [rejected, draft] {
        world.run_for(minutes(20));
        let head = world.site.head(number);
        world.site.statuses.entry(head).or_default().push(Status {
            context: STATUS.to_owned(),
            state: CheckState::Success,
            description: "Cleared by r1, r2 and r3.".to_owned(),
            url: None,
        });
        assert!(world.time_until(|it| !it.site.is_green(head)).as_secs() <= 65);
    }
}

#[test]
fn red_requests_do_not_hide_a_late_failure_of_a_green_one() {
    let mut world = world();
    for file in 0..5 {
        let number = world.site.open(&format!("red{file}:1"), "good");
        world.site.run_ci(number, Failure);
    }
    let number = world.cleared("a:1");
    world.site.run_ci(number, Failure);
    let delay =
        world.time_until(|it| it.site.status(it.site.head(number)).unwrap().state == Failure);
    assert!(delay <= minutes(1), "{delay:?}");
}

#[test]
#[ignore = "takes long"]
fn a_request_that_cannot_be_read_holds_up_no_other() {
    let reason = "timeout".to_owned();
    for error in [
        Error::TooLarge,
        Error::BudgetSpent,
        Error::Unreachable { reason },
    ] {
        let mut world = world();
        let broken = world.cleared("a:1");
        world.site.unreadable = Some((broken, error));
        world.cleared("b:1");
        // A new process must ask for it by its number.
        world.site.set_state(broken, RequestState::Closed);
        world.restart();
        world.cleared("c:1");
        assert!(!world.error_codes().is_empty());
        world.site.unreadable = None;
        world.check();
    }
}

#[test]
fn a_merge_that_a_poll_leaves_out_is_reported_and_later_gets_its_receipt() {
    let mut world = world();
    let broken = world.cleared("a:1");
    world.site.unreadable = Some((broken, Error::TooLarge));
    world.site.merge(broken);
    world.cleared("b:1");
    world.assert_undisturbed(broken);
    assert!(!world.error_codes().is_empty());
    world.site.unreadable = None;
    world.wait();
    assert!(world.error_codes().is_empty());
    assert_eq!(world.gaps(), 0);
}

/// Returns a forge that merges only what is up to date. Request 2 is, and request 1 is behind.
fn two_automatic_merges() -> World {
    let mut world = world();
    world.site.requires_update = true;
    world.site.open("a:1", "good");
    world.site.push_directly("c:1", "pushed");
    world.cleared("b:1");
    world.site.automate(1);
    world.site.automate(2);
    world
}

#[test]
fn a_merge_that_keeps_failing_is_explained_and_holds_up_no_other() {
    for error in [
        Error::Server {
            status: 500,
            message: "oops".to_owned(),
        },
        Error::Unreachable {
            reason: "oops".to_owned(),
        },
    ] {
        let mut world = two_automatic_merges();
        world.site.unmergeable = Some((2, error));
        world.wait();
        assert!(world.site.is_merged(1));
        world.assert_summary(2, "oops");
        world.site.unmergeable = None;
        world.time_until(|it| it.site.is_merged(2));
    }
}

#[test]
fn a_request_whose_ci_cannot_be_read_keeps_no_other_from_being_updated() {
    let mut world = two_automatic_merges();
    world.site.unreadable_ci = Some(world.site.head(2));
    world.wait();
    assert!(world.site.is_merged(1) && world.site.is_open(2));
}

#[test]
fn without_a_budget_for_graphql_only_the_threads_wait() {
    let mut world = world();
    let number = world.with_bug("a:1");
    world.site.has_graphql_budget = false;
    world.site.push(number, "a:1", "good");
    world.expect_green(number);
    world.assert_summary(number, "This request is cleared.");
    world.site.has_graphql_budget = true;
    world.wait();
    assert_eq!(world.page(number).resolved.len(), 1);
}
