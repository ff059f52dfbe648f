//! Tests a key in several sandboxes without a common sign state. This happens when an agent is
//! killed and starts again. The key never contradicts itself, and work continues.

use serde_json::json;
use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Makes the server lose every push before it moves refs, as when a machine dies during a push.
fn lose_pushes(team: &Team) {
    team.world.script(
        team.server.join("hooks/pre-receive"),
        "cat >/dev/null; kill -9 $PPID",
    );
}

fn take_pushes(team: &Team) {
    std::fs::remove_file(team.server.join("hooks/pre-receive")).unwrap();
}

/// The commits of the entries that a seat has signed, in order.
fn signed(seat: &Seat) -> Vec<String> {
    let directories = std::fs::read_dir(&seat.state).unwrap();
    let log = directories
        .last()
        .unwrap()
        .unwrap()
        .path()
        .join("signed.log");
    let lines = std::fs::read_to_string(log).unwrap();
    let oid = |line: &str| {
        let record: serde_json::Value = serde_json::from_str(line).unwrap();
        record["oid"].as_str().unwrap().to_owned()
    };
    lines.lines().map(oid).collect()
}

/// Whether any ref of a clone leads to a commit.
fn shows(seat: &Seat, commit: &str) -> bool {
    let all = seat.git(&["rev-list", "--all"]);
    all.lines().any(|line| line == commit)
}

/// Dave approves a proposal and votes for it, and his sandbox dies before the push arrives. In a
/// new sandbox he votes for a rival. Returns the proposal, the rival, and both sandboxes.
fn dave_votes_twice(team: &Team) -> (String, String, Seat, Seat) {
    let [alice, bob, dave] = team.seats.as_slice() else {
        panic!()
    };
    let one = alice.propose("one");
    bob.approve(&one);
    dave.sync();
    lose_pushes(team);
    dave.no(
        4,
        "UNREACHABLE",
        &["review", &one, "--approve", "-m", "good"],
    );
    take_pushes(team);
    let vote = signed(dave).pop().unwrap();
    assert!(!shows(dave, &vote), "the home remote gets a vote first");

    alice.ok(&["withdraw", &one]);
    let two = alice.propose("two");
    bob.approve(&two);
    let fresh = dave.elsewhere("fresh", &team.server, false);
    fresh.join("dave");
    fresh.approve(&two);
    (one, two, dave.clone(), fresh)
}

/// A team of alice, bob, carol and dave, of whom carol is away.
fn team() -> Team {
    let mut team = Team::with_seats(&FOUR, 2);
    let dave = team.world.seat("dave", team.server.to_str().unwrap());
    dave.join("dave");
    team.seats.push(dave);
    team
}

#[test]
fn a_vote_that_lost_the_race_to_another_sandbox_is_buried() {
    let team = team();
    team.patience("20ms");
    let (one, two, old, fresh) = dave_votes_twice(&team);
    let buried = signed(&old).pop().unwrap();
    let (_, noted) = old.noted(&["sync"]);
    assert!(noted.contains("voted first"), "{noted}");
    assert!(!shows(&old, &buried), "it is on no ref");
    let oid = buried.parse().unwrap();
    let on_server = team.world.load(&team.server);
    assert!(on_server.tally.dag().find_oid(oid).is_none());
    let shown = old.ok(&["show", &one]);
    assert!(
        shown["proposal"]["approvals"].to_string().contains("dave"),
        "what dave judged is said again: {shown}"
    );
    for _ in 0..2 {
        old.sync();
        fresh.sync();
        team.assert_honest();
    }
    // Work continues. Either proposal can win, because both have three approvals.
    team.settle_rival(&two);
    fresh.sync();
    assert_eq!(fresh.ok(&["status"])["forks"], json!([]));
    assert_eq!(team.seats[0].run(&["faults"]).code, 0);
}

#[test]
fn a_vote_that_nobody_passed_is_published_by_the_next_command() {
    let team = team();
    let [alice, bob, dave] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = alice.propose("one");
    bob.approve(&proposal);
    dave.sync();
    lose_pushes(&team);
    let review = ["review", &proposal, "--approve", "-m", "good"];
    dave.no(4, "UNREACHABLE", &review);
    take_pushes(&team);
    let vote = signed(dave).pop().unwrap();
    // Without the home remote nobody knows whether the vote arrived.
    let refused = dave.no(4, "SIGN_STATE_AHEAD", &["withdraw", &proposal, "--local"]);
    assert_eq!(refused["hint"], "git quorum sync", "{refused}");
    dave.ok(&["sync", "--local"]);
    assert!(!shows(dave, &vote));
    // The same review again adds nothing.
    assert_eq!(dave.ok(&review)["entries"], json!([]));
    assert!(shows(dave, &vote));
    team.settle(&proposal);
    team.assert_honest();
}

#[test]
fn only_a_command_that_reaches_the_home_remote_votes() {
    let team = team();
    let [alice, bob, dave] = team.seats.as_slice() else {
        panic!()
    };
    let other = team.world.server("other.git");
    dave.git(&["remote", "add", "other", other.to_str().unwrap()]);
    let proposal = alice.propose("one");
    bob.approve(&proposal);
    dave.sync();
    let votes = || {
        let rounds = dave.ok(&["status", &proposal])["rounds"].clone();
        rounds.to_string().contains("dave")
    };
    let (_, noted) = dave.noted(&["review", &proposal, "--approve", "--local"]);
    assert!(noted.contains("home remote"), "{noted}");
    assert!(!votes());
    dave.ok(&["sync", "--remote", "other"]);
    assert!(!votes());
    assert!(team.world.load(&other).tally.proposals().next().is_some());
    dave.sync();
    assert!(votes());
    team.settle(&proposal);
}

#[test]
fn joining_with_a_key_that_has_signed_elsewhere_is_pointed_out() {
    let team = team();
    let dave = &team.seats[2];
    let join = |seat: &Seat| {
        let key = team.world.key("dave");
        seat.noted(&["join", "--as", "dave", "--key", key.to_str().unwrap()])
            .1
    };
    let warns = |noted: &str| noted.contains("its sign state is not on this machine");
    assert!(!warns(&join(dave)), "the key has signed nothing");
    id(&dave.ok(&["propose", "--delete", "-m", "x"]));
    assert!(!warns(&join(dave)), "the sign state is here");
    let fresh = dave.elsewhere("fresh", &team.server, false);
    assert!(warns(&join(&fresh)));
}

#[test]
fn an_outage_in_a_sandbox_without_network_names_the_setting() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    std::fs::rename(&team.server, team.world.path("away.git")).unwrap();
    let names_setting = |seat: &Seat| {
        let failure = seat.no(4, "UNREACHABLE", &["sync"]);
        failure["hint"]
            .to_string()
            .contains("network_access = true")
    };
    assert!(!names_setting(alice));
    assert!(names_setting(
        &alice.with("CODEX_SANDBOX_NETWORK_DISABLED", "1")
    ));
}
