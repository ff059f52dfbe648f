//! The long stories that go with `tests/program/answers/errors.rs`.

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::Stage;
use testutils::fixtures::answers::story::team;

#[test]
fn a_value_that_no_decision_backs_fails_verification() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let alice = &seats[0];
    stage.commit(alice, "main.rs", "fn main() { hello() }\n");
    let first = alice.ok(&["propose", "-m", "Call hello"])["id"]
        .as_str()
        .unwrap()
        .to_owned();
    for seat in &seats[1..] {
        seat.ok(&["review", &first, "--approve"]);
    }
    for seat in seats.iter().chain(&seats) {
        seat.ok(&["sync"]);
    }
    alice.ok(&["land"]);
    // The server has no gate, so anybody can push to main.
    stage.commit(alice, "main.rs", "fn main() { evil() }\n");
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    alice.ok(&["sync"]);
    assert_snapshot!("verification_failed", stage.show(alice, &["verify"]));
    let clone = stage.seat("unpinned");
    clone.git(&["fetch", "-q", "origin", "refs/quorum/*:refs/quorum/*"]);
    assert_snapshot!("unpinned", stage.show(&clone, &["verify"]));
}
