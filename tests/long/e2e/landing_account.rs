//! Tests a clone without a member that lands what the members decide.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use serde_json::Value;
use testutils::world::{Seat, Team};

/// A running `watch --land`, and the kinds of its events.
struct Watching(Child, Receiver<Value>);

impl Watching {
    fn start(seat: &Seat) -> Self {
        let mut command = seat
            .world
            .command(env!("CARGO_BIN_EXE_git-quorum"), &seat.dir);
        command.args(["watch", "--land", "--json", "--interval", "1"]);
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let output = BufReader::new(child.stdout.take().unwrap());
        let (sender, events) = channel();
        std::thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                let envelope: Value = serde_json::from_str(&line).unwrap();
                let _ = sender.send(envelope["data"]["event"].clone());
            }
        });
        Self(child, events)
    }

    fn expect(&self, kinds: &[&str]) {
        for kind in kinds {
            assert_eq!(self.1.recv_timeout(Duration::from_secs(60)).unwrap(), *kind);
        }
    }
}

impl Drop for Watching {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn with_account() -> (Team, Seat) {
    let team = Team::new(&["alice"]);
    let account = team.world.seat("account", team.server.to_str().unwrap());
    account.ok(&["join"]);
    (team, account)
}

#[test]
fn the_landing_account_outlasts_refusals_and_an_absent_host_and_reports_each_once() {
    let (team, account) = with_account();
    team.seats[0].propose("one");
    let refuse_twice = "echo >>tries; test $(wc -l <tries) -gt 2";
    team.world
        .script("server.git/hooks/pre-receive", refuse_twice);
    let watching = Watching::start(&account);
    watching.expect(&["proposed", "decided", "failed", "landed", "recovered"]);

    let away = team.world.path("away");
    std::fs::rename(&team.server, &away).unwrap();
    watching.expect(&["failed"]);
    std::fs::rename(&away, &team.server).unwrap();
    watching.expect(&["recovered"]);
}

#[test]
fn the_loser_of_a_race_does_not_move_the_ref_back() {
    let (team, account) = with_account();
    let alice = &team.seats[0];
    alice.git(&["commit", "-q", "--amend", "-m", "rewritten"]);
    alice.ok(&["propose", "--rewrite", "-m", "rewrite"]);
    // While the account pushes this decision, alice lands it and the next one.
    let later = alice.commit("two", "two");
    let overtake = format!(
        "rm \"$0\"; unset GIT_DIR GIT_WORK_TREE; cd '{}'; export GIT_QUORUM_STATE='{}'; q='{}'\n\
         {{ \"$q\" land && \"$q\" propose -m two && \"$q\" land; }} >&2",
        alice.dir.display(),
        alice.state.display(),
        env!("CARGO_BIN_EXE_git-quorum")
    );
    team.world.script("account/.git/hooks/pre-push", &overtake);
    account.ok(&["land"]);
    assert_eq!(team.world.git(&team.server, &["rev-parse", "main"]), later);
}

#[test]
fn members_are_not_told_to_land_and_the_account_deletes_landed_proposals() {
    let (team, account) = with_account();
    let alice = &team.seats[0];
    let proposal = alice.propose("one");
    for (setting, is_told) in [("false", true), ("true", false)] {
        alice.git(&["config", "quorum.landingAccount", setting]);
        for args in [
            &["next"][..],
            &["sync"],
            &["status"],
            &["status", &proposal],
            &["wait", &proposal],
        ] {
            let run = alice.run(args);
            assert_eq!(
                (run.out + &run.err).contains("quorum land"),
                is_told,
                "{args:?}"
            );
        }
    }
    account.ok(&["land"]);
    assert!(account.git(&["ls-remote", "origin"]).contains("/proposal/"));
    account.ok(&["watch", "--land", "--once"]);
    assert!(!account.git(&["ls-remote", "origin"]).contains("/proposal/"));
}

#[test]
fn sync_completes_a_push_of_which_a_forge_took_half() {
    let team = Team::with_seats(&["alice", "bob"], 1);
    let alice = &team.seats[0];
    alice
        .at(team.server.clone())
        .ok(&["install", "--server", "--forge", "forgejo"]);
    team.world.script(
        "server.git/hooks/pre-receive",
        "exec hooks/pre-receive.d/git-quorum",
    );
    alice.propose("one");
    let list = ["for-each-ref", "--format=%(refname)", "refs/quorum"];
    let whole = team.world.git(&team.server, &list);
    for name in whole.lines() {
        team.world.git(&team.server, &["update-ref", "-d", name]);
        alice.run(&["sync"]);
        assert_eq!(team.world.git(&team.server, &list), whole, "without {name}");
    }
}
