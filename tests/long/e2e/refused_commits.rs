//! A commit that the host refuses does not silence its member, and a withdrawn commit is never
//! published.

use std::fs;

use testutils::world::{Seat, Team, id};

use super::rate_limits::Host;

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// A `pre-receive` hook that refuses the file `secret`, and every push while `closed` exists.
const SCANNER: &str = r#"test -e closed && { echo "closed for maintenance"; exit 1; }
test -e lenient && { cat >/dev/null; exit 0; }
while read old new ref; do
    git cat-file -e "$new:secret" 2>/dev/null && { echo "this file is not allowed"; exit 1; }
done; exit 0"#;

/// Runs a test on a scanning server without the gate, and on one with it.
fn with_and_without_gate(test: impl Fn(&Team, &Seat, &Seat)) {
    on_both_servers(|| Team::with_seats(&FOUR, 2), test);
}

/// The same for a team of two whose stacks are public.
fn with_public_stacks(test: impl Fn(&Team, &Seat, &Seat)) {
    on_both_servers(|| Team::with_options(&FOUR[..2], &["--format=5"]), test);
}

fn on_both_servers(new_team: impl Fn() -> Team, test: impl Fn(&Team, &Seat, &Seat)) {
    for has_gate in [false, true] {
        let team = new_team();
        let hook = team.server.join("hooks/pre-receive");
        team.world.script(hook, SCANNER);
        if has_gate {
            let server = team.seats[0].at(team.server.clone());
            server.ok(&["install", "--server"]);
        }
        println!("with the gate: {has_gate}");
        test(&team, &team.seats[0], &team.seats[1]);
    }
}

fn set(team: &Team, switch: &str) {
    fs::write(team.server.join(switch), "").unwrap();
}

/// Commits a new file on top of main. Returns the commit.
fn commit(seat: &Seat, file: &str) -> String {
    seat.git(&["checkout", "-q", "--detach", "origin/main"]);
    seat.commit(file, file)
}

fn propose_locally(seat: &Seat, file: &str) -> (String, String) {
    let commit = commit(seat, file);
    (id(&seat.ok(&["propose", "--local", "-m", file])), commit)
}

/// Proposes a new file on top of what is checked out. Returns the proposal and its commit.
fn stack_locally(seat: &Seat, file: &str) -> (String, String) {
    let commit = seat.commit(file, file);
    (id(&seat.ok(&["propose", "--local", "-m", file])), commit)
}

fn is_published(team: &Team, commit: &str) -> bool {
    let mut git = team.world.command("git", &team.server);
    let output = git.args(["cat-file", "-e", commit]).output().unwrap();
    output.status.success()
}

/// Checks that all members can sync with a server that accepts everything, and that it gets no
/// such commit.
fn assert_never_published(team: &Team, commit: &str) {
    set(team, "lenient");
    team.sync(2);
    assert!(!is_published(team, commit));
}

#[test]
fn a_refused_proposal_is_withdrawn_and_its_member_goes_on() {
    with_and_without_gate(|team, alice, bob| {
        let other = bob.propose("other");
        let secret = commit(alice, "secret");
        let failure = alice.no(6, "REFUSED", &["propose", "-m", "secret"]);
        let refused = failure["data"]["proposal"].as_str().unwrap();
        let message = failure["message"].as_str().unwrap();
        assert!(message.contains("this file is not allowed"), "{failure}");
        assert!(message.contains("is withdrawn"), "{failure}");
        let replace = format!("git quorum propose --replaces {}", &refused[..12]);
        assert!(failure.to_string().contains(&replace), "{failure}");
        alice.approve(&other);
        bob.sync();
        assert_eq!(bob.state(refused), "withdrawn");
        let approvals = &bob.ok(&["status", &other])["proposal"]["approvals"];
        assert_eq!(approvals.to_string(), r#"["alice","bob"]"#);
        let clean = commit(alice, "clean");
        alice.ok(&["propose", "--replaces", refused]);
        assert!(is_published(team, &clean));
        assert_never_published(team, &secret);
    });
}

#[test]
fn of_several_unpushed_proposals_only_the_refused_one_is_withdrawn() {
    with_and_without_gate(|team, alice, bob| {
        let made = ["before", "secret", "after"].map(|file| propose_locally(alice, file));
        let (_, notes) = alice.noted(&["sync"]);
        assert!(notes.contains(&made[1].0[..12]), "{notes}");
        assert!(notes.contains("this file is not allowed"), "{notes}");
        bob.sync();
        let states = made.each_ref().map(|(proposal, _)| bob.state(proposal));
        assert_eq!(states, ["open", "withdrawn", "open"]);
        assert!(is_published(team, &made[0].1) && is_published(team, &made[2].1));
        assert_never_published(team, &made[1].1);
    });
}

#[test]
fn no_good_proposal_is_withdrawn_if_a_gate_hides_which_commit_is_refused() {
    with_and_without_gate(|team, alice, _| {
        propose_locally(alice, "secret");
        let (good, good_commit) = propose_locally(alice, "good");
        alice.commit("secret", "another one");
        let bad = id(&alice.ok(&["propose", "--local", "-m", "bad", "--keep-commits"]));
        let run = alice.run(&["sync"]);
        assert!(run.err.contains(&bad[..12]), "{run:?}");
        assert_eq!(alice.state(&good), "open");
        alice.ok(&["withdraw", &bad]);
        assert!(is_published(team, &good_commit));
    });
}

#[test]
fn a_refused_commit_does_not_block_the_relay_of_its_lane() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    team.world
        .script(team.server.join("hooks/pre-receive"), SCANNER);
    let (_, secret) = propose_locally(alice, "secret");
    bob.git(&["remote", "add", "alice", alice.dir.to_str().unwrap()]);
    bob.ok(&["sync", "--remote", "alice"]);
    bob.sync();
    let lane = ["rev-parse", &team.ledger_ref("lane/alice")];
    assert_eq!(team.world.git(&team.server, &lane), alice.git(&lane));
    assert!(!is_published(&team, &secret));
}

#[test]
fn a_member_with_unpushed_votes_can_withdraw_the_proposal_that_blocks_its_lane() {
    with_and_without_gate(|team, alice, bob| {
        let carol = team.world.seat("carol", team.server.to_str().unwrap());
        carol.join("carol");
        let other = bob.propose("other");
        carol.approve(&other);
        alice.sync();
        let (proposal, secret) = propose_locally(alice, "secret");
        bob.git(&["remote", "add", "alice", alice.dir.to_str().unwrap()]);
        bob.ok(&["reject", &proposal, "-m", "No.", "--remote", "alice"]);
        // This is the third approval, so its entry has a prevote.
        alice.run(&["approve", &other]);
        alice.ok(&["withdraw", &proposal]);
        assert_never_published(team, &secret);
    });
}

#[test]
fn a_host_that_refuses_every_push_causes_no_withdrawal() {
    with_and_without_gate(|team, alice, _| {
        set(team, "closed");
        let good = commit(alice, "good");
        alice.no(6, "REFUSED", &["propose", "-m", "good"]);
        fs::remove_file(team.server.join("closed")).unwrap();
        alice.sync();
        assert!(is_published(team, &good));
        assert_eq!(alice.ok(&["propose", "-m", "good"])["existing"], true);
    });
}

#[test]
fn a_commit_that_is_withdrawn_or_replaced_before_its_push_is_never_published() {
    with_and_without_gate(|team, alice, bob| {
        set(team, "lenient");
        let (first, withdrawn) = propose_locally(alice, "withdrawn");
        let (second, replaced) = propose_locally(alice, "replaced");
        // Bob has the commits too, as in a worktree of the same repository.
        let proposals = team.ledger_ref("proposal/*:refs/copies/*");
        bob.git(&["fetch", "-q", alice.dir.to_str().unwrap(), &proposals]);
        alice.ok(&["withdraw", "--local", &first]);
        commit(alice, "new");
        alice.ok(&["propose", "--replaces", &second]);
        assert_never_published(team, &withdrawn);
        assert!(!is_published(team, &replaced));
        assert_eq!(alice.git(&["for-each-ref", "--points-at", &withdrawn]), "");
    });
}

#[test]
fn a_proposal_that_another_member_has_reviewed_is_not_withdrawn_by_the_tool() {
    with_and_without_gate(|team, alice, bob| {
        let (proposal, secret) = propose_locally(alice, "secret");
        bob.git(&["remote", "add", "alice", alice.dir.to_str().unwrap()]);
        bob.ok(&["approve", &proposal, "--remote", "alice"]);
        let run = alice.run(&["sync"]);
        let withdraw = format!("git quorum withdraw {}", &proposal[..12]);
        assert!(format!("{run:?}").contains(&withdraw), "{run:?}");
        assert_eq!(alice.state(&proposal), "open");
        alice.ok(&["withdraw", &proposal]);
        assert_never_published(team, &secret);
    });
}

#[test]
fn a_push_that_is_too_large_for_an_http_server_counts_as_refused() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    let host = Host::start(alice);
    host.refuse(Some("/proposal/"), 413);
    commit(alice, "large");
    let failure = alice.no(6, "REFUSED", &["propose", "-m", "large"]);
    assert_eq!(failure["data"]["withdrawn"], true, "{failure}");
    alice.sync();
}

#[test]
fn a_stack_on_a_withdrawn_change_does_not_publish_its_commit() {
    with_public_stacks(|team, alice, bob| {
        set(team, "lenient");
        let (lower, secret) = propose_locally(alice, "secret");
        stack_locally(alice, "middle");
        let (top, _) = stack_locally(alice, "top");
        alice.ok(&["withdraw", &lower, "--local"]);
        assert_never_published(team, &secret);
        assert_eq!(bob.ok(&["status", &top])["proposal"]["title"], "top");
        let holders = ["for-each-ref", "--contains", &secret, "refs/quorum/"];
        assert_eq!(alice.git(&holders), "");
    });
}

#[test]
fn a_refused_stacked_proposal_is_withdrawn_and_those_below_it_stay() {
    with_public_stacks(|team, alice, bob| {
        let lower = propose_locally(alice, "lower");
        let middle = stack_locally(alice, "middle");
        let (top, secret) = stack_locally(alice, "secret");
        let (_, notes) = alice.noted(&["sync"]);
        assert!(notes.contains("this file is not allowed"), "{notes}");
        bob.sync();
        let states = [&lower.0, &middle.0, &top].map(|proposal| bob.state(proposal));
        assert_eq!(states, ["open", "stacked", "withdrawn"]);
        assert!(is_published(team, &middle.1));
        assert_never_published(team, &secret);
    });
}

#[test]
fn the_ref_of_a_stacked_proposal_comes_back_only_while_that_of_its_lower_change_would() {
    with_public_stacks(|team, alice, bob| {
        let (lower, _) = propose_locally(alice, "lower");
        let (upper, _) = stack_locally(alice, "upper");
        let name = team.ledger_ref(&format!("proposal/{upper}"));
        let comes_back = || {
            team.world.git(&team.server, &["update-ref", "-d", &name]);
            team.sync(1);
            !team
                .world
                .git(&team.server, &["for-each-ref", &name])
                .is_empty()
        };
        team.sync(1);
        let other = bob.propose("other");
        alice.approve(&other);
        team.settle(&other);
        assert!(comes_back());
        bob.ok(&["reject", &lower, "-m", "It has a password."]);
        alice.sync();
        assert!(!comes_back());
    });
}
