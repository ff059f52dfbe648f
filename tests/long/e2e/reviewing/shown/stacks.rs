//! Alice and Bob build stacks on each other's changes. Bob approves everything, and revises, withdraws
//! or folds his changes as it suits him. Alice approves some of what she has read, in any order. Each
//! line is a word of its own, so plain Git can say which change has let it in.

use std::collections::BTreeSet;

use serde_json::Value;
use testutils::rng::Rng;
use testutils::world::{Seat, Team, id};

use super::{added_words, seeds};

/// How many random steps a story has after its first stack.
const STEPS: usize = 7;

#[derive(Debug, Default)]
struct Counts {
    /// The stacked changes that have landed.
    landed: usize,
    /// Those that had all approvals in the end, and a lower change without a decision.
    held_back: usize,
}

struct Story {
    seed: u64,
    rng: Rng,
    team: Team,
    alice: Seat,
    bob: Seat,
    words: usize,
    /// The words that Alice has written or was shown.
    known: BTreeSet<String>,
}

impl Story {
    fn new(seed: u64) -> Self {
        let history = ["--history=merges", "--history=linear"][usize::from(seed % 2 == 1)];
        let team = Team::with_options(&["alice", "bob"], &["--format=5", history]);
        let [alice, bob] = [0, 1].map(|it| team.seats[it].clone());
        Self {
            seed,
            rng: Rng::new(seed),
            team,
            alice,
            bob,
            words: 0,
            known: BTreeSet::new(),
        }
    }

    /// Returns the changes that are open or stacked, lower ones first.
    fn open_changes(&self) -> Vec<Value> {
        self.alice.sync();
        let status = self.alice.ok(&["status", "--all"]);
        let lists = [&status["proposals"]["shown"], &status["stacked"]];
        // An empty list of stacked changes is left out.
        let all = lists.into_iter().filter_map(Value::as_array).flatten();
        all.filter(|it| it["state"] == "open" || it["state"] == "stacked")
            .cloned()
            .collect()
    }

    /// Returns a new word, and the command that stages it as a file.
    fn new_file(&mut self) -> (String, String) {
        self.words += 1;
        let word = format!("word{}", self.words);
        let command = format!("echo {word} >{word} && git add -A");
        (word, command)
    }

    /// Returns the id of the proposal. `None` if `propose` refuses.
    fn propose(&self, seat: &Seat, options: &str) -> Option<String> {
        let line = format!("propose --json {options}");
        let run = seat.run(&Vec::from_iter(line.split_whitespace()));
        println!("{}: {line}: {}", seat.dir.display(), run.code);
        let reply: Value = serde_json::from_str(&run.out).unwrap();
        (run.code == 0).then(|| id(&reply["data"]))
    }

    /// A member proposes new commits on a change, or on `main`.
    fn build_on(&mut self, lower: Option<&str>) -> Option<String> {
        let is_alice = self.rng.chance(30);
        let seat = if is_alice { &self.alice } else { &self.bob }.clone();
        seat.sync();
        seat.works("git fetch -q && git switch -q --detach origin/main");
        if let Some(lower) = lower {
            seat.ok(&["checkout", lower]);
        }
        let mut title = String::new();
        for _ in 0..=self.rng.below(2) {
            let (word, stage) = self.new_file();
            seat.works(&format!("{stage} && git commit -qm {word}"));
            if is_alice {
                self.known.insert(word.clone());
            }
            title = word;
        }
        match self.rng.below(6) {
            0 => drop(seat.works("git merge -q --no-edit origin/main")),
            // This word stays only in the history.
            1 => {
                let (word, stage) = self.new_file();
                seat.works(&format!(
                    "{stage} && git commit -qm {word} && git revert --no-edit HEAD"
                ));
                self.known.extend(is_alice.then_some(word));
            }
            _ => {}
        }
        self.propose(&seat, &format!("-m {title}"))
    }

    /// Alice reads a change and approves it, and so does Bob.
    fn approve(&mut self, change: &str) {
        self.alice.sync();
        let view = self.alice.works(&format!("git quorum show {change}"));
        println!("{view}");
        self.known.extend(added_words(&view));
        // A change below it may be withdrawn.
        for seat in [&self.alice, &self.bob] {
            seat.run(&["approve", change]);
        }
    }

    /// Bob does something to a change of his that others may have approved, or built on.
    fn twist(&mut self, change: &str) {
        self.bob.sync();
        self.bob.ok(&["checkout", change]);
        let (word, stage) = self.new_file();
        let options = match self.rng.below(4) {
            0 => {
                self.bob.run(&["withdraw", change]);
                return;
            }
            1 => {
                self.bob
                    .works(&format!("{stage} && git commit -q --amend --no-edit"));
                ""
            }
            2 => {
                self.bob.works(&format!("{stage} && git commit -qm {word}"));
                ""
            }
            // The revision has the same commit, and would bring the changes below it along.
            _ => "--keep-commits --revive --merge",
        };
        let revision = self.propose(&self.bob, &format!("--replaces {change} {options}"));
        if let Some(revision) = revision
            && self.rng.chance(70)
        {
            self.approve(&revision);
        }
    }

    /// Both members run what `next` prints for the changes that have returned to them.
    fn go_back(&self) {
        for seat in [&self.bob, &self.alice] {
            seat.sync();
            let agenda = seat.ok(&["next", "--all"]);
            let mut tasks = agenda["tasks"]["shown"].as_array().unwrap().iter();
            if let Some(task) = tasks.find(|it| it["kind"] == "propose-again") {
                let command = task["command"].as_str().unwrap();
                let run = seat.sh(command);
                assert_eq!(run.code, 0, "seed {}: {command}: {run:?}", self.seed);
            }
        }
    }

    fn step(&mut self) {
        let open = self.open_changes();
        if open.is_empty() {
            self.build_on(None);
            return;
        }
        let view = &open[self.rng.below(open.len())];
        let change = view["change_id"].as_str().unwrap();
        match self.rng.below(7) {
            0 => drop(self.build_on(Some(change))),
            1 => {
                let other = self.build_on(None).unwrap();
                self.approve(&other);
            }
            2 | 3 if view["proposer"] == "bob" => self.twist(change),
            4 => self.go_back(),
            _ => self.approve(change),
        }
        self.team.sync(2);
    }

    /// Fails if `main` has a word that Alice does not know, or that no decided change has as its own.
    fn check(&self, counts: &mut Counts) {
        let seed = self.seed;
        self.team.sync(4);
        self.alice.run(&["land"]);
        let server = &self.team.server;
        let world = &self.team.world;
        let tally = world.load(server).tally;
        let mut decided = BTreeSet::new();
        for id in tally.proposals().map(|it| it.id) {
            let change = tally.ref_change(id).unwrap();
            if change.is_renewal_or_batch() {
                continue;
            }
            let is_lower_decided = tally.lower_change(id).map(|it| tally.was_decided(it));
            if !tally.was_decided(id) {
                let is_held_back = tally.is_reviewed(id) && is_lower_decided == Some(false);
                counts.held_back += usize::from(is_held_back);
                continue;
            }
            assert_ne!(is_lower_decided, Some(false), "seed {seed}: {id}");
            counts.landed += usize::from(is_lower_decided.is_some());
            let range = format!("{}..{}", change.from.unwrap(), change.to.unwrap());
            let own = ["log", "-p", "--diff-merges=first-parent", &range];
            decided.extend(added_words(&world.git(server, &own)));
        }
        for word in added_words(&world.git(server, &["log", "-p", "-m", "main"])) {
            assert!(
                decided.contains(&word),
                "seed {seed}: nobody decided {word}"
            );
            assert!(
                self.known.contains(&word),
                "seed {seed}: she never saw {word}"
            );
        }
    }

    fn play(&mut self, counts: &mut Counts) {
        let lowest = self.build_on(None).unwrap();
        let middle = self.build_on(Some(&lowest)).unwrap();
        let top = self.build_on(Some(&middle)).unwrap();
        self.approve(&top);
        self.approve(&middle);
        for _ in 0..STEPS {
            self.step();
        }
        self.check(counts);
    }
}

#[test]
fn no_line_of_a_stack_lands_unless_its_own_change_was_shown_and_decided() {
    let mut counts = Counts::default();
    for seed in seeds(6) {
        Story::new(seed).play(&mut counts);
    }
    println!("{counts:?}");
    assert!(counts.landed > 0 && counts.held_back > 0, "{counts:?}");
}
