//! How many calls of the API a panel needs, and how soon it posts.

use std::time::Duration;

use git_quorum_forge::CheckState::{Failure, Pending, Success};
use git_quorum_team::Code;

use super::super::world::{PROPOSER, World};
use super::world;
use crate::simulator::panel::minutes;

#[test]
#[ignore = "takes long"]
fn a_burst_of_510_drafts_and_an_idle_hour_after_it_keep_the_hourly_limits() {
    let mut world = world();
    for number in open_many(&mut world, 510) {
        world.site.edit(number).request.is_draft = true;
    }
    world.run_for(minutes(30));
    assert_eq!(world.error_codes(), [Code::RateLimited]);
    world.run_for(minutes(50));
    let writes = &world.site.writes;
    assert_eq!(writes.len(), 510);
    assert!(writes.windows(501).all(|it| it[500] - it[0] >= 3_600_000));
    let first_calls = world.site.calls;
    world.run_for(minutes(60));
    let calls = world.site.calls - first_calls;
    eprintln!("510 drafts: {first_calls} calls until idle, and {calls} in an idle hour");
    assert!(calls <= 3000, "{calls} calls");
}

#[test]
#[ignore = "takes long"]
fn while_requests_are_active_a_new_head_and_a_result_of_ci_show_within_30_seconds() {
    let mut world = world();
    let number = world.cleared("a:1");
    world.site.first_run = Some(Pending);
    let mut until_pending = Duration::ZERO;
    let mut until_final = Duration::ZERO;
    // Each round begins at another moment between two polls.
    for round in 0..12 {
        world.site.push(number, "a:1", &format!("version {round}"));
        let head = world.site.head(number);
        let time = world.time_until(|it| it.site.status(head).is_some());
        until_pending = until_pending.max(time);
        world.run_for(Duration::from_secs(60 + 101 * round));
        let result = if round % 2 == 0 { Success } else { Failure };
        world.site.run_ci(number, result);
        let time = world.time_until(|it| it.site.status(head).unwrap().state == result);
        until_final = until_final.max(time);
        world.run_for(Duration::from_secs(round));
    }
    eprintln!("at most {until_pending:?} until pending, and {until_final:?} until final");
    assert!(until_pending.max(until_final) <= Duration::from_secs(30));
}

fn open_many(world: &mut World, count: usize) -> Vec<u64> {
    (0..count)
        .map(|it| world.site.open(&format!("a{it}:1"), "good"))
        .collect()
}

#[test]
#[ignore = "takes long"]
fn an_idle_panel_notices_rerun_ci_on_eight_red_requests_within_two_minutes() {
    let mut world = world();
    world.site.first_run = Some(Failure);
    let numbers = open_many(&mut world, 8);
    world.run_for(minutes(20));
    // The worst moment is right after a poll.
    let calls = world.site.calls;
    world.time_until(|it| it.site.calls > calls);
    for number in &numbers {
        world.site.run_ci(*number, Success);
    }
    let time = world.time_until(|it| numbers.iter().all(|n| it.site.is_green(it.site.head(*n))));
    eprintln!("eight reruns: all are green after {time:?}");
    assert!(time <= minutes(2));
    assert!(world.site.writes.windows(2).all(|it| it[1] - it[0] >= 1000));
}

#[test]
#[ignore = "takes long"]
fn while_50_requests_wait_for_ci_a_result_shows_within_30_seconds() {
    let mut world = world();
    world.site.first_run = Some(Pending);
    let numbers = open_many(&mut world, 50);
    world.run_for(minutes(5));
    world
        .site
        .call_times
        .insert(PROPOSER.to_owned(), Duration::from_millis(50));
    let mut longest = Duration::ZERO;
    for number in numbers.into_iter().step_by(10) {
        // The worst moment is right after a poll.
        let calls = world.site.calls;
        world.time_until(|it| it.site.calls > calls + 50);
        world.site.run_ci(number, Success);
        longest = longest.max(world.time_until(|it| it.site.is_green(it.site.head(number))));
    }
    eprintln!("50 waiting requests: green after at most {longest:?}");
    assert!(longest <= Duration::from_secs(30));
}

#[test]
#[ignore = "takes long"]
fn more_revocations_than_one_visit_has_ordinary_writes_all_turn_red_first() {
    let mut world = world();
    let numbers = open_many(&mut world, 12);
    world.run_for(minutes(3));
    let ids = Vec::from_iter(numbers.iter().map(|it| world.only_proposal(*it)));
    for number in numbers {
        world.site.retarget(number, "release");
    }
    world.check();
    assert!(ids.iter().all(|it| world.is_revoked(*it)));
}
