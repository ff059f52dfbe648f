//! The health of a single panel.

use git_quorum_forge::{Error, RequestState};

use super::super::health::FAULTS;
use super::world;
use crate::service::state::HealthStatus::{Degraded, Failing, Healthy};
use crate::simulator::panel::{Habit, minutes, name};

#[test]
#[ignore = "takes long"]
fn health_fails_for_as_long_as_a_fault_holds_requests_up() {
    for fault in FAULTS {
        world().check_health_through(fault);
    }
}

#[test]
fn health_fails_in_the_step_that_learns_of_a_refused_token_or_of_the_last_failed_login() {
    let mut refused = world();
    refused.site.outage = Some(Error::Unauthorized);
    refused.time_until(|it| it.panel().tasks().has_visit_failed);
    refused.assert_health(0, Failing);

    let mut world = world();
    world.set_habit("r1", Habit::NoLogin);
    world.set_habit("r2", Habit::NoLogin);
    world.open_good_request();
    world.time_until(|it| {
        let reviewers = &it.panel().running.as_ref().unwrap().process.health;
        reviewers.values().filter(|it| it.cause.is_some()).count() == 2
    });
    world.assert_health(0, Failing);
}

#[test]
fn health_fails_while_the_token_may_not_read_ci() {
    let mut world = world();
    world.site.refuses_ci = true;
    let number = world.open_good_request();
    world.run_for(minutes(3));
    world.assert_health(0, Failing);
    world.site.refuses_ci = false;
    world.run_for(minutes(8));
    world.expect_green(number);
    world.assert_health(0, Healthy);
}

#[test]
fn a_reviewer_without_a_login_degrades_a_panel_that_keeps_its_quorum() {
    let mut world = world();
    world.set_habit("r1", Habit::NoLogin);
    world.open_good_request();
    world.wait();
    world.assert_health(0, Degraded);
    assert_eq!(
        world.health_of(0).problems,
        ["r1 cannot review: it needs a login or credit."]
    );
}

#[test]
fn a_reviewer_is_down_only_if_its_stand_in_fails_too() {
    for (stand_in, status) in [(Habit::Honest, Healthy), (Habit::Crashes, Degraded)] {
        let mut world = world();
        world.panels[0].roster.with_stand_in.insert(name("r1"));
        world.panels[0].machine.programs.stand_in = stand_in;
        world.set_habit("r1", Habit::NoQuota);
        world.restart();
        world.open_good_request();
        world.wait();
        world.assert_health(0, status);
    }
}

#[test]
fn only_a_failure_that_needs_a_person_outlasts_its_request() {
    for (habit, while_open, afterwards) in [
        (Habit::RejectsAll, Healthy, Healthy),
        (Habit::SmallContext, Healthy, Healthy),
        (Habit::Crashes, Failing, Healthy),
        (Habit::NoQuota, Failing, Healthy),
        (Habit::NoLogin, Failing, Failing),
    ] {
        let mut world = world();
        world.set_habit("r1", habit);
        world.set_habit("r2", habit);
        let number = world.open_good_request();
        world.run_for(minutes(3));
        world.assert_health(0, while_open);
        world.site.set_state(number, RequestState::Closed);
        world.run_for(minutes(7));
        world.assert_health(0, afterwards);
    }
}
