//! A member's `pre-push` hook judges what she proposes, once, and nothing else (ADR 0057).

use std::fs;

use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Gives a clone a `pre-push` hook of its own, and then our hooks.
fn hook(seat: &Seat, body: &str) {
    seat.world
        .script(seat.dir.join(".git/hooks/pre-push"), body);
    seat.ok(&["install"]);
}

fn runs(team: &Team) -> String {
    fs::read_to_string(team.world.path("runs")).unwrap_or_default()
}

#[test]
fn the_hook_runs_once_for_a_change_and_once_for_a_stacked_one() {
    let team = Team::with_seats(&FOUR, 3);
    let alice = &team.seats[0];
    let log = r#"read from new to old; echo "${PWD##*/} $1 ${2##*/} $from $new $to" >>../runs"#;
    for seat in &team.seats {
        hook(seat, log);
    }
    alice.works("git config remote.origin.pushurl $(git config remote.origin.url)");
    let mut expected = String::new();
    let mut changes = Vec::new();
    for name in ["lower", "upper"] {
        alice.git(&["switch", "-qc", name]);
        let commit = alice.commit(name, name);
        changes.push(id(&alice.ok(&["propose", "-m", name])));
        alice.ok(&["propose"]);
        let branch = format!("refs/heads/{name}");
        expected += &format!("alice origin server.git {branch} {commit} {branch}\n");
        assert_eq!(runs(&team), expected);
    }
    for change in &changes {
        alice.sync();
        let proposal = id(&alice.ok(&["status", change])["proposal"]);
        for seat in &team.seats[1..] {
            seat.approve(&proposal);
        }
        team.settle(&proposal);
        alice.ok(&["land"]);
    }
    let main = team.world.git(&team.server, &["rev-parse", "main"]);
    assert_eq!(main, alice.git(&["rev-parse", "upper"]));
    assert_eq!(runs(&team), expected);
}

#[test]
fn a_hook_that_always_refuses_stops_no_command_but_propose() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    hook(bob, "echo '1 test failed'; exit 1");
    let proposal = alice.propose("one");
    bob.ok(&["comment", &proposal, "-m", "Reading."]);
    bob.ok(&["ask", "storage", "-m", "Where?"]);
    bob.approve(&proposal);
    team.settle(&proposal);
    bob.ok(&["land"]);
    let main = team.world.git(&team.server, &["rev-parse", "main"]);
    assert_eq!(main, alice.git(&["rev-parse", "HEAD"]));
}

#[test]
fn a_refusal_signs_and_stacks_nothing_and_the_setting_skips_the_hook() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    let scanner = r#"read _ new _; ! git cat-file -e "$new:secret" || { echo Leak; exit 1; }"#;
    hook(alice, scanner);
    alice.git(&["switch", "-qc", "lower"]);
    alice.commit("lower", "lower");
    let lower = id(&alice.ok(&["propose"]));
    let state = || alice.git(&["for-each-ref", "refs/quorum/"]);
    let before = state();
    for (branch, base) in [("stacked", "lower"), ("alone", "origin/main")] {
        alice.git(&["switch", "-qc", branch, base]);
        alice.commit("secret", branch);
        for options in [&[][..], &["--local"], &["--wait"], &["--replaces", &lower]] {
            let args = [&["propose", "-m", "Secret"], options].concat();
            let refusal = alice.no(1, "TRANSPORT", &args);
            let message = refusal["message"].as_str().unwrap();
            assert!(message.contains("Leak"), "{args:?}: {refusal}");
        }
    }
    assert_eq!(state(), before);
    let listed = alice.ok(&["status"])["proposals"]["shown"].clone();
    assert_eq!(listed.as_array().unwrap().len(), 1, "{listed}");

    alice.works("git -c quorum.skipHooks=true quorum propose -m Secret");
    alice.works("git --git-dir=../server.git cat-file -e $(git rev-parse HEAD)");
}

#[test]
fn the_key_is_free_while_the_hook_runs_and_the_proposal_builds_on_what_happened_meanwhile() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let other = bob.propose("other");
    let as_bob = format!(
        "GIT_QUORUM_STATE='{}' git -C ../bob quorum sync",
        bob.state.display()
    );
    let meanwhile = format!(
        "echo run >>../runs; git quorum approve {other} && {as_bob} && git quorum sync && \
         {as_bob} && git quorum land"
    );
    hook(alice, &meanwhile);
    alice.git(&["switch", "-qc", "own"]);
    alice.commit("own", "own");
    alice.works("git quorum propose");
    let own = alice.ok(&["propose"])["proposal"].clone();
    assert_eq!(runs(&team), "run\n");
    assert_eq!(own["from"], bob.git(&["rev-parse", "HEAD"]), "{own}");
    assert_eq!(own["state"], "open");
    team.assert_honest();
}

#[test]
fn our_own_hook_lets_a_proposal_pass_where_every_branch_is_protected() {
    let team = Team::protecting(&["alice", "bob"], "refs/heads/*");
    let alice = &team.seats[0];
    hook(alice, "echo run >>../runs");
    alice.git(&["switch", "-q", "--detach"]);
    alice.commit("one", "one");
    alice.ok(&["propose", "--onto", "main", "-m", "One"]);
    assert_eq!(runs(&team), "run\n");
}
