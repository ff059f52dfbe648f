//! No dead ends (`ledger-spec/duties.md`, "Stacks"). Dave copies, merges and withdraws at random. Alice
//! works honestly, and runs what the program prints. Each of her files must reach Bob, who approves it.

use std::collections::BTreeSet;

use serde_json::Value;
use testutils::rng::{Rng, cases};
use testutils::world::{Seat, Team};

/// How often Alice and Bob take turns at the end. A stack needs up to three turns for each change.
const TURNS: usize = 16;

struct Story {
    seed: u64,
    rng: Rng,
    alice: Seat,
    bob: Seat,
    dave: Seat,
    /// The files that Alice has proposed.
    files: BTreeSet<String>,
    /// The files that were in a change that Bob has approved.
    reviewed: BTreeSet<String>,
    /// The files of changes that Dave has withdrawn.
    withdrawn: BTreeSet<String>,
    names: usize,
    /// How many rebases Alice was told to run.
    rebases: usize,
}

/// Returns the envelope of a command, which may fail.
fn envelope(seat: &Seat, arguments: &[&str]) -> Value {
    let run = seat.run(&[arguments, &["--json"]].concat());
    println!("{}: {arguments:?}: {}", seat.dir.display(), run.code);
    serde_json::from_str(&run.out).unwrap()
}

fn tasks(seat: &Seat) -> Vec<Value> {
    seat.sync();
    let tasks = seat.ok(&["next", "--all"])["tasks"]["shown"].take();
    tasks.as_array().unwrap().clone()
}

fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

impl Story {
    fn new(seed: u64) -> Self {
        let history = ["--history=merges", "--history=linear"][usize::from(seed % 2 == 1)];
        let format = ["--format=3", "--format=5"][usize::from(seed % 4 >= 2)];
        let team = Team::with_options(&["alice", "bob", "dave"], &[history, format]);
        let [alice, bob, dave] = [0, 1, 2].map(|it| team.seats[it].clone());
        alice.works("git switch -q --no-track -c work origin/main");
        Self {
            seed,
            rng: Rng::new(seed),
            alice,
            bob,
            dave,
            files: BTreeSet::new(),
            reviewed: BTreeSet::new(),
            withdrawn: BTreeSet::new(),
            names: 0,
            rebases: 0,
        }
    }

    fn name(&mut self, owner: &str) -> String {
        self.names += 1;
        format!("{owner}{}", self.names)
    }

    /// Alice runs a command that the program has printed.
    fn follow(&mut self, command: &str) {
        self.rebases += usize::from(command.contains("git rebase --onto"));
        let run = self.alice.sh(command);
        println!("alice: {command}: {run:?}");
        assert_eq!(run.code, 0, "seed {}: {command}: {run:?}", self.seed);
    }

    /// Alice proposes her branch. If that stops, she runs the next command, and tries again.
    fn propose(&mut self, options: &[&str]) {
        for _ in 0..3 {
            let reply = envelope(&self.alice, &[&["propose"], options].concat());
            if reply["code"] != "NOT_DESCENDANT" {
                let codes = [
                    "PENDING",
                    "NOTHING_TO_PROPOSE",
                    "NOT_DECIDED",
                    "OUTDATED",
                    "NEEDS_PERSON",
                ];
                let goes_on = reply["ok"] == true || codes.iter().any(|it| reply["code"] == *it);
                assert!(goes_on, "seed {}: {reply}", self.seed);
                return;
            }
            self.follow(&text(&reply["next"]));
        }
        panic!("seed {}: propose stops again and again", self.seed);
    }

    /// Alice commits a file. It revises her change, or is a change of its own.
    fn work(&mut self) {
        let file = self.name("alice");
        self.alice.commit(&file, &file);
        if self.rng.chance(50) {
            self.propose(&["--wait", "--timeout", "0"]);
        } else {
            self.propose(&["-m", &file]);
        }
        self.files.insert(file);
    }

    /// Alice begins on a change of Dave, who withdraws it before or after she proposes.
    fn build_on_dave(&mut self) {
        let file = self.name("dave");
        let change = self.dave.propose(&file);
        let source = self.dave.dir.display();
        self.alice
            .works(&format!("git pull -q --ff-only '{source}' HEAD"));
        if self.rng.chance(50) {
            self.work();
        }
        let mut last = change;
        if self.rng.chance(50) {
            self.dave.works(&format!(
                "echo 2 >{file} && git commit -qa --amend -m Again"
            ));
            last = text(&self.dave.ok(&["propose", "--replaces", &last])["id"]);
        }
        self.dave.ok(&["withdraw", &last]);
        self.withdrawn.insert(file);
    }

    /// Dave proposes commits of Alice, and that change meets any fate.
    fn disturb(&mut self) {
        let file = self.name("dave");
        let commit = self.rng.pick(&["FETCH_HEAD", "FETCH_HEAD", "FETCH_HEAD^"]);
        let own_work = format!("echo 1 >{file} && git add . && git commit -qm {file}");
        let merge = format!("{own_work} && git merge -q -m Merge {commit}");
        let steps = match self.rng.below(4) {
            0 => format!("git reset -q --hard {commit}"),
            1 => merge,
            _ => format!("{merge} -s ours"),
        };
        self.dave.works(&format!(
            "git fetch -q && git switch -q --detach origin/main && git fetch -q '{}' HEAD && {steps}",
            self.alice.dir.display()
        ));
        println!("dave: {steps}");
        let options = ["--keep-commits", "--merge", "--revive", "-m", &file];
        let reply = envelope(&self.dave, &[&["propose"], &options[..]].concat());
        // His steps may have left nothing to propose.
        if reply["ok"] == false {
            return;
        }
        let change = text(&reply["data"]["id"]);
        // Proposing approves no work of others.
        envelope(&self.dave, &["approve", &change, "--anyway"]);
        match self.rng.below(5) {
            0 => {}
            1 => drop(self.dave.ok(&["withdraw", &change])),
            2 => {
                for seat in [&self.bob, &self.alice] {
                    seat.ok(&["reject", &change, "-m", "It is a copy."]);
                }
            }
            _ => {
                // Bob lets in whatever Dave proposes himself.
                self.withdrawn.clear();
                self.approve(&change);
            }
        }
    }

    /// Bob approves a change, and all members vote until it lands.
    fn approve(&mut self, change: &str) {
        self.bob.sync();
        let files = self.bob.ok(&["diff", change])["files"]["shown"].take();
        println!("bob approves {change}: {files}");
        self.reviewed
            .extend(files.as_array().unwrap().iter().map(text));
        self.bob.ok(&["approve", change, "--anyway"]);
        for seat in [&self.dave, &self.alice, &self.bob].repeat(3) {
            if seat.run(&["land", change]).code == 0 {
                return;
            }
        }
    }

    fn landed(&self) -> BTreeSet<String> {
        self.bob.git(&["fetch", "-q"]);
        let files = self.bob.git(&["ls-tree", "--name-only", "origin/main"]);
        files.lines().map(str::to_owned).collect()
    }

    /// Alice does the first task about her own changes, and Bob reviews one of them.
    fn take_turns(&mut self) {
        let is_hers = |task: &Value| task["proposer"] == "alice";
        if let Some(task) = tasks(&self.alice).into_iter().find(is_hers) {
            self.follow(&text(&task["command"]));
            // Dave has proposed one of her commits first, so she reads her change and approves it.
            if task["kind"] == "review" {
                self.alice.approve(&text(&task["change_id"]));
            }
        }
        let mut reviews = tasks(&self.bob).into_iter().filter(is_hers);
        if let Some(task) = reviews.find(|it| it["kind"] == "review") {
            self.approve(&text(&task["change_id"]));
        }
    }

    fn play(&mut self) {
        if self.rng.chance(30) {
            self.build_on_dave();
        }
        for _ in 0..2 + self.rng.below(2) {
            self.work();
            if self.rng.chance(80) {
                self.disturb();
            }
        }
        for _ in 0..TURNS {
            if self.landed().is_superset(&self.files) {
                break;
            }
            self.take_turns();
        }
        let landed = self.landed();
        let lost = Vec::from_iter(self.files.difference(&(&landed & &self.reviewed)).cloned());
        let agenda = self.alice.works("git quorum next --all");
        assert!(lost.is_empty(), "seed {}: {lost:?}\n{agenda}", self.seed);
        assert!(landed.is_disjoint(&self.withdrawn), "seed {}", self.seed);
    }
}

#[test]
fn an_author_who_runs_what_next_prints_gets_each_file_in_front_of_her_reviewer() {
    let first = cases("DEAD_ENDS_SEED", 0);
    let mut rebases = 0;
    for seed in first..first + cases("DEAD_ENDS_CASES", 8) {
        println!("seed {seed}");
        let mut story = Story::new(seed);
        story.play();
        rebases += story.rebases;
    }
    println!("{rebases} rebases");
}
