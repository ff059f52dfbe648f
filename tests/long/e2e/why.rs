//! `git quorum why` leads from a line to the decision that let it in.

use std::cell::Cell;
use std::fs;

use git_quorum_audit::{RefHistory, arrivals};
use git_quorum_core::id::Oid;
use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

/// Proposes what is checked out, and lets everybody decide and land it.
fn decide(team: &Team, title: &str) -> String {
    let author = &team.seats[0];
    let proposal = id(&author.ok(&["propose", "-m", title]));
    for seat in &team.seats[1..] {
        let text = format!("{title} is fine.");
        seat.ok(&["review", &proposal, "--approve", "-m", &text]);
    }
    team.settle(&proposal);
    author.ok(&["land", &proposal]);
    proposal
}

fn origin(answer: &Value) -> (&Value, &Value) {
    let origin = &answer["origins"]["shown"][0];
    (&origin["state"], &origin["decision"])
}

fn start(seat: &Seat) {
    seat.git(&["fetch", "-q", "origin"]);
    seat.git(&["checkout", "-q", "--detach", "origin/main"]);
}

#[test]
fn a_line_leads_to_the_decision_that_let_its_commit_in() {
    let team = Team::new(&["alice", "bob", "carol", "dave"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    start(alice);
    fs::create_dir(alice.dir.join("src")).unwrap();
    // Two commits of one proposal: the first one is in the middle of the branch.
    let middle = alice.commit("src/a", "one\n");
    alice.commit("src/a", "one\ntwo\n");
    let first = decide(&team, "Count to two");
    // A merge brings a commit of a side branch.
    start(alice);
    let side = alice.commit("src/b", "side\n");
    start(alice);
    alice.commit("src/a", "one\ntwo\nthree\n");
    alice.git(&["merge", "-q", "--no-edit", &side]);
    let second = decide(&team, "Merge the side");

    bob.sync();
    start(bob);
    let answer = bob.ok(&["why", "src/a:1"]);
    assert_eq!(origin(&answer), (&json!("decided"), &json!(first)));
    assert_eq!(answer["origins"]["shown"][0]["commit"], json!(middle));
    let dossier = &answer["decisions"]["shown"][0];
    assert_eq!(dossier["proposer"]["name"], "alice");
    let reviews = dossier["reviews"].as_array().unwrap();
    let by_bob = reviews
        .iter()
        .find(|review| review["member"]["name"] == "bob");
    assert_eq!(by_bob.unwrap()["text"], "Count to two is fine.");
    assert_eq!(dossier["decision"]["quorum"], 3);
    for asked in ["src/a:3", "src/b:1", side.as_str(), second.as_str()] {
        let answer = bob.ok(&["why", asked]);
        assert_eq!(
            answer["decisions"]["shown"][0]["proposal"],
            json!(second),
            "{asked}"
        );
    }
    // How much of the history was read before matters for the time only.
    let loaded = team.world.load(&team.server);
    let main = "refs/heads/main".parse().unwrap();
    let commits = [&middle, &side, &bob.git(&["rev-parse", "HEAD"])];
    let commits = commits.map(|commit| commit.trim().parse::<Oid>().unwrap());
    let found = |reads: usize| {
        let mut history = RefHistory::new(&loaded.tally, loaded.objects(), &main);
        let asked = Cell::new(0);
        history.read_ahead(|| asked.replace(asked.get() + 1) == reads);
        arrivals(history, commits).found
    };
    let expected = found(0);
    assert_eq!(expected.len(), 3);
    for reads in 1..4 {
        assert_eq!(found(reads), expected, "{reads} reads");
    }
    let both = bob.ok(&["why", "src/a"]);
    assert_eq!(both["decisions"]["shown"].as_array().unwrap().len(), 2);

    // The command looks up the line that the reader sees. A path is relative to the current
    // directory.
    fs::write(bob.dir.join("src/a"), "zero\none\ntwo\nthree\n").unwrap();
    let below = bob.at(bob.dir.join("src"));
    let answer = below.ok(&["why", "a:2"]);
    assert_eq!(origin(&answer), (&json!("decided"), &json!(first)));
    let text = below.run(&["why", "a:2", "--all"]).out;
    assert!(text.contains("| Count to two is fine."), "{text}");
    assert!(text.lines().count() < 25, "{text}");
    let new = below.no(6, "NO_DECISION", &["why", "a:1"]);
    assert_eq!(origin(&new["data"]).0, "not-in-ref");
}

#[test]
fn why_reports_that_no_decision_covers_a_line() {
    let team = Team::new(&["alice", "bob", "carol", "dave"]);
    let alice = &team.seats[0];
    alice.no(6, "NO_DECISION", &["why", "readme"]);
    start(alice);
    fs::write(alice.dir.join("binary"), b"a\0b\n").unwrap();
    alice.commit("a", "a\n");
    decide(&team, "Add files");
    alice.sync();
    start(alice);
    let old = alice.no(6, "NO_DECISION", &["why", "readme:1"]);
    assert_eq!(origin(&old["data"]).0, "older-than-decisions");
    alice.no(2, "NOT_TEXT", &["why", "binary:1"]);
    alice.no(3, "NOT_FOUND", &["why", "nowhere"]);
    alice.no(2, "USAGE", &["why", "a:0"]);
    // The server has no gate, so anybody can push to main.
    let forced = alice.commit("a", "a\nforced\n");
    let own = alice.no(6, "NO_DECISION", &["why", &forced]);
    assert_eq!(origin(&own["data"]).0, "not-in-ref");
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    alice.sync();
    let answer = alice.no(6, "NO_DECISION", &["why", "a:2"]);
    assert_eq!(origin(&answer["data"]).0, "not-decided");
    let proposal = alice.propose_ratifying("on top");
    for seat in &team.seats[1..] {
        seat.approve(&proposal);
    }
    team.settle(&proposal);
    alice.ok(&["land", &proposal]);
    alice.sync();
    let answer = alice.no(6, "NO_DECISION", &["why", "a:2"]);
    assert_eq!(
        origin(&answer["data"]),
        (&json!("unexplained"), &json!(proposal))
    );
}

#[test]
fn a_list_of_ignored_commits_hides_no_commit_and_may_be_missing() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    start(alice);
    let written = alice.commit("a", "one two\n");
    let formatted = alice.commit("a", "one  two\n");
    alice.commit("ignored", &format!("{formatted}\n"));
    decide(&team, "Count to two");
    start(alice);
    for list in ["ignored", "missing"] {
        alice.git(&["config", "blame.ignoreRevsFile", list]);
        let answer = alice.ok(&["why", "a:1"]);
        assert_eq!(answer["origins"]["shown"][0]["commit"], json!(formatted));
        for asked in ["a:1", "a"] {
            let run = alice.run(&["why", asked]);
            let has_note = run.err.contains(&format!("git quorum why {written}"));
            assert_eq!(has_note, list == "ignored", "{run:?}");
        }
    }
}

#[test]
fn old_commits_take_one_line_and_a_renamed_branch_keeps_its_approvals() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    // Without a start, as in a ledger of an earlier release, these commits are old by their dates.
    fs::remove_dir_all(alice.dir.join(".git/quorum/seen")).unwrap();
    start(alice);
    alice.commit("a", "one\n");
    alice.commit("a", "one\ntwo\n");
    let mut backdate = team.world.command("git", &alice.dir);
    backdate.args(["rebase", "-q", "--force-rebase", "origin/main"]);
    backdate.env("GIT_COMMITTER_DATE", "2001-01-01T00:00:00Z");
    assert!(backdate.status().unwrap().success());
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    alice.commit("a", "one\ntwo\nthree\n");
    let change = decide(&team, "Count to three");
    let check = |name: &str| {
        assert_eq!(
            origin(&alice.ok(&["why", "a:3"])),
            (&json!("decided"), &json!(change))
        );
        let text = alice.run(&["why", "a"]).out;
        let expected = format!(
            "a: 1 line from approved changes and 2 lines from before any approved change.\n\
             a:1-2 was in {name} before this ledger approved any change there (2 commits).\n\
             a:3 came in with \"Count to three\""
        );
        assert!(text.starts_with(&expected), "{text}");
    };
    check("main");
    team.world
        .git(&team.server, &["branch", "-m", "main", "trunk"]);
    alice.ok(&["charter", "protect", "trunk"]);
    alice.ok(&["charter", "unprotect", "main"]);
    alice.sync();
    check("trunk");
}
