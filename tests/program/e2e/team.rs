//! Tests `team new` and `team watch`.

use serde_json::json;
use testutils::fixtures::hints::follow;
use testutils::fixtures::team::{NEW, app, seats};
use testutils::world::id;

#[test]
fn the_remote_says_which_branch_to_protect() {
    let app = app();
    let server = app.at(app.world.path("server.git"));
    app.git(&["switch", "-q", "-c", "topic"]);
    app.git(&["push", "-q", "-u", "origin", "topic"]);
    server.git(&["symbolic-ref", "HEAD", "refs/heads/absent"]);
    app.no(2, "USAGE", &NEW);

    // This clone has not fetched the default branch, and has another one in mind.
    app.git(&["remote", "set-head", "origin", "topic"]);
    server.git(&["branch", "trunk", "main"]);
    server.git(&["symbolic-ref", "HEAD", "refs/heads/trunk"]);
    follow(&app, &app.no(3, "NOT_FOUND", &NEW));
    let team = app.ok(&NEW);
    assert_eq!(team["founded"]["protect"], json!(["refs/heads/trunk"]));
    let primer = seats(&app, &team)[0].run(&["prime"]).out;
    assert!(primer.contains("TOPIC origin/trunk"), "{primer}");
}

#[test]
fn a_watch_of_the_team_approves_nothing_and_goes_on_without_a_lost_member() {
    let app = app();
    let watch = ["team", "watch", "--once"];
    app.no(3, "NOT_FOUND", &watch);
    let [alice, bob] = seats(&app, &app.ok(&NEW));
    app.no(3, "NOT_FOUND", &["team", "watch", "--as", "erin"]);
    alice.commit("one", "one\n");
    let proposal = id(&alice.ok(&["propose", "-m", "One"]));
    app.ok(&watch);
    let status = || app.ok(&["status", &proposal]);
    assert_eq!(status()["proposal"]["approvals"], json!(["alice"]));

    // After this, only Bob's last vote is missing.
    bob.approve(&proposal);
    alice.sync();
    std::fs::remove_dir_all(&alice.dir).unwrap();
    let run = app.run(&watch);
    assert_eq!(run.code, 3, "{run:?}");
    assert!(run.err.contains("git quorum team new alice"), "{run:?}");
    assert_eq!(status()["state"], "landed");
}
