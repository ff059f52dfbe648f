//! An existing panel changes its mode, moves, or ends.

use std::fs;

use git_quorum_forge::CheckState;
use serde_json::json;
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::{Hosted, MODE, REVIEWERS, STATUS};
use testutils::world::id;

/// Starts a panel in direct mode, whose mirror pushes with the token.
fn start_direct(hosted: &Hosted) -> String {
    let args = hosted.solo.start_args(&[REVIEWERS[0], MODE[1]]);
    hosted.solo.app.noted(&args).1
}

fn wait_for_mirror(hosted: &Hosted) {
    let solo = &hosted.solo;
    solo.wait(|| hosted.project.tip("main") == Some(solo.main()));
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_panel_whose_first_push_is_refused_follows_the_hint() {
    let hosted = Hosted::unstarted_on(Host::SharedGitea);
    let solo = &hosted.solo;
    hosted.project.protect("main", &[]);
    let tip = hosted.project.tip("main").unwrap();
    let notes = start_direct(&hosted);
    assert!(
        notes.contains("--token-file=../token") && notes.contains(" --pull-requests"),
        "{notes}"
    );
    assert_ne!(solo.main(), tip);
    solo.wait(|| {
        solo.app
            .noted(&["start"])
            .1
            .contains("git quorum start --pull-requests")
    });

    // The mirror's token is good enough.
    let started = solo.start(&[MODE[0], "--expect=build"]);
    assert_eq!(started["pull_requests"]["own_request"]["number"], 1);
    assert_eq!(solo.main(), tip);
    assert!(solo.app.ok(&["status"])["panel"]["mirror"].is_null());
    let charter = hosted.charter();
    assert_eq!(charter["forge"]["branches"][0]["start"], tip);
    assert_eq!(charter["rules"]["checks"][0]["name"], "ci");
}

#[test]
fn the_mode_begins_only_when_the_forge_has_every_decision() {
    let hosted = Hosted::unstarted();
    let solo = &hosted.solo;
    hosted.instruct_agents();
    hosted.project.protect("main", &[]);
    start_direct(&hosted);
    solo.write("decided", "fine\n");
    let change = id(&solo.app.ok(&["propose", "-m", "A change"]));
    solo.wait(|| solo.has("decided"));
    solo.app.no(7, "NOT_LANDED", &solo.start_args(&[MODE[0]]));
    assert_eq!(hosted.charter().get("forge"), None);

    hosted.project.unprotect("main");
    hosted.hurry("");
    wait_for_mirror(&hosted);
    solo.start(&[MODE[0]]);
    assert_eq!(
        hosted.charter()["forge"]["branches"][0]["start"],
        solo.main()
    );

    // The change is on a chain that has ended, and still counts as landed.
    solo.app.sync();
    let status = solo.app.run(&["status"]);
    assert!(!status.out.contains("cannot land"), "{status:?}");
    assert_eq!(
        solo.app.ok(&["show", &change])["proposal"]["state"],
        "landed"
    );
}

#[test]
fn leaving_the_mode_takes_back_green_statuses_and_changes_land_again() {
    let hosted = Hosted::new(&["--expect=build"]);
    let solo = &hosted.solo;
    solo.app.ok(&["stop"]);
    let (_, head) = hosted.request("topic", "notes", "fine\n");
    hosted
        .project
        .post_status(&hosted.ann, &head, STATUS, "success");

    let args = solo.start_args(&["--no-pull-requests"]);
    let (started, notes) = solo.app.noted(&args);
    assert!(started["pull_requests"].is_null());
    assert!(
        notes.contains("change that rule") && notes.contains("No tests run"),
        "{notes}"
    );
    assert_eq!(hosted.status(&head).unwrap().state, CheckState::Pending);
    let charter = hosted.charter();
    assert_eq!(charter["forge"]["branches"], json!([]));
    assert_eq!(charter["rules"]["checks"], json!([]));

    hosted.project.unprotect("main");
    solo.lands("direct");
    wait_for_mirror(&hosted);
}

#[test]
fn neither_an_option_nor_an_edit_leaves_the_mode_over_a_gap() {
    let hosted = Hosted::new(&[]);
    let solo = &hosted.solo;
    solo.app.ok(&["stop"]);
    hosted.project.unprotect("main");
    let gap = hosted
        .project
        .commit(&hosted.ann, "main", "pushed", "gap\n");
    let leave = solo.start_args(&["--no-pull-requests"]);
    solo.app.no(4, "NOT_FETCHED", &leave);
    solo.app.ok(&["start"]);
    solo.wait(|| solo.main() == gap);
    solo.app.no(7, "VERIFICATION_FAILED", &leave);

    let settings = hosted.settings_text();
    let (before, rest) = settings.split_once("[pull_requests]").unwrap();
    let after = rest
        .split_once("\n[")
        .map_or(String::new(), |it| format!("[{}", it.1));
    fs::write(solo.panel().join("panel.toml"), format!("{before}{after}")).unwrap();
    let envelope = solo.app.no(2, "USAGE", &solo.start_args(&[]));
    assert!(
        envelope["hint"]
            .as_str()
            .unwrap()
            .contains("--no-pull-requests")
    );
}

#[test]
fn a_successor_keeps_the_start_the_settings_and_the_token() {
    let hosted = Hosted::new(&["--expect=build"]);
    let solo = &hosted.solo;
    let old = hosted.charter();
    hosted.project.unprotect("main");
    let gap = hosted
        .project
        .commit(&hosted.ann, "main", "pushed", "gap\n");
    solo.wait(|| solo.main() == gap);
    solo.app.no(
        2,
        "USAGE",
        &solo.start_args(&["--again", "--no-pull-requests"]),
    );

    let started = solo.start(&["--again"]);
    assert_eq!(started["created"], true);
    assert_eq!(started["tried"]["mirror"]["push"], "possible");
    let new = hosted.charter();
    assert_ne!(new["members"], old["members"]);
    assert_eq!(new["forge"], old["forge"]);
    assert_eq!(new["rules"]["checks"], old["rules"]["checks"]);
    solo.app.no(7, "VERIFICATION_FAILED", &["verify"]);
}

#[test]
fn a_copied_panel_runs_although_the_forge_has_moved_and_its_removal_names_the_rule() {
    let hosted = Hosted::new(&[]);
    let solo = &hosted.solo;
    solo.app.ok(&["stop"]);
    hosted.project.unprotect("main");
    hosted
        .project
        .commit(&hosted.ann, "main", "pushed", "gap\n");
    solo.works("cd ../home/.local/share && mv git-quorum old && cp -a old git-quorum");
    assert!(solo.start(&[])["failure"].is_null());

    let remove = ["stop", "--remove", "--owner-key", &solo.owner_key];
    let (_, notes) = solo.app.noted(&remove);
    assert!(notes.contains("remove that rule"), "{notes}");
}
