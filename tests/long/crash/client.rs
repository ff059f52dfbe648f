//! The long stories that go with `tests/program/crash/client.rs`.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use git_quorum_core::ledger::Verdict;
use serde_json::{Value, json};
use testutils::aftermath::{
    assert_no_evidence, assert_published, assert_sound, assert_whole, faulty, signed, text,
};
use testutils::fixtures::crash::client::{crash, keygen, proposed, review};
use testutils::fixtures::crash::harness::{FOUR, Mode, Snapshot, crash_everywhere};
use testutils::lab::{name, review as review_of};
use testutils::world::{Seat, Team, World};

/// A proposal that bob's next sync decides.
pub fn nearly_decided() -> (Team, String) {
    let (team, proposal) = proposed();
    team.nearly_decide(&proposal);
    assert_ne!(team.seats[0].state(&proposal), "decided");
    (team, proposal)
}

pub fn propose(mode: Mode) -> BTreeSet<String> {
    let team = Team::with_seats(&FOUR, 2);
    let alice = &team.seats[0];
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    let commit = alice.commit("one", "one");
    let args = ["propose", "-m", "one"];
    crash(mode, &team, alice, &args, &args, || {
        let loaded = team.world.load(&team.server);
        let proposals: Vec<_> = loaded.tally.proposals().map(|p| p.id).collect();
        assert_eq!(proposals.len(), 1, "it was proposed once");
        let kept = team.ledger_ref(&format!("proposal/{}", proposals[0]));
        assert_eq!(team.world.git(&team.server, &["rev-parse", &kept]), commit);
    })
}

/// A sync that fetches lanes and casts the votes that become due.
pub fn sync(mode: Mode) -> BTreeSet<String> {
    let (team, proposal) = nearly_decided();
    crash(mode, &team, &team.seats[1], &["sync"], &["sync"], || {
        assert_eq!(team.seats[1].state(&proposal), "decided");
        assert_eq!(signed(&team.seats[1]).len(), 3, "each vote was signed once");
    })
}

pub fn land(mode: Mode) -> BTreeSet<String> {
    let (team, proposal) = nearly_decided();
    team.seats[1].sync();
    let alice = &team.seats[0];
    let commit = alice.git(&["rev-parse", "HEAD"]);
    crash(
        mode,
        &team,
        alice,
        &["land", &proposal],
        &["land", &proposal],
        || {
            assert_eq!(
                team.world
                    .git(&team.server, &["rev-parse", "refs/heads/main"]),
                commit
            );
            assert_eq!(alice.state(&proposal), "landed");
            alice.verify();
        },
    )
}

/// A clone that lost entries gets them back from the sign state.
pub fn restore(mode: Mode) -> BTreeSet<String> {
    let (team, proposal) = proposed();
    let bob = &team.seats[1];
    let backup = team.world.path("backup");
    copy(&bob.dir, &backup);
    // A rejection makes no vote due, so the sync has nothing else to sign.
    bob.ok(&["review", &proposal, "--reject", "--local"]);
    copy(&backup, &bob.dir);
    std::fs::remove_dir_all(backup).unwrap();
    crash(mode, &team, bob, &["sync"], &["sync"], || {
        assert_eq!(signed(bob).len(), 1)
    })
}

fn copy(from: &Path, to: &Path) {
    let _ = std::fs::remove_dir_all(to);
    assert!(
        Command::new("cp")
            .arg("-rp")
            .args([from, to])
            .status()
            .unwrap()
            .success()
    );
}

/// Another machine of the member has forked the lane. The command loads, keeps and joins both ends.
pub fn join_a_fork(mode: Mode) -> BTreeSet<String> {
    let (team, proposal) = proposed();
    let bob = &team.seats[1];
    let other = bob.elsewhere("other", &team.server, false);
    other.join("bob");
    other.ok(&["review", &proposal, "--approve", "--local", "-m", "there"]);
    bob.ok(&["review", &proposal, "--approve", "-m", "here"]);
    let before = signed(&other);
    crash_everywhere(mode, &other, &["sync"], |_| {
        assert_sound(&team);
        other.sync();
        assert!(signed(&other).starts_with(&before));
        let loaded = team.world.load(&team.server);
        assert_eq!(
            loaded.tally.dag().tips(&testutils::lab::name("bob")).len(),
            1,
            "the fork is joined"
        );
        let known: Vec<_> = loaded
            .tally
            .dag()
            .entries()
            .map(|(_, e)| json!(e.id))
            .collect();
        let lost = signed(&other)
            .into_iter()
            .chain(signed(bob))
            .find(|record| !known.contains(&record["id"]));
        assert_eq!(
            lost, None,
            "what either machine has signed is on the server"
        );
        assert_whole(&team.world, &other.dir);
        assert_sound(&team);
        bob.sync();
        assert_eq!(bob.ok(&["status"])["forks"], json!([]));
        assert_no_evidence(bob);
    })
}

/// The first round cannot decide, so the command starts timers.
pub fn patience(mode: Mode) -> BTreeSet<String> {
    let team = Team::with_seats(&FOUR, 4);
    team.split();
    crash(mode, &team, &team.seats[3], &["sync"], &["sync"], || {})
}

pub fn init(mode: Mode) -> BTreeSet<String> {
    let world = World::new();
    let server = world.server("server.git");
    let alice = world.seat("alice", server.to_str().unwrap());
    alice.commit("readme", "readme");
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    let key = world.key("alice");
    let member = format!("alice={}.pub", key.display());
    let args = [
        "init",
        "--protect",
        "main",
        "--as",
        "alice",
        "--key",
        key.to_str().unwrap(),
        "--member",
        &member,
    ];
    crash_everywhere(mode, &alice, &args, |_| {
        assert_whole(&world, &alice.dir);
        assert_whole(&world, &server);
        alice.ok(&args);
        let pinned = alice.git(&["config", "quorum.ledger"]);
        assert_eq!(world.load(&server).tally.dag().ledger().to_string(), pinned);
        assert_eq!(
            world
                .git(&server, &["for-each-ref", "--count=9", "refs/quorum"])
                .lines()
                .count(),
            1
        );
        alice.ok(&["propose", "--delete", "-m", "work goes on"]);
        alice.verify();
    })
}

pub fn join(mode: Mode) -> BTreeSet<String> {
    let team = Team::with_seats(&FOUR, 2);
    let carol = team.world.seat("carol", team.server.to_str().unwrap());
    let key = team.world.key("carol");
    let args = ["join", "--as", "carol", "--key", key.to_str().unwrap()];
    crash_everywhere(mode, &carol, &args, |_| {
        assert_whole(&team.world, &carol.dir);
        carol.ok(&args);
        assert_eq!(carol.git(&["config", "quorum.member"]), "carol");
        carol.sync();
        assert_sound(&team);
    })
}

/// So many entries are new that the command writes a snapshot.
pub fn snapshot(mode: Mode) -> BTreeSet<String> {
    let (team, proposal) = proposed();
    let proposal = proposal.parse().unwrap();
    let first = team.world.forge(
        &team.server,
        "dave",
        &[],
        vec![review_of(proposal, Verdict::Abstain)],
    );
    let mut last = first;
    for n in 0..70 {
        let verdict = if n % 2 == 0 {
            Verdict::Reject
        } else {
            Verdict::Abstain
        };
        team.place("dave", last.1);
        last = team.world.forge(
            &team.server,
            "dave",
            &[last.0],
            vec![review_of(proposal, verdict)],
        );
    }
    team.place("dave", last.1);
    let bob = &team.seats[1];
    bob.git(&["fetch", "-q", "origin", "+refs/quorum/*:refs/quorum/*"]);
    crash_everywhere(mode, bob, &["status"], |_| {
        assert_whole(&team.world, &bob.dir);
        let known = bob.ok(&["status"]);
        assert_eq!(bob.ok(&["status"]), known, "with a snapshot and without");
        bob.sync();
        bob.verify();
        assert_no_evidence(bob);
    })
}

/// All commands that are killed in these tests.
pub const COMMANDS: [fn(Mode) -> BTreeSet<String>; 11] = [
    propose,
    review,
    sync,
    land,
    restore,
    join_a_fork,
    patience,
    init,
    join,
    keygen,
    snapshot,
];

/// The places where the system can refuse to write, and whether a review then fails. A failure to
/// record a signature stops the review. A failure to write a cache does not.
#[test]
fn a_failed_write_stops_a_review_only_if_the_signature_is_not_recorded() {
    let (team, proposal) = proposed();
    let bob = &team.seats[1];
    let start = Snapshot::of(&team.world);
    for (point, stops) in [
        ("state.write", true),
        ("state.sync", true),
        ("cache.append", false),
        ("cache.persist", false),
    ] {
        start.restore();
        if point == "cache.persist" {
            std::fs::remove_file(bob.dir.join(".git/quorum/verified")).unwrap();
        }
        let output = faulty(
            bob,
            &format!("{point}=error"),
            &["review", &proposal, "--approve"],
        );
        assert_eq!(
            output.status.success(),
            !stops,
            "{point}: {}",
            text(&output)
        );
        if stops {
            assert!(
                text(&output).contains("SIGN_STATE"),
                "{point}: {}",
                text(&output)
            );
            assert_eq!(
                signed(bob),
                Vec::<Value>::new(),
                "{point}: what may not be on disk is taken back"
            );
        }
        bob.approve(&proposal);
        assert_eq!(signed(bob).len(), 1);
        assert_published(&team, bob, "bob");
        assert_sound(&team);
    }
}

#[test]
fn init_survives_a_crash_at_each_write() {
    init(Mode::Crash);
}

#[test]
fn restore_survives_a_crash_at_each_write() {
    restore(Mode::Crash);
}

#[test]
fn join_survives_a_crash_at_each_write() {
    join(Mode::Crash);
}

#[test]
fn propose_survives_a_crash_at_each_write() {
    propose(Mode::Crash);
}

#[test]
fn sync_survives_a_crash_at_each_write() {
    sync(Mode::Crash);
}

#[test]
fn land_survives_a_crash_at_each_write() {
    land(Mode::Crash);
}

#[test]
fn join_a_fork_survives_a_crash_at_each_write() {
    join_a_fork(Mode::Crash);
}

#[test]
fn patience_survives_a_crash_at_each_write() {
    patience(Mode::Crash);
}

#[test]
fn snapshot_survives_a_crash_at_each_write() {
    snapshot(Mode::Crash);
}

/// The clone lacks bob's last entry, as after a restored backup, and its lane holds an entry that
/// bob's key has signed with another sign state. The missing entry is kept beside the lane.
#[test]
fn a_restored_entry_does_not_replace_the_end_of_the_lane() {
    let (team, proposal) = proposed();
    let bob = &team.seats[1];
    let elsewhere = Seat {
        state: team.world.path("other-state"),
        ..bob.clone()
    };
    let lane = team.ledger_ref("lane/bob");
    let review = |seat: &Seat, verdict: &str| {
        seat.ok(&["review", &proposal, verdict, "--local"]);
        seat.git(&["rev-parse", &lane])
    };
    let lost = review(bob, "--approve");
    bob.git(&["update-ref", "-d", &lane]);
    let held = review(&elsewhere, "--abstain");
    assert_ne!(lost, held);
    // The next entry joins both. The command is killed before that.
    let killed = faulty(bob, "append.signed", &["sync"]);
    assert!(!killed.status.success(), "{}", text(&killed));
    assert_eq!(bob.git(&["rev-parse", &lane]), held);
    assert_ne!(bob.git(&["for-each-ref", "--points-at", &lost]), "");
    bob.sync();
    let tally = team.world.load(&team.server).tally;
    assert_eq!(tally.dag().tips(&name("bob")).len(), 1);
}
