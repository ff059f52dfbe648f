//! Tests `team new` and `team watch`.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use testutils::fixtures::hints::follow;
use testutils::fixtures::team::{NEW, app, seats};
use testutils::world::{Seat, id};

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
fn a_team_can_have_people_beside_agents() {
    let app = app();
    app.no(2, "USAGE", &[&NEW[..], &["--human", "erin"]].concat());
    app.ok(&[&NEW[..], &["--human", "bob"]].concat());
    let charter = app.ok(&["charter", "show"]).to_string();
    let kinds = Vec::from_iter(charter.split("\"kind\":\"").skip(1).map(|it| &it[..5]));
    assert_eq!(kinds, ["agent", "human"], "{charter}");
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

const REMOVE: [&str; 5] = ["team", "remove", "bob", "--as", "alice"];

fn decide(alice: &Seat, bob: &Seat, proposal: &str) {
    bob.approve(proposal);
    alice.sync();
    bob.sync();
}

fn removal(app: &Seat) -> String {
    id(&app.no(6, "NOT_DECIDED", &REMOVE)["data"]["proposal"])
}

#[test]
fn a_team_is_finished_after_each_failure_and_lands_a_tested_change() {
    let app = app();
    let new = [&NEW[..], &["--check", "true", "--lines", "/src/"]].concat();
    let taken = app.world.path("app-bob");
    app.git(&["worktree", "add", "-q", "--detach", "../app-bob"]);
    app.no(4, "FILE_EXISTS", &new);
    assert_eq!(app.git(&["for-each-ref", "refs/quorum"]), "");
    app.git(&["worktree", "remove", taken.to_str().unwrap()]);
    for hook in ["server.git/hooks/update", "app/.git/hooks/post-checkout"] {
        app.world.script(hook, "exit 1");
        let failed = app.run(&new);
        assert!(failed.err.contains("same command again"), "{failed:?}");
        fs::remove_file(app.world.path(hook)).unwrap();
    }
    let ledger = app.git(&["config", "quorum.ledger"]);
    let team = app.ok(&new);
    assert_eq!(team["founded"]["ledger"], ledger);
    assert_eq!(app.ok(&["status"])["member"], Value::Null);
    assert!(app.run(&["charter", "show"]).out.contains("/src/"));
    app.no(4, "LEDGER_EXISTS", &NEW);

    let [alice, bob] = seats(&app, &team);
    assert_eq!(bob.git(&["config", "user.name"]), "bob");
    let commit = alice.commit("a", "a");
    assert_eq!(app.ok(&new), team);
    let proposal = id(&alice.ok(&["propose", "-m", "a"]));
    bob.ok(&["check", &proposal, "--name", "tests"]);
    decide(&alice, &bob, &proposal);
    alice.ok(&["land"]);
    assert!(
        app.git(&["ls-remote", "origin", "main"])
            .starts_with(&commit)
    );
}

#[test]
fn a_worktree_is_deleted_only_after_the_decision_and_no_work_is_lost() {
    let app = app();
    let team = app.ok(&NEW);
    let key = Path::new(team["members"][1]["key"].as_str().unwrap());
    let [alice, bob] = seats(&app, &team);
    let proposal = removal(&app);
    bob.ok(&["ask", "why", "-m", "Why?"]);
    assert_eq!(removal(&app), proposal);
    decide(&alice, &bob, &proposal);

    let left_behind = bob.commit("a", "a");
    bob.git(&["switch", "-q", "-c", "topic", "origin/main"]);
    let on_branch = bob.commit("hidden", "b");
    bob.git(&["update-index", "--assume-unchanged", "hidden"]);
    bob.git(&["config", "status.showUntrackedFiles", "no"]);
    for file in [".env", "hidden", "new"] {
        fs::write(bob.dir.join(file), "unsaved").unwrap();
    }
    let refused = app.no(6, "UNSAVED_WORK", &REMOVE);
    assert_eq!(
        refused["data"]["unsaved"]["shown"],
        json!([".env", "hidden", "new"])
    );
    bob.git(&["update-index", "--no-assume-unchanged", "hidden"]);
    bob.git(&["stash", "--all"]);
    let submodule = format!("160000,{on_branch},lib");
    bob.git(&["update-index", "--add", "--cacheinfo", &submodule]);
    bob.git(&["commit", "-qm", "Add a submodule"]);
    let on_branch = bob.git(&["rev-parse", "HEAD"]);
    fs::create_dir(bob.dir.join("lib")).unwrap();
    fs::write(bob.dir.join("lib/notes"), "unsaved").unwrap();
    let refused = app.no(6, "UNSAVED_WORK", &REMOVE);
    assert_eq!(refused["data"]["unsaved"]["shown"], json!(["lib"]));
    fs::remove_file(bob.dir.join("lib/notes")).unwrap();
    bob.no(2, "USAGE", &REMOVE);
    assert!(key.exists());

    app.ok(&REMOVE);
    assert!(!bob.dir.exists() && !key.exists());
    assert_eq!(
        app.git(&["rev-parse", "--glob=refs/removed/bob"]),
        left_behind
    );
    assert_eq!(app.git(&["rev-parse", "topic"]), on_branch);
    assert_eq!(app.git(&["show", "stash:hidden"]), "unsaved");
    assert_eq!(app.ok(&REMOVE)["deleted"], json!([]));
}

#[test]
fn a_clone_stands_alone_and_outlasts_its_member() {
    let app = app();
    app.git(&["remote", "set-url", "origin", "../server.git"]);
    app.no(2, "BAD_PATH", &["team", "new", "alice", "--dir", "../team"]);
    app.git(&["config", "quorum.runner", "env"]);
    let new = [&NEW[..], &["--clones", "--dir", "../team"]].concat();
    let team = app.ok(&new);
    assert_eq!(app.ok(&new)["members"], team["members"]);
    app.no(4, "FILE_EXISTS", &NEW);
    let [alice, bob] = seats(&app, &team);
    assert_eq!(bob.git(&["config", "quorum.runner"]), "env");
    decide(&alice, &bob, &removal(&app));
    let removed = app.ok(&REMOVE);
    assert_eq!(removed["deleted"][1], team["members"][1]["key"]);
    assert!(bob.dir.join(".git").is_dir());
}

#[test]
fn the_creator_signs_the_start_however_the_team_is_set_up() {
    for way in ["worktrees", "clones", "elsewhere", "no remote"] {
        let app = app();
        let start = app.git(&["rev-parse", "HEAD"]);
        let mut new = NEW.to_vec();
        match way {
            "clones" => new.push("--clones"),
            "elsewhere" => {
                let server = app.git(&["remote", "get-url", "origin"]);
                let request =
                    app.world
                        .seat("bob", &server)
                        .run(&["join", "--as", "bob", "--request"]);
                fs::write(app.world.path("request"), request.out).unwrap();
                new[3] = "bob=../request";
            }
            "no remote" => {
                app.git(&["remote", "remove", "origin"]);
            }
            _ => {}
        }
        let team = app.ok(&new);
        let alice = app.at(team["members"][0]["folder"].as_str().unwrap().into());
        alice.git(&["switch", "-qc", "topic"]);
        alice.commit("a", "a");
        let proposal = id(&alice.ok(&["propose", "-m", "a"]));
        // A proposal stands alone in its entry, so the start goes into the next one.
        alice.ok(&["comment", &proposal, "-m", "Please read this."]);
        let entries = alice.git(&["log", "--all", "--format=%B", "--grep=refs stood at: "]);
        assert_eq!(entries.matches("refs stood at: ").count(), 1, "{way}");
        let value = format!(r#"\"refs/heads/main\":\"{start}\""#);
        assert!(entries.contains(&value), "{way}: {entries}");
    }
}

#[test]
fn only_clones_need_a_remote_and_either_team_has_hooks() {
    for options in [&[][..], &["--clones"]] {
        let app = app();
        app.git(&["remote", "remove", "origin"]);
        app.git(&["switch", "-q", "-c", "topic"]);
        let new = [&NEW[..], options].concat();
        if !options.is_empty() {
            follow(&app, &app.no(3, "NO_REMOTE", &new));
        }
        let team = app.ok(&new);
        assert_eq!(team["founded"]["protect"], json!(["refs/heads/main"]));
        app.ok(&["doctor"]);
        seats(&app, &team)[1].ok(&["doctor"]);
    }
}

#[test]
fn a_deleted_worktree_comes_back_with_its_commits() {
    let app = app();
    let new = [&NEW[..], &["--dir", "../team", "--check", "true"]].concat();
    let [alice, bob] = seats(&app, &app.ok(&new));
    let commit = bob.commit("a", "a");
    for again in [&new[..], &["team", "new", "bob"]] {
        fs::remove_dir_all(&bob.dir).unwrap();
        app.ok(again);
        assert_eq!(bob.git(&["rev-parse", "HEAD"]), commit);
        assert_eq!(bob.git(&["status", "--porcelain"]), "");
        assert_eq!(bob.ok(&["status"])["member"], "bob");
    }
    // Git gives a new worktree the settings of the one in which it is added.
    app.git(&["worktree", "remove", bob.dir.to_str().unwrap()]);
    alice.ok(&["team", "new", "bob"]);
    assert_eq!(bob.git(&["config", "user.name"]), "bob");
    assert_eq!(bob.ok(&["status"])["member"], "bob");
}
