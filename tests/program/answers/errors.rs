//! Errors that users meet. Each says what happened, why, and what to do next.

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::Stage;
use testutils::fixtures::answers::story::team;

#[test]
fn an_error_names_the_next_command() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let (alice, bob) = (&seats[0], &seats[1]);
    // Git's message would otherwise depend on the mounts of this machine.
    let outside = alice
        .at(stage.world.path("home"))
        .with("GIT_DISCOVERY_ACROSS_FILESYSTEM", "1");
    let no_ledger = alice.at(stage.world.path("first"));
    let stranger = stage.seat("stranger");
    stranger.ok(&["join"]);
    let mut errors = |name: &str, seat: &testutils::world::Seat, args: &[&str]| {
        let shown = stage.show(seat, args);
        assert!(shown.contains("\"ok\": false"), "{shown}");
        assert_snapshot!(name, shown);
    };
    errors("no_repository", &outside, &["status"]);
    errors("no_ledger", &no_ledger, &["status"]);
    errors("bad_id", alice, &["status", "xyz"]);
    errors("not_found", alice, &["status", "0123456789ab"]);
    errors("nothing_to_propose", alice, &["propose", "-m", "Nothing"]);
    errors(
        "not_protected",
        alice,
        &["propose", "-m", "x", "--onto", "topic"],
    );
    errors("no_editor", alice, &["charter", "edit", "-m", "x"]);
    errors("no_member", &stranger, &["propose", "-m", "x"]);
    errors("no_such_remote", alice, &["sync", "--remote", "nowhere"]);
    errors(
        "ledger_exists",
        alice,
        &[
            "init",
            "--as",
            "erin",
            "--key",
            "x",
            "--protect",
            "main",
            "--member",
            "erin=../keys/bob.pub",
        ],
    );
    errors("no_such_folder", alice, &["status", "-C", "nowhere"]);
    errors("usage", alice, &["withdraw"]);
    errors("checked_out", bob, &["install", "--server"]);
}
