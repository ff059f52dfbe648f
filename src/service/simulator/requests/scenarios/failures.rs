//! Crashes, outages and lost responses.

use git_quorum_forge::Error;

use super::super::site::Site;
use super::super::world::World;
use super::world;
use crate::service::simulator::panel::minutes;

/// Takes a local change all the way, and asserts that it is merged and backed.
fn land_local_change(world: &mut World) {
    world.propose_locally("a:1", "good");
    world.wait();
    world.check();
    assert_eq!(world.site.pulls[&1].reviews.len(), 1);
    assert!(world.site.is_merged(1) && world.gaps() == 0);
}

#[test]
fn a_crash_before_any_entry_repeats_and_loses_nothing() {
    let mut undisturbed = world();
    land_local_change(&mut undisturbed);
    for entries in 0..undisturbed.power.writes() {
        let mut world = world();
        world.power.fail_after(Some(entries));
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
fn merges_during_a_day_without_the_panel_get_their_receipts() {
    let mut world = world();
    // A new process lists fewer merged requests than these.
    let numbers = Vec::from_iter((0..32).map(|it| world.site.open(&format!("a{it}:1"), "good")));
    world.wait();
    world.process = None;
    for number in numbers {
        world.site.merge(number);
    }
    world.run_for(minutes(24 * 60));
    world.restart();
    world.check();
    assert_eq!(world.gaps(), 0);
}
