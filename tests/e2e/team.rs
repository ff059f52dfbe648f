//! Tests `team new` and `team remove`.

use serde_json::json;

use crate::fixtures::hints::follow;
use crate::fixtures::team::{NEW, app, seats};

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
