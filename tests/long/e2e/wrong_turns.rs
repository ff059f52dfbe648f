//! A person joins, loses her key, verifies what she has checked out, and leaves.

use testutils::fixtures::team::{Watcher, app, soon};
use testutils::world::{Seat, Team};

/// Lists the settings, refs, worktrees and files of a clone, apart from those that Git adds itself.
fn contents(seat: &Seat) -> String {
    seat.works(
        "git config --local --list; git for-each-ref --format='%(refname)' refs/quorum refs/heads
         git worktree list | wc -l; git status --porcelain
         find .git -path .git/objects -prune -o -path .git/logs -prune -o -type f -print |
             grep -vE 'HEAD$|packed-refs|COMMIT_EDITMSG|^.git/refs/|^.git/reftable' | sort",
    )
}

#[test]
fn every_error_on_a_new_laptop_names_the_request_for_a_new_key() {
    let team = Team::new(&["alice", "bob"]);
    let ledger = team.seats[0].git(&["config", "quorum.ledger"]);
    let change = team.seats[0].propose("one");
    let laptop = team.world.seat("laptop", team.server.to_str().unwrap());
    for command in [
        format!("join --as bob --genesis {ledger}"),
        format!("team watch --once --genesis {ledger}"),
        "team watch --once --as bob".to_owned(),
        format!("approve {change}"),
        format!("approve {change} --as bob"),
    ] {
        let run = laptop.sh(&format!("git quorum {command}"));
        assert!(
            run.code != 0 && run.err.contains("--request --new-key"),
            "{command}: {run:?}"
        );
    }
    let request = laptop.works("git quorum join --as bob --request --new-key");
    assert!(request.contains("charter rotate bob"), "{request}");
}

#[test]
fn join_leads_an_approver_to_install_until_she_has_the_hooks() {
    let app = app();
    let erin = app
        .world
        .seat("erin", app.world.path("server.git").to_str().unwrap());
    let argument = erin
        .sh("git quorum join --as erin --request --approver --no-passphrase")
        .out;
    app.works(&format!("git quorum team new bot {}", argument.trim()));
    let join = format!(
        "git quorum join --json --genesis {}",
        app.git(&["config", "quorum.ledger"])
    );
    for step in ["git quorum install", "git quorum next"] {
        let envelope: serde_json::Value = serde_json::from_str(&erin.sh(&join).out).unwrap();
        assert_eq!(envelope["next"], step);
        erin.works(step);
    }
}

#[test]
fn head_is_verified_as_the_protected_branch_wherever_it_is_checked_out() {
    let team = Team::with_options(&["alice"], &["--protect", "refs/tags/*"]);
    let alice = &team.seats[0];
    alice.propose("one");
    alice.ok(&["land"]);
    for checkout in [
        "-C main origin/main",
        "--detach origin/main",
        "-c work origin/main",
    ] {
        alice.works(&format!("git fetch -q && git switch -q {checkout}"));
        alice.ok(&["verify", "--backed", "HEAD"]);
    }
    alice.commit("two", "undecided");
    alice.no(7, "VERIFICATION_FAILED", &["verify", "--backed", "HEAD"]);
}

#[test]
fn leaving_restores_the_clone_that_made_a_team_and_one_that_joined() {
    let app = app();
    let carol = app
        .world
        .seat("carol", app.world.path("server.git").to_str().unwrap());
    let before = [&app, &carol].map(contents);
    let argument = carol.sh("git quorum join --as carol --request").out;
    app.works(&format!(
        "git quorum team new alice bob {}",
        argument.trim()
    ));
    let ledger = app.git(&["config", "quorum.ledger"]);
    carol.works(&format!(
        "git quorum team watch --once --no-land --genesis {ledger}"
    ));
    app.works("git quorum team watch --once");
    for (seat, before) in [&app, &carol].into_iter().zip(before) {
        seat.no(2, "NOT_CONFIRMED", &["uninstall", "--all"]);
        assert_eq!(seat.git(&["config", "quorum.ledger"]), ledger);
        for _ in 0..2 {
            seat.ok(&["uninstall", "--all", "--yes"]);
            assert_eq!(contents(seat), before);
        }
    }
}

#[test]
fn leaving_waits_for_the_watcher_and_deletes_no_work() {
    let app = app();
    app.works("git quorum team new alice bob");
    let [alice, bob] = ["alice", "bob"].map(|it| app.at(app.world.path(&format!("app-{it}"))));
    let commit = alice.commit("one", "on no branch");
    bob.works("echo secret >.env");
    let watcher = Watcher::start(&app, &[]);
    let refusal = || app.run(&["uninstall", "--all"]).err;
    soon(|| refusal().contains("git quorum stop"), refusal);
    assert_ne!(app.run(&["uninstall", "--all", "--yes"]).code, 0);
    drop(watcher);

    let text = app.works("git quorum uninstall --all --yes");
    assert_eq!(text.matches("left the worktree").count(), 2, "{text}");
    assert_eq!(alice.git(&["rev-parse", "HEAD"]), commit);
    assert_eq!(bob.works("cat .env").trim(), "secret");
    for seat in [&app, &alice, &bob] {
        assert!(
            !seat
                .git(&["config", "--local", "--list"])
                .contains("quorum.")
        );
    }
}
