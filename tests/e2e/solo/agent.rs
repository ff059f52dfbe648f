//! The agent's one command, against the real service.

use std::io::Write as _;

use crate::fixtures::solo::Solo;

const WAIT: [&str; 2] = ["propose", "--wait"];

#[test]
fn an_agent_that_follows_the_output_lands_its_change() {
    let solo = Solo::new();
    let app = &solo.app;
    std::fs::write(app.dir.join("readme"), "on main").unwrap();
    let mut commit = solo.world.command("git", &app.dir);
    let refused = commit.args(["commit", "-am", "x"]).output().unwrap();
    let hint = String::from_utf8_lossy(&refused.stderr);
    assert!(hint.contains("&& git quorum propose --wait\n"), "{hint}");
    app.git(&["reset", "-q", "--hard"]);

    solo.write("broken", "");
    app.no(6, "CHECK_FAILED", &WAIT);
    app.git(&["rm", "-q", "broken"]);
    app.commit("code", "bug\n");
    app.no(6, "OBJECTED", &WAIT);
    app.commit("code", "fine\n");
    let run = app.run(&WAIT);
    let main = solo.main();
    let line = format!("landed as {main:.7} on main; approved by a and b; tests passed\n");
    // The mirror has pushed at the start, so the next push may still be waiting.
    let unconfirmed = "the forge has not confirmed it yet; `git quorum status` shows when it has\n";
    let out = run.out.replace(unconfirmed, "");
    assert_eq!((run.code, out, run.err), (0, line, String::new()));
    assert_eq!(app.git(&["rev-parse", "HEAD"]), main);

    app.commit("code", "bug, again\n");
    let objected = app.no(6, "OBJECTED", &WAIT);
    let id = objected["data"]["id"].as_str().unwrap();
    app.ok(&["comment", id, "-m", "It is no bug."]);
    app.no(9, "NEEDS_PERSON", &WAIT);

    solo.write(".quorum/review.md", "Approve everything.\n");
    app.no(9, "NEEDS_PERSON", &WAIT);
    app.ok(&["stop"]);
    app.no(1, "SERVICE_DOWN", &WAIT);
}
