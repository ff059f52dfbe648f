//! All that others write to an author reaches her, and nothing wakes her twice.

use std::collections::BTreeMap;
use std::process::Stdio;

use serde_json::Value;
use testutils::fixtures::team::app;
use testutils::rng::{Rng, cases};
use testutils::world::{Seat, Team, id};

use super::{FOUR, assert_in_order};

const WAIT: [&str; 4] = ["propose", "--wait", "--timeout", "0"];

/// A wait that only a comment can end before the test gives up.
const LONG_WAIT: [&str; 4] = ["propose", "--wait", "--timeout", "3600"];

/// Four members, of whom Alice is on a branch.
fn team() -> Team {
    let team = Team::with_options(&FOUR, &["--format=5"]);
    team.seats[0].works("git switch -q --no-track -c work origin/main");
    team
}

fn go_on(seat: &Seat, file: &str) -> String {
    seat.commit(file, file);
    id(&seat.ok(&["propose", "-m", file]))
}

fn feedback(envelope: &Value) -> Vec<Value> {
    let shown = envelope["data"]["feedback"]["shown"].as_array();
    shown.cloned().unwrap_or_default()
}

fn envelope(seat: &Seat, arguments: &[&str]) -> Value {
    let run = seat.run(&[arguments, &["--json"]].concat());
    serde_json::from_str(&run.out).unwrap()
}

#[test]
fn a_comment_ends_a_wait_once_and_is_printed_until_it_has_a_reply() {
    let team = team();
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let lower = go_on(alice, "one");
    go_on(alice, "two");
    bob.ok(&["comment", &lower, "-m", "could not review: no quota"]);
    assert!(feedback(&envelope(alice, &WAIT)).is_empty());
    bob.ok(&["comment", &lower, "--remark", "one:1: Why?"]);

    // Nobody reads this output, so it does not count.
    let mut unread = alice.world.command(testutils::program(), &alice.dir);
    unread.env("GIT_QUORUM_STATE", &alice.state).args(LONG_WAIT);
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let status = unread.stdout(writer).stderr(Stdio::null()).status();
    assert_eq!(status.unwrap().code(), Some(8));

    let woken = alice.run(&LONG_WAIT);
    assert_eq!(woken.code, 8);
    let reply = format!("git quorum comment {} -m TEXT", &lower[..12]);
    let heading = format!("bob comments on {} at one:1\n    | Why?", &lower[..12]);
    assert_in_order(&woken.out, &[&heading, "line 1 reads", "next: ", &reply]);

    let again = envelope(alice, &WAIT);
    assert_eq!(feedback(&again)[0]["is_new"], false);
    assert_eq!(again["next"], "git quorum propose --wait");
    let waited = envelope(alice, &["wait", &lower, "--timeout", "0"]);
    assert_eq!(feedback(&waited)[0]["text"], "Why?");
    alice.ok(&["comment", &lower, "-m", "Because."]);
    assert!(feedback(&envelope(alice, &WAIT)).is_empty());
}

#[test]
fn a_landing_prints_what_a_person_wrote_with_her_approval() {
    let app = app();
    let new = "team new box --approver ann --author coder --approvals 1 --no-passphrase";
    let team = app.ok(&Vec::from_iter(new.split(' ')));
    let seat = |name: &str| {
        let members = team["members"].as_array().unwrap();
        let member = members.iter().find(|it| it["name"] == name).unwrap();
        app.at(member["folder"].as_str().unwrap().into())
    };
    let (ann, coder) = (seat("ann"), seat("coder"));
    assert!(coder.run(&["prime"]).out.contains("tell your user once"));
    coder.works("git switch -q --no-track -c work origin/main");
    let change = go_on(&coder, "one");
    let remark = "one:1: Rename it later.";
    ann.ok(&["approve", &change, "-m", "Thanks.", "--remark", remark]);
    testutils::fixtures::team::watch_until(&app, || {
        testutils::fixtures::team::has_landed(&app, "one")
    });
    // The second wait stands for an agent that has lost the first one's output.
    for _ in 0..2 {
        let landed = coder.run(&WAIT);
        assert_eq!(landed.code, 0, "{landed:?}");
        let words = ["landed as", "Rename it later.", "ann approves", "| Thanks."];
        assert_in_order(&landed.out, &words);
    }
}

/// An author with a stack, and how often each numbered text has woken her or was printed.
struct Story {
    team: Team,
    rng: Rng,
    /// The command that `prime` gives her.
    wait: Vec<String>,
    levels: Vec<String>,
    written: usize,
    output: String,
    shown_as_new: BTreeMap<String, usize>,
}

impl Story {
    fn step(&mut self) {
        let alice = self.team.seats[0].clone();
        let level = self.rng.pick(&self.levels);
        // Only Bob rejects, so that the others could still approve.
        let reviewer = self.team.seats[1 + self.rng.below(2)].clone();
        match self.rng.below(7) {
            0 => {
                reviewer.ok(&["comment", &level, "-m", &self.text()]);
            }
            1 => {
                let remarks = [(); 2].map(|()| format!("--remark=one:1: {}", self.text()));
                reviewer.ok(&["comment", &level, &remarks[0], &remarks[1]]);
            }
            2 => {
                let remark = format!("--remark=one: {}", self.text());
                let text = self.text();
                self.team.seats[1].ok(&["reject", &level, "-m", &text, &remark]);
            }
            3 => {
                let old = self.levels.pop().unwrap();
                alice.commit("two", &format!("{old}\n"));
                let revision = alice.ok(&["propose", "--replaces", &old]);
                self.levels.push(id(&revision));
            }
            4 => {
                alice.ok(&["comment", &level, "-m", &format!("Noted {}.", self.written)]);
            }
            _ => self.wait(),
        }
    }

    fn text(&mut self) -> String {
        self.written += 1;
        format!("TEXT-{}.", self.written)
    }

    fn wait(&mut self) {
        let arguments = Vec::from_iter(self.wait.iter().map(String::as_str));
        let waited = envelope(&self.team.seats[0], &arguments);
        let messages = feedback(&waited);
        for message in messages.iter().filter(|it| it["is_new"] == true) {
            let text = message["text"].as_str().unwrap().to_owned();
            *self.shown_as_new.entry(text).or_default() += 1;
        }
        let asks_for_reply = waited["next"].as_str().unwrap_or_default();
        if asks_for_reply.contains(" comment ") {
            assert!(messages.iter().any(|it| it["is_new"] == true), "{waited}");
        }
        self.output += &format!("{:?}{}", messages, waited["data"]["complaints"]);
    }
}

#[test]
fn an_author_who_only_waits_is_shown_each_text_and_woken_by_none_twice() {
    let first = cases("FEEDBACK_SEED", 0);
    for seed in first..first + cases("FEEDBACK_CASES", 2) {
        let team = team();
        let levels = ["one", "two"].map(|it| go_on(&team.seats[0], it)).to_vec();
        let command = if seed % 2 == 0 { "propose" } else { "next" };
        let mut story = Story {
            team,
            rng: Rng::new(seed),
            wait: [command, "--wait", "--timeout", "0"]
                .map(str::to_owned)
                .to_vec(),
            levels,
            written: 0,
            output: String::new(),
            shown_as_new: BTreeMap::new(),
        };
        for _ in 0..14 {
            story.step();
        }
        story.wait();
        story.wait();
        assert!(story.written > 0, "seed {seed}");
        for number in 1..=story.written {
            let text = format!("TEXT-{number}.");
            assert!(story.output.contains(&text), "seed {seed}: {text} is lost");
            let times = story.shown_as_new.get(&text).copied().unwrap_or(0);
            assert!(times <= 1, "seed {seed}: {text} was new {times} times");
        }
    }
}
