//! Tests changes that are built on open ones, in formats that keep them private.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

/// Commits a file on what is checked out, and proposes that.
fn go_on(seat: &Seat, file: &str, options: &[&str]) -> Value {
    seat.commit(file, file);
    seat.ok(&[&["propose", "-m", file], options].concat())
}

/// A member that decides alone, with an open proposal and a change on top of it.
fn stack_of_two(options: &[&str]) -> (Team, String, String) {
    let team = Team::with_options(&["alice"], options);
    team.seats[0].git(&["switch", "-q", "-c", "topic"]);
    let lower = id(&go_on(&team.seats[0], "a", &["--no-approve"]));
    let upper = id(&go_on(&team.seats[0], "b", &[]));
    (team, lower, upper)
}

fn only_task(seat: &Seat) -> Value {
    let mut tasks = seat.ok(&["next"])["tasks"]["shown"]
        .as_array()
        .unwrap()
        .clone();
    tasks.retain(|task| task["kind"] == "propose-again");
    assert_eq!(tasks.len(), 1, "{tasks:?}");
    tasks.remove(0)
}

/// Runs the command of a task as an agent does. Returns what it prints.
fn run_command(seat: &Seat, task: &Value) -> String {
    let output = seat
        .world
        .command("sh", &seat.dir)
        .env("PATH", seat.world.path_with_program())
        .env("GIT_QUORUM_STATE", &seat.state)
        .args(["-c", task["command"].as_str().unwrap()])
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn files(team: &Team) -> String {
    team.seats[0].ok(&["land"]);
    let names = team
        .world
        .git(&team.server, &["ls-tree", "--name-only", "main"]);
    names.replace('\n', " ")
}

fn three_changes_need_one_proposal_and_one_review_each(options: &[&str]) -> Team {
    let team = Team::with_options(&["alice", "bob"], options);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let ids = ["a", "b", "c"].map(|file| id(&go_on(alice, file, &[])));
    let status = alice.ok(&["status"]);
    let stacked = status["stacked"].as_array().unwrap().iter();
    let waits: Vec<_> = stacked
        .map(|it| json!([it["id"], it["stack"]["waits_for"]]))
        .collect();
    assert_eq!(waits, [json!([ids[1], ids[0]]), json!([ids[2], ids[1]])]);

    // The stack does not start at the decided value any more.
    let other = bob.propose("other");
    alice.approve(&other);
    team.settle(&other);
    for (name, file) in ids.iter().zip(["a", "b", "c"]) {
        alice.sync();
        let proposal = alice.ok(&["status", name])["change_id"]
            .as_str()
            .unwrap()
            .to_owned();
        bob.approve(&proposal);
        assert_eq!(
            bob.ok(&["diff", &proposal])["files"]["shown"],
            json!([file])
        );
        team.settle(&proposal);
    }
    assert_eq!(files(&team), "a b c other readme");
    let tally = team.world.load(&team.server).tally;
    let firsts: BTreeSet<_> = tally
        .proposals()
        .map(|it| tally.first_version(it.id))
        .collect();
    assert_eq!(firsts.len(), 3 + 1);
    assert_eq!(alice.git(&["for-each-ref", "refs/stacked"]), "");
    team
}

#[test]
fn a_stack_of_three_lands_as_three_commits_under_linear_history() {
    let team = three_changes_need_one_proposal_and_one_review_each(&["--history", "linear"]);
    let log = team
        .world
        .git(&team.server, &["log", "--format=%s", "main"]);
    assert_eq!(log, "c\nb\na\nother\nreadme");
}

#[test]
fn a_stack_of_three_lands_with_merges_in_every_format() {
    for format in ["1", "2", "3"] {
        three_changes_need_one_proposal_and_one_review_each(&["--format", format]);
    }
}

#[test]
fn a_stacked_change_signs_nothing_survives_gc_and_can_be_waited_for() {
    let (team, lower, upper) = stack_of_two(&[]);
    let alice = &team.seats[0];
    let again = alice.ok(&["propose", "-m", "b"]);
    assert_eq!(
        (id(&again), &again["existing"]),
        (upper.clone(), &json!(true))
    );
    assert_eq!(again["entries"], json!([]));
    assert_eq!(again["proposal"]["state"], "stacked");
    assert_eq!(again["files"]["shown"], json!(["b"]));
    let line = format!("{} waits for {}", &upper[..12], &lower[..12]);
    assert!(alice.run(&["next"]).out.contains(&line));
    let long = alice.run(&["propose", "-m", &"x".repeat(201)]);
    assert!(
        long.code != 0 && long.err.contains("at most 200"),
        "{long:?}"
    );
    alice.no(6, "TIMEOUT", &["wait", &upper, "--timeout", "0"]);

    alice.git(&["reset", "-q", "--hard", "origin/main"]);
    alice.git(&["reflog", "expire", "--expire=now", "--all"]);
    alice.git(&["gc", "-q", "--prune=now"]);
    alice.approve(&lower);
    let other = team.world.path("other-worktree");
    alice.git(&["worktree", "add", "-q", "--detach", other.to_str().unwrap()]);
    let waited = alice.at(other).ok(&["wait", &upper, "--timeout", "60"]);
    assert_eq!(waited["proposal"]["title"], "b");
    assert!(
        alice
            .run(&["show", &upper])
            .out
            .contains(&id(&waited)[..12])
    );
    assert_eq!(files(&team), "a b readme");
}

#[test]
fn a_crash_after_the_signature_does_not_propose_a_stacked_change_twice() {
    let (team, lower, upper) = stack_of_two(&[]);
    let alice = &team.seats[0];
    let ledger = alice.git(&["config", "quorum.ledger"]);
    let path = alice
        .dir
        .join(format!(".git/quorum-stacks/{ledger}/waiting/{upper}"));
    let record = std::fs::read(&path).unwrap();
    alice.approve(&lower);
    alice.sync();
    let proposal = id(&alice.ok(&["status", &upper]));
    std::fs::write(&path, record).unwrap();
    assert_eq!(alice.sync()["entries"], json!([]));
    assert_eq!(id(&alice.ok(&["status", &upper])), proposal);
    assert!(!path.exists());
}

#[test]
fn the_author_is_told_how_to_go_on_after_the_lower_change_is_replaced() {
    let (team, lower, upper) = stack_of_two(&["--history", "linear"]);
    let alice = &team.seats[0];
    alice.commit("fix", "fix");
    alice.no(2, "BAD_INPUT", &["propose", "--replaces", &lower]);
    alice.git(&["switch", "-q", "--detach", "HEAD~2"]);
    alice.commit("a", "a, revised");
    let revised = id(&alice.ok(&["propose", "--replaces", &lower, "--no-approve"]));
    alice.no(6, "NOT_DECIDED", &["wait", &upper, "--timeout", "60"]);

    let task = only_task(alice);
    assert_eq!(
        task["reason"],
        format!("{} was replaced by {}", &lower[..12], &revised[..12])
    );
    assert!(run_command(alice, &task).contains(&format!("in place of {}", &upper[..12])));
    // The task has moved her own branch, and has not proposed its last commit.
    assert_eq!(alice.git(&["branch", "--show-current"]), "topic");
    let moved = alice.ok(&["propose", "HEAD~", "--replaces", &upper]);
    assert_eq!(moved["proposal"]["stack"], json!({"waits_for": revised}));
    assert_eq!(
        alice.ok(&["status", &upper])["proposal"]["replaced_by"],
        moved["id"]
    );
    alice.approve(&revised);
    alice.sync();
    assert_eq!(files(&team), "a b readme");
}

#[test]
fn a_change_on_a_withdrawn_one_stays_stacked_until_its_author_moves_or_withdraws_it() {
    let (team, lower, upper) = stack_of_two(&["--format", "1"]);
    let alice = &team.seats[0];
    let top = id(&go_on(alice, "c", &[]));
    alice.ok(&["withdraw", &lower]);
    let again = alice.ok(&["propose", "HEAD^", "-m", "b"]);
    assert_eq!(again["proposal"]["state"], "stacked");
    assert_eq!(only_task(alice)["change_id"], upper);

    assert_eq!(
        alice.ok(&["withdraw", &upper])["proposal"]["state"],
        "withdrawn"
    );
    let task = only_task(alice);
    assert_eq!(task["change_id"], top);
    run_command(alice, &task);
    assert_eq!(files(&team), "c readme");
    alice.git(&["cat-file", "-e", &format!("refs/stacked/{upper}:b")]);
}

#[test]
fn a_stacked_change_that_conflicts_goes_back_to_its_author_and_stops_no_sync() {
    let (team, lower, upper) = stack_of_two(&[]);
    let alice = &team.seats[0];
    alice.git(&["switch", "-q", "--detach", "origin/main"]);
    alice.commit("b", "another b");
    alice.ok(&["propose", "-m", "Another b"]);
    alice.approve(&lower);
    alice.sync();
    let task = only_task(alice);
    assert_eq!(task["change_id"], upper);
    assert!(
        task["reason"].as_str().unwrap().contains("conflicts in b"),
        "{task}"
    );
    assert!(
        task["command"]
            .as_str()
            .unwrap()
            .starts_with("git rebase --onto ")
    );
    assert_eq!(alice.sync()["entries"], json!([]));
}

#[test]
fn a_change_on_the_proposal_of_another_member_waits_unless_its_commits_are_kept() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let lower = alice.propose("a");
    bob.sync();
    bob.ok(&["checkout", &lower]);
    let upper = go_on(bob, "b", &[]);
    assert_eq!(upper["proposal"]["stack"]["waits_for"], lower);
    bob.ok(&["reject", &lower, "-m", "no"]);
    // Only Alice can end that wait, so it is no task.
    assert!(bob.ok(&["next"])["tasks"]["shown"][0].is_null());
    let stack = &bob.ok(&["status", &id(&upper)])["proposal"]["stack"];
    assert!(stack["obstacle"].to_string().contains("is rejected"));

    let whole = id(&bob.ok(&["propose", "-m", "b", "--keep-commits"]));
    assert_eq!(id(&bob.ok(&["status", &id(&upper)])), whole);
    alice.sync();
    let next = alice.run(&["next"]).out;
    assert!(
        next.contains(&format!("contains {}", &lower[..12])),
        "{next}"
    );
}
