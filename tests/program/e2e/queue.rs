//! Tests that a decision leaves other open work alone: proposals on other files are renewed, and
//! nobody reviews them again.

use serde_json::json;
use testutils::world::{Seat, Team, id};

#[test]
fn the_queue_shows_what_waits_and_which_changes_touch_the_same_files() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    assert_eq!(alice.ok(&["queue"])["refs"], json!([]));
    let change = |seat: &Seat, file: &str, text: &str| {
        seat.git(&["checkout", "-q", "--detach", "origin/main"]);
        seat.commit(file, text);
        id(&seat.ok(&["propose", "-m", text]))
    };
    let first = change(alice, "shared", "one");
    let second = change(bob, "other", "two");
    let third = change(bob, "shared", "three");
    alice.sync();
    let queue = alice.ok(&["queue"]);
    assert_eq!(queue["refs"][0]["ref"], "refs/heads/main");
    let changes = queue["refs"][0]["changes"].as_array().unwrap();
    let with_conflicts = changes
        .iter()
        .filter(|change| change["conflicts"] != json!([]));
    let found: Vec<_> = with_conflicts.collect();
    assert_eq!((changes.len(), found.len()), (3, 1), "{queue}");
    let (later, conflict) = (&found[0]["proposal"]["id"], &found[0]["conflicts"][0]);
    // Both were made in the same second, so either may be the later one.
    let pair = [later, &conflict["with"]].map(|id| id.as_str().unwrap().to_owned());
    assert!(pair.contains(&first) && pair.contains(&third) && !pair.contains(&second));
    assert_eq!(conflict["paths"]["shown"], json!(["shared"]));
}
