//! Commands that wait leave the syncing to the member's watcher, for as long as that one does it.

use std::fs::{self, File};
use std::process::Stdio;

use serde_json::Value;
use testutils::fixtures::daily::Watching;
use testutils::fixtures::team::{Watcher, app, has_landed, soon};
use testutils::world::{Seat, id};

use super::watchers::{approved_change, team};

/// Notes `$WHO` for each fetch and poll, and fails if `$CUT` is set.
const UPLOAD_PACK: &str = r#"echo "$WHO" >>~/connections; test -z "$CUT" && git upload-pack"#;

/// A command that runs beside the test.
pub struct Waiting(Watching);

impl Waiting {
    pub fn start(seat: &Seat, args: &[&str]) -> Self {
        let mut command = seat.world.command(testutils::program(), &seat.dir);
        command.env("GIT_QUORUM_STATE", &seat.state);
        command.envs(seat.env.clone()).args(args);
        command.args(["--json", "--timeout", "500"]);
        command.stdout(Stdio::piped()).stderr(Stdio::null());
        Self(Watching(command.spawn().unwrap()))
    }

    fn envelope(mut self) -> Value {
        serde_json::from_reader(self.0.0.stdout.take().unwrap()).unwrap()
    }

    fn assert_succeeds(self) {
        let envelope = self.envelope();
        assert_eq!(envelope["ok"], true, "{envelope}");
    }
}

fn team_with_counted_connections() -> [Seat; 3] {
    let [app, alice, bob] = team(&["--clones"]);
    alice.git(&["config", "remote.origin.uploadpack", UPLOAD_PACK]);
    [app, alice, bob]
}

fn connections(seat: &Seat, who: &str) -> usize {
    let all = fs::read_to_string(seat.world.path("home/connections")).unwrap_or_default();
    all.lines().filter(|it| *it == who).count()
}

/// Waits until the watcher of a clone has set its marks.
fn wait_for_watcher(seat: &Seat, member: &str) {
    let mark = seat.dir.join(format!(".git/quorum/watching-{member}"));
    soon(|| mark.exists(), String::new);
}

/// Starts `propose --wait` for a new file. Returns when the reviewer knows the proposal.
fn propose_and_wait(author: &Seat, reviewer: &Seat, file: &str) -> (Waiting, String) {
    author.git(&["switch", "-q", "-c", file, "origin/main"]);
    let commit = author.commit(file, file);
    let waiting = Waiting::start(author, &["propose", "--wait"]);
    let has_arrived = || {
        reviewer.sync();
        reviewer.run(&["status", &commit]).code == 0
    };
    soon(has_arrived, String::new);
    let proposal = id(&reviewer.ok(&["status", &commit])["proposal"]);
    (waiting, proposal)
}

#[test]
fn beside_a_watcher_a_wait_syncs_only_to_confirm_its_result() {
    let [app, alice, bob] = team_with_counted_connections();
    let _watchers = [&alice, &bob].map(|it| Watcher::start(it, &[]));
    wait_for_watcher(&alice, "alice");
    let (author, proposal) = propose_and_wait(&alice.with("WHO", "author"), &bob, "one");
    let for_proposing = connections(&alice, "author");
    let waiter = Waiting::start(&alice.with("WHO", "waiter"), &["wait", &proposal]);
    let reviewer = Waiting::start(&alice.with("WHO", "reviewer"), &["next", "--wait"]);
    bob.ok(&["comment", &proposal, "-m", "Why?"]);
    reviewer.assert_succeeds();
    bob.approve(&proposal);
    waiter.assert_succeeds();
    author.assert_succeeds();

    assert!(has_landed(&app, "one"));
    alice.git(&["cat-file", "-e", "origin/main:one"]);
    assert_eq!(connections(&alice, "reviewer"), 0);
    // One sync lists, may fetch, and does both again if a vote or a landing comes in between.
    let counts = [
        connections(&alice, "author") - for_proposing,
        connections(&alice, "waiter"),
    ];
    assert!(counts.iter().all(|it| (1..=4).contains(it)), "{counts:?}");
}

#[test]
fn a_wait_lands_if_the_watcher_does_not() {
    let [app, alice, bob] = team(&["--clones"]);
    let _watchers = [&alice, &bob].map(Watcher::without_landing);
    wait_for_watcher(&alice, "alice");
    let (author, proposal) = propose_and_wait(&alice, &bob, "one");
    bob.approve(&proposal);
    soon(|| has_landed(&app, "one"), String::new);
    author.assert_succeeds();

    approved_change(&alice, &bob, "two");
    let _reviewer = Waiting::start(&alice, &["next", "--wait"]);
    soon(|| has_landed(&app, "two"), String::new);
}

#[test]
fn a_wait_syncs_while_the_watcher_fails() {
    let [app, alice, bob] = team_with_counted_connections();
    let broken = Watcher::start(&alice.with("CUT", "yes"), &[]);
    broken.wait_for("failed");
    let proposal = bob.propose("one");
    let found = alice.ok(&["next", "--wait", "--timeout", "0"]);
    assert_eq!(found["tasks"]["shown"][0]["proposal"], proposal.as_str());

    let _watcher = Watcher::without_landing(&bob);
    alice.approve(&proposal);
    let _reviewer = Waiting::start(&alice, &["next", "--wait"]);
    soon(|| has_landed(&app, "one"), String::new);
}

#[test]
fn a_suspended_watcher_neither_hides_a_proposal_nor_makes_a_wait_endless() {
    let [_, alice, bob] = team(&["--clones"]);
    let mark = File::create(bob.dir.join(".git/quorum/watching-bob")).unwrap();
    mark.lock_shared().unwrap();
    let proposal = alice.propose("one");
    bob.no(6, "TIMEOUT", &["wait", &proposal, "--timeout", "0"]);
    alice.ok(&["withdraw", &proposal]);
    bob.in_haste().no(6, "NOT_DECIDED", &["wait", &proposal]);
}

/// Returns a team of three, of which the first and the last have a watcher.
fn team_of_three() -> ([Seat; 3], Watcher) {
    let app = app();
    let made = app.ok(&["team", "new", "alice", "bob", "carol"]);
    let seats = [0, 1, 2].map(|n| app.at(made["members"][n]["folder"].as_str().unwrap().into()));
    let watcher = Watcher::start(&app, &["--as", "alice", "--as", "carol"]);
    (seats, watcher)
}

/// Lets the others decide on a new key for the second member.
fn replace_key([alice, bob, carol]: &[Seat; 3]) {
    let request = bob.ok(&["join", "--request", "--new-key"]);
    let proposed = alice.sh(&format!("{} --json", request["command"].as_str().unwrap()));
    let envelope: Value = serde_json::from_str(&proposed.out).unwrap();
    let charter = id(&envelope["data"]);
    carol.approve(&charter);
    alice.ok(&["wait", &charter]);
}

#[test]
fn a_running_wait_goes_on_with_a_new_key_as_the_watcher_does() {
    let (seats, _others) = team_of_three();
    let [alice, bob, _] = &seats;
    let watcher = Watcher::start(bob, &["--as", "bob"]);
    let proposal = alice.propose("one");
    let waiter = Waiting::start(bob, &["wait", &proposal]);
    replace_key(&seats);
    watcher.wait_for("Watching for bob-2");
    alice.ok(&["withdraw", &proposal]);
    assert_eq!(waiter.envelope()["code"], "NOT_DECIDED");
}

#[test]
fn each_wait_follows_its_member_to_a_new_key_but_not_past_her_removal() {
    let (seats, _others) = team_of_three();
    let [alice, bob, carol] = &seats;
    bob.commit("one", "one");
    for (command, name) in [("next", "bob-2"), ("propose", "bob-3")] {
        replace_key(&seats);
        let run = bob.run(&[command, "--wait", "--timeout", "0", "--json"]);
        assert!(!run.out.contains("MEMBER_REMOVED"), "{run:?}");
        assert_eq!(bob.git(&["config", "quorum.member"]), name);
    }
    let removal = id(&alice.ok(&["charter", "remove-member", "bob-3"]));
    carol.approve(&removal);
    alice.ok(&["wait", &removal]);
    bob.no(6, "MEMBER_REMOVED", &["next", "--wait"]);
}
