//! How many calls of the API a panel needs, and how soon it posts.

use std::time::Duration;

use git_quorum_forge::CheckState::{Failure, Pending, Success};

use super::super::programs::BUG;
use super::world;
use crate::service::simulator::panel::minutes;

#[test]
#[ignore = "takes long"]
fn an_idle_hour_with_250_open_requests_takes_at_most_120_calls() {
    let mut world = world();
    for index in 0..250 {
        let text = if index % 5 == 0 { BUG } else { "good" };
        let number = world.site.open(&format!("a{index}:1"), text);
        match index % 5 {
            1 => world.site.run_ci(number, Failure),
            2 => world.site.edit(number).request.is_draft = true,
            _ => {}
        }
    }
    world.run_for(minutes(17));
    let heads = world.site.statuses.keys();
    assert_eq!(heads.filter(|it| world.site.is_green(**it)).count(), 100);
    let first_calls = world.site.calls;
    world.run_for(minutes(60));
    let calls = world.site.calls - first_calls;
    eprintln!("250 requests: {first_calls} calls until idle, and {calls} in an idle hour");
    assert!(calls <= 120, "{calls} calls");
}

#[test]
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
