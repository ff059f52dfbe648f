//! The service through stops, crashes, updates, moves and lost keys.

use serde_json::json;
use testutils::fixtures::solo::{PANEL, Solo};

#[test]
fn removal_undoes_start_and_keeps_the_ledger() {
    let solo = Solo::unstarted();
    let settings = || solo.app.git(&["config", "--local", "--list"]);
    let before = settings();
    solo.start(&PANEL);
    solo.lands("one");
    solo.app.git(&["switch", "-q", "main"]);
    solo.app.ok(&["stop"]);
    let removed = solo
        .app
        .ok(&["stop", "--remove", "--owner-key", &solo.owner_key]);
    assert_eq!(removed["edited"], json!(["AGENTS.md", ".quorum/ledger"]));
    let after = settings();
    let left = Vec::from_iter(after.lines().filter(|line| !before.contains(line)));
    assert!(
        left.len() == 1 && left[0].starts_with("quorum.ledger="),
        "{left:?}"
    );
    solo.app.git(&["commit", "-qam", "Leave"]);
    solo.app.git(&["push", "-q"]);
    let why = solo.app.run(&["why", "one"]);
    assert!(why.out.contains("author"), "{why:?}");
    let next = solo.app.run(&["next"]);
    assert!(next.err.contains("git quorum start"), "{next:?}");
    // Only the owner brings it back.
    solo.app.no(2, "NOT_CONFIRMED", &["start"]);
    solo.start(&[]);
}
