//! What members see and do on a branch that a forge merges. No panel and no forge runs here.

mod gaps;
mod local_changes;
mod requests;

use serde_json::Value;
use testutils::forge_desk::ForgeDesk;
use testutils::world::Seat;

/// Syncs, and returns the view of a proposal.
fn view(seat: &Seat, typed: impl ToString) -> Value {
    seat.sync();
    seat.ok(&["status", &typed.to_string()])["proposal"].take()
}

/// Syncs, and returns what needs the owner.
fn needs(desk: &ForgeDesk) -> Vec<Value> {
    let mut listed = desk.read_as_owner(|owner| owner.ok(&["next", "--all"]));
    serde_json::from_value(listed["for_owner"]["shown"].take()).unwrap()
}

/// Returns the events that `watch --once` prints.
fn events(seat: &Seat) -> Vec<Value> {
    let run = seat.run(&["watch", "--once", "--json"]);
    assert_eq!(run.code, 0, "{run:?}");
    let envelopes = run
        .out
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap());
    let data = envelopes.map(|mut envelope| envelope["data"].take());
    data.filter(|it| it["event"].is_string()).collect()
}
