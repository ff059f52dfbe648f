//! Somebody pushes to main without a decision. Every command says so, and the ways out work.

use serde_json::Value;
use testutils::fixtures::bypass::{slip, team};

#[test]
fn verify_suggests_no_landing_for_a_ref_that_was_moved_back_past_a_ratified_move() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let old = team.world.git(&team.server, &["rev-parse", "main"]);
    slip(alice);
    alice.propose_ratifying("second");
    alice.ok(&["land"]);
    alice.sync();
    team.world
        .git(&team.server, &["update-ref", "refs/heads/main", &old]);
    assert_eq!(
        alice.sync()["proposals"]["shown"][0]["blocker"],
        "cannot-land"
    );
    alice.no(6, "CANNOT_LAND", &["land"]);
    let failure = alice.no(7, "VERIFICATION_FAILED", &["verify"]);
    assert_eq!(failure["next"], Value::Null, "{failure}");
}
