//! The whole life of a team's panel, with a home of its own for each party.

use std::fs;

use git_quorum_forge::CheckState;
use serde_json::Value;
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::{Hosted, MODE, REVIEWERS, STATUS};
use testutils::fixtures::solo::colleagues::{machine, needs, owner_option};
use testutils::world::Seat;

/// Returns a new clone of the forge on a machine of its own.
fn clone(hosted: &Hosted, name: &str) -> Seat {
    machine(
        &hosted.solo.world,
        name,
        &hosted.project.clone_url(&hosted.ann),
    )
}

/// Lets an owner approve a request from her laptop, and merges it when it is green.
fn approve_and_merge(hosted: &Hosted, owner: &Seat, number: u64) {
    let request = format!("#{number}");
    hosted.solo.wait(|| {
        needs(owner)
            .iter()
            .any(|it| it["request"]["number"] == number)
            && owner.run(&["diff", &request]).code == 0
    });
    let head = hosted.forge().request(number).unwrap().head;
    assert_ne!(
        hosted.status(&head).map(|it| it.state),
        Some(CheckState::Success)
    );
    let name = owner.git(&["config", "quorum.owner"]);
    owner.ok(&["approve", &request, "--as", &name]);
    merge_when_green(hosted, number);
}

fn merge_when_green(hosted: &Hosted, number: u64) {
    let head = hosted.forge().request(number).unwrap().head;
    hosted.wait_for_status(&head, CheckState::Success);
    hosted.project.merge(&hosted.bob, number, "squash");
}

/// Waits until the forge has the proof for all of `main`.
fn wait_for_proof(hosted: &Hosted, auditor: &Seat, ledger: &str) {
    hosted.solo.wait(|| {
        auditor.git(&["pull", "-q", "--ff-only"]);
        auditor.run(&["verify", "--genesis", ledger]).code == 0
    });
}

fn own_request(started: &Value) -> u64 {
    let number = &started["pull_requests"]["own_request"]["number"];
    number.as_u64().unwrap()
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_team_outlives_its_laptop_and_its_server_and_passes_an_audit() {
    let hosted = Hosted::unstarted_on(Host::SharedGitea);
    let (solo, project) = (&hosted.solo, &hosted.project);
    let ann = &solo.app;
    project.protect("main", &[STATUS]);

    // Ann starts the panel on her laptop, and Bea approves its first request from hers.
    let second_owner = owner_option(&solo.world, "bea");
    let started = hosted.start(&[&second_owner, "--auto-merge=dependabot/*"]);
    hosted.hurry("");
    let first_ledger = hosted.ledger();
    let bea = clone(&hosted, "bea");
    let key = solo.world.key("bea").display().to_string();
    let join = [
        "join",
        "--as=bea",
        "--key",
        &key,
        "--genesis",
        &first_ledger,
    ];
    solo.wait(|| bea.run(&join).code == 0);
    approve_and_merge(&hosted, &bea, own_request(&started));

    // Bob's agent needs only Git and the forge, and his `start` creates no second panel.
    let bob = machine(&solo.world, "bob", &project.clone_url(&hosted.bob));
    let line = fs::read_to_string(bob.dir.join("AGENTS.md")).unwrap();
    assert!(line.contains("open a pull request"), "{line}");
    bob.git(&["switch", "-qc", "work"]);
    bob.commit("code", "fine\n");
    bob.git(&["push", "-q", "origin", "work"]);
    merge_when_green(
        &hosted,
        project.open(&hosted.bob, "work", "main", "Add code"),
    );
    let rival = bob.run(&hosted.start_args(&[]));
    assert!(rival.err.contains("Another panel already"), "{rival:?}");

    // The panel moves to a server.
    let file = solo.world.path("panel.export").display().to_string();
    ann.ok(&["stop", "--export", &file, "--owner-key", &solo.owner_key]);
    let server = clone(&hosted, "server");
    server.ok(&["start", "--port=0", "--import", &file]);

    // There it merges a bot's request, and takes Ann's approval from her laptop.
    let bot = hosted.host.user("bot");
    project.add_collaborator(&bot, "write");
    project.commit(&bot, "dependabot/bump", "version", "2\n");
    let bump = project.open(&bot, "dependabot/bump", "main", "Bump the version");
    solo.wait(|| hosted.is_merged(bump));
    let (rules, _) = hosted.request("rules", ".gitea/rules", "Be careful.\n");
    approve_and_merge(&hosted, ann, rules);
    wait_for_proof(&hosted, &clone(&hosted, "watcher"), &first_ledger);

    // The server is lost, with all its files.
    server.ok(&["stop"]);
    fs::remove_dir_all(solo.world.path("home-server")).unwrap();
    fs::remove_dir_all(&server.dir).unwrap();
    let spare = clone(&hosted, "spare");
    let again = [&["--again", MODE[1]][..], &REVIEWERS].concat();
    let restarted = spare.ok(&solo.start_args(&again));
    let ledger = restarted["ledger"].as_str().unwrap();
    assert_ne!(ledger, first_ledger);

    // Bea is still an owner, and approves the request that names the new ledger.
    solo.wait(|| bea.run(&["switch-ledger", ledger, "--accept"]).code == 0);
    approve_and_merge(&hosted, &bea, own_request(&restarted));

    let auditor = clone(&hosted, "auditor");
    wait_for_proof(&hosted, &auditor, ledger);
    let named = fs::read_to_string(auditor.dir.join(".quorum/ledger")).unwrap();
    assert!(named.contains(ledger), "{named}");
    let audit = auditor.run(&["audit", "--genesis", ledger]);
    assert_eq!(audit.code, 0, "{audit:?}");
    spare.ok(&["stop"]);
}
