//! The long stories that go with `tests/program/e2e/hints.rs`.

use serde_json::Value;
use testutils::fixtures::hints::{FOUR, follow, says, typed};
use testutils::world::{Seat, Team, id};

#[test]
fn the_doctor_says_how_git_fetch_brings_the_lanes_without_a_refspec() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    let server = team.server.to_str().unwrap();
    alice.git(&["clone", "-q", "--bare", server, "../bare.git"]);
    let bare = alice.at(team.world.path("bare.git"));
    bare.git(&["worktree", "add", "-q", "--detach", "../tree"]);
    let tree = alice.at(team.world.path("tree"));
    tree.ok(&["join"]);
    tree.ok(&["install"]);
    let finding = || {
        let examined = tree.run(&["doctor", "--json"]).out;
        let answer: Value = serde_json::from_str(&examined).unwrap();
        let findings = answer["data"]["findings"].as_array().unwrap().clone();
        let mut findings = findings.into_iter();
        findings.find(|f| f["check"] == "fetch-lanes").unwrap()
    };
    let before = finding();
    let (succeeded, text) = typed(&tree, before["mend"].as_str().unwrap());
    assert!(succeeded, "{before}: {text}");
    let after = finding();
    assert_ne!(before["standing"], after["standing"], "{after}");
}

#[test]
fn a_branch_that_is_behind_its_decisions_follows_them_as_verify_says() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    team.decide("a");
    // Nobody needs to use the branch. The server is right, so the answer is yes.
    let verified = |seat: &Seat| -> Value {
        let run = seat.run(&["verify", "--backed", "main", "--json"]);
        assert_eq!(run.code, 0, "{run:?}");
        serde_json::from_str(&run.out).unwrap()
    };
    // The branch is not checked out.
    follow(alice, &verified(alice));
    assert_eq!(verified(alice)["next"], Value::Null);
    // The branch is checked out.
    let bob = &team.seats[1];
    bob.sync();
    follow(bob, &verified(bob));
    assert_eq!(verified(bob)["next"], Value::Null);
    // The branch has a commit that nobody has decided yet. This is unfinished work and no attack.
    bob.commit("b", "b");
    let answer = bob.no(7, "VERIFICATION_FAILED", &["verify", "--backed", "main"]);
    follow(bob, &answer);
}

#[test]
fn a_removed_member_is_told_so_and_can_go_on_as_an_observer() {
    let team = Team::new(&["alice", "bob", "carol", "dave", "erin"]);
    let alice = &team.seats[0];
    let toml = alice.run(&["charter", "show", "--toml"]).out;
    let (without_erin, _) = toml.rsplit_once("[[members]]").unwrap();
    std::fs::write(alice.dir.join("next.toml"), without_erin).unwrap();
    let propose = [
        "charter",
        "propose",
        "--file",
        "next.toml",
        "-m",
        "erin goes",
    ];
    let change = id(&alice.ok(&propose));
    for seat in &team.seats[1..4] {
        seat.approve(&change);
    }
    for _ in 0..3 {
        team.seats[..4].iter().for_each(|seat| drop(seat.sync()));
    }
    let erin = &team.seats[4];
    let answer = erin.no(6, "MEMBER_REMOVED", &["sync"]);
    says(&answer, "message", &["removed erin"]);
    // A linked working tree has a member of its own, and the main one keeps its member.
    let path = erin.world.path("tree-erin");
    alice.git(&["worktree", "add", "-q", "--detach", path.to_str().unwrap()]);
    let tree = alice.at(path);
    tree.join("erin");
    let refused = tree.no(6, "MEMBER_REMOVED", &["sync"]);
    follow(&tree, &refused);
    tree.ok(&["sync"]);
    assert_eq!(tree.ok(&["status"])["member"], Value::Null);
    assert_eq!(alice.ok(&["status"])["member"], "alice");

    follow(erin, &answer);
    erin.ok(&["sync"]);
}

/// The command after `label` in what git printed.
fn advised<'a>(text: &'a str, label: &str) -> &'a str {
    let line = text.lines().find_map(|line| line.split_once(label));
    line.unwrap_or_else(|| panic!("{text}")).1.trim()
}

#[test]
fn a_refused_push_is_proposed_as_the_gate_says() {
    for pattern in ["main", "refs/heads/*"] {
        let team = Team::protecting(&FOUR, pattern);
        let alice = &team.seats[0];
        alice.at(team.server.clone()).ok(&["install", "--server"]);
        // The pushed commit is not the one that is checked out.
        let pushed = alice.commit("a", "a");
        alice.git(&["checkout", "-q", "--detach", "origin/main"]);
        let (succeeded, text) = typed(alice, &format!("git push origin {pushed}:main"));
        assert!(!succeeded, "{text}");
        let (succeeded, text) = typed(alice, advised(&text, "remote:   next: "));
        assert!(succeeded, "{text}");
        let open = alice.ok(&["status"])["proposals"]["shown"][0].clone();
        assert_eq!(open["to"], pushed, "{open}");
    }
}

#[test]
fn the_gate_and_the_hook_name_what_holds_a_change_up() {
    let team = Team::with_options(&FOUR, &["--check", "true"]);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    alice.at(team.server.clone()).ok(&["install", "--server"]);
    let proposal = alice.propose("a");
    alice.ok(&["install"]);
    let both_say = |words: &str| {
        alice.git(&["fetch", "-q"]);
        for option in ["--verify", "--no-verify"] {
            let (succeeded, text) = typed(alice, &format!("git push {option} origin HEAD:main"));
            assert!(!succeeded && text.contains(words), "{words}: {text}");
        }
    };
    bob.ok(&["reject", &proposal, "-m", "No."]);
    both_say("it was rejected by bob");
    bob.ok(&["check", &proposal, "--name", "tests", "--fail", "-m", "No."]);
    both_say("it has 1 failed check: tests");
    for seat in [carol, dave] {
        seat.ok(&[
            "check", &proposal, "--name", "tests", "--pass", "-m", "Yes.",
        ]);
        seat.approve(&proposal);
    }
    both_say("it needs votes, which `git quorum sync` casts");
}

#[test]
fn a_refused_commit_is_proposed_as_the_hook_says() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    typed(alice, "git quorum install");
    std::fs::write(alice.dir.join("a"), "a").unwrap();
    alice.git(&["add", "."]);
    let (succeeded, text) = typed(alice, "git commit -q -m a");
    assert!(!succeeded, "{text}");
    let command = advised(&text, "next: git switch").to_owned();
    let (succeeded, text) = typed(alice, &format!("git switch {command}"));
    assert!(succeeded, "{command}: {text}");
    assert_eq!(alice.git(&["status", "--porcelain"]), "");
    let open = alice.ok(&["status"])["proposals"]["shown"][0].clone();
    assert_eq!(open["to"], alice.git(&["rev-parse", "HEAD"]), "{open}");
}

#[test]
fn the_next_step_depends_on_who_asks() {
    let team = Team::new(&FOUR);
    let proposal = team.seats[0].propose("a");
    let next = |seat: &Seat, args: &[&str]| {
        let json = [args, &["--json"]].concat();
        let answer: Value = serde_json::from_str(&seat.run(&json).out).unwrap();
        answer["next"].as_str().unwrap_or_default().to_owned()
    };
    let [alice, bob, carol, _] = team.seats.as_slice() else {
        panic!()
    };
    assert!(next(alice, &["sync"]).starts_with("git quorum wait "));
    // Whoever has not looked is not invited to approve.
    let look = format!("git quorum show {}", &proposal[..12]);
    assert_eq!(next(bob, &["sync"]), look);
    assert_eq!(next(bob, &["status", &proposal]), look);
    assert!(next(bob, &["show", &proposal]).starts_with("git quorum diff "));
    let rejected = next(carol, &["review", &proposal, "--reject", "-m", "no"]);
    assert!(rejected.starts_with("git quorum wait "), "{rejected}");
    bob.sync();
    let task = bob.ok(&["next"])["tasks"]["shown"][0].clone();
    assert_eq!(
        (&task["reason"], &task["command"]),
        (&"carol: no".into(), &look.into())
    );
}

#[test]
fn a_charter_that_was_shown_can_be_approved_as_the_next_step_says() {
    let team = Team::new(&FOUR);
    let [alice, bob, ..] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = id(&alice.ok(&["charter", "protect", "refs/heads/release"]));
    bob.sync();
    let shown = bob.run(&["show", &proposal, "--json"]);
    follow(bob, &serde_json::from_str(&shown.out).unwrap());
    let approvals = bob.ok(&["status", &proposal])["proposal"]["approvals"].clone();
    assert_eq!(approvals, serde_json::json!(["alice", "bob"]));
    assert!(!bob.run(&["reject", "--help"]).out.contains("--seen"));
    bob.ok(&[
        "reject",
        &proposal,
        "--seen",
        "12345678",
        "-m",
        "On second thoughts.",
    ]);
}
