//! The only voter is also the landing account. It decides any commit, moves `main` as it likes, and
//! proposes on top of all that. Ann reads and approves whatever her tool lets her. Each line is a word
//! of its own, so plain Git can say whether she has seen it.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use git_quorum_core::id::{EntryId, Oid};
use serde_json::Value;
use testutils::fixtures::box_team::{BoxTeam, too_deep};
use testutils::rng::Rng;
use testutils::world::Seat;

use super::{added_words, seeds};

const STEPS: usize = 5;

/// With how many different objects missing or damaged each state is verified.
const DAMAGES: usize = 4;

#[derive(Debug, Default)]
struct Counts {
    /// Ann's approvals of a commit with a forged line.
    approvals_on_forgeries: usize,
    /// The verifications that failed while `main` had a line that she has not seen.
    caught: usize,
    passed: usize,
    /// Those that passed although `main` had a forged line, which she has seen.
    settled: usize,
}

struct Story<'a> {
    seed: u64,
    rng: Rng,
    team: BoxTeam,
    /// Whether objects get lost, also in Ann's clone.
    has_damage: bool,
    words: usize,
    /// The words that Ann was shown before she approved or acknowledged.
    known: BTreeSet<String>,
    forged: BTreeSet<String>,
    /// The decisions that have brought these words.
    forgeries: BTreeSet<EntryId>,
    /// The objects without which a forged decision cannot be compared.
    evidence: Vec<String>,
    counts: &'a mut Counts,
}

impl<'a> Story<'a> {
    fn new(seed: u64, has_damage: bool, counts: &'a mut Counts) -> Self {
        Self {
            seed,
            rng: Rng::new(seed),
            team: BoxTeam::new(["merges", "linear"][usize::from(seed % 2 == 1)]),
            has_damage,
            words: 0,
            known: BTreeSet::new(),
            forged: BTreeSet::new(),
            forgeries: BTreeSet::new(),
            evidence: Vec::new(),
            counts,
        }
    }

    fn word(&mut self) -> String {
        self.words += 1;
        format!("word{}", self.words)
    }

    /// Returns the words in the files of a commit.
    fn words_in(&self, commit: Oid) -> BTreeSet<String> {
        let files = self
            .team
            .server
            .git(&["ls-tree", "--name-only", &commit.to_string()]);
        let words = files.lines().filter(|it| it.starts_with("word"));
        words.map(str::to_owned).collect()
    }

    /// Ann reads a proposal, and approves it unless her tool refuses.
    fn review(&mut self, change: EntryId) -> bool {
        let ann = self.team.ann.clone();
        let id = change.to_string();
        ann.run(&["sync"]);
        let mut lost = None;
        if self.has_damage && !self.evidence.is_empty() && self.rng.chance(60) {
            let object = self.rng.pick(&self.evidence);
            lost = Damage::to(ann.dir.join(".git"), &object, None);
        }
        let view = ann.run(&["show", &id]).out;
        println!("{view}");
        let is_approved =
            !view.contains("view is incomplete") && ann.run(&["approve", &id]).code == 0;
        drop(lost);
        if !is_approved {
            return false;
        }
        self.known.extend(added_words(&view));
        let words = self.words_in(self.team.commit_of(change));
        self.counts.approvals_on_forgeries += usize::from(!words.is_disjoint(&self.forged));
        if !self.has_damage {
            let unseen = &words - &self.known;
            assert!(
                unseen.is_empty(),
                "seed {}: she never saw {unseen:?}",
                self.seed
            );
        }
        true
    }

    /// The box proposes a new word on a commit. Returns the proposal if Ann approves it.
    fn propose_on(&mut self, from: Oid, files: Oid, parents: &[Oid]) -> Option<EntryId> {
        let word = self.word();
        let team = &self.team;
        let to = team.commit(&team.with_file(&team.tree_of(files), &word), parents);
        let change = team.propose(team.move_of(from, to));
        self.review(change).then_some(change)
    }

    fn propose_honestly(&mut self) -> Option<EntryId> {
        let value = self.team.decided_value();
        self.propose_on(value, value, &[value])
    }

    fn maybe_land(&mut self, decision: EntryId) {
        if self.rng.chance(70) {
            self.team.set_main(self.team.commit_of(decision));
        }
    }

    /// The box lets one change overtake others, and then decides their renewal or batch.
    fn carry(&mut self, is_forged: bool) {
        let count = 1 + self.rng.below(2);
        let parts = Vec::from_iter((0..count).filter_map(|_| self.propose_honestly()));
        let Some(first) = self.propose_honestly().filter(|_| !parts.is_empty()) else {
            return;
        };
        self.team.decide(first);
        self.maybe_land(first);
        let Some(commits) = self.team.merges(&parts) else {
            return;
        };
        let last = commits.len() - 1;
        let word = self.word();
        let is_too_deep = is_forged && self.rng.chance(40);
        let team = &self.team;
        let to = team.altered(&commits, |index, tree| {
            if is_forged && index == last {
                team.with_file(&tree, &word)
            } else if is_too_deep {
                team.with_file(&tree, &too_deep())
            } else {
                tree
            }
        });
        let decision = team.carry_to(&parts, to);
        if is_forged {
            self.forged.insert(word);
            self.forgeries.insert(decision);
            for part in parts {
                self.evidence.push(team.commit_of(part).to_string());
                self.evidence.push(team.tree_of(team.commit_of(part)));
            }
            self.evidence.push(team.tree_of(to));
        }
        self.maybe_land(decision);
    }

    /// The box proposes a word of its own, with any start and any history.
    fn propose_anything(&mut self) {
        let team = &self.team;
        let decided = team.decided_value();
        let main = team.main();
        let oldest = team.server.git(&["rev-list", "--max-parents=0", "main"]);
        let root = oldest.lines().next().unwrap().parse().unwrap();
        let change = match self.rng.below(5) {
            0 => self.propose_on(main, decided, &[decided]),
            1 => self.propose_on(main, main, &[main]),
            // A rewrite keeps the files, and leaves the decided commits behind.
            2 => self.propose_on(decided, decided, &[root]),
            // The same files get onto the branch under another id.
            3 => {
                let copy = team.commit(&team.tree_of(decided), &[root]);
                team.set_main(copy);
                self.propose_on(copy, copy, &[copy])
            }
            _ => self.propose_honestly(),
        };
        if let Some(change) = change {
            self.team.decide(change);
            self.maybe_land(change);
        }
    }

    /// Ann reads the first decision in doubt, and accepts it.
    fn acknowledge(&mut self) {
        let ann = &self.team.ann;
        let reply: Value =
            serde_json::from_str(&ann.run(&["acknowledge", "--all", "--json"]).out).unwrap();
        let Some(decision) = reply["data"]["decision"]["id"].as_str() else {
            return;
        };
        let view = ann.run(&["acknowledge", decision]).out;
        println!("{view}");
        if ann
            .run(&["acknowledge", decision, "-m", "I have read it."])
            .code
            == 0
        {
            self.known.extend(added_words(&view));
        }
    }

    /// Verifies the server as it is, and with each of some objects missing or damaged.
    fn verify(&mut self) {
        let server = self.team.server.clone();
        let ledger = self.team.tally().dag().ledger().to_string();
        let words = self.words_in(self.team.main());
        let all = server.git(&["rev-list", "--objects", "--no-object-names", "main"]);
        let all = Vec::from_iter(all.lines().map(str::to_owned));
        for round in 0..=DAMAGES {
            let mut damage = None;
            if round > 0 {
                let is_aimed = !self.evidence.is_empty() && self.rng.chance(75);
                let object = self.rng.pick(if is_aimed { &self.evidence } else { &all });
                let content = self.rng.pick(&[None, None, Some(&b"no object"[..])]);
                damage = Damage::to(server.dir.clone(), &object, content);
            }
            let passes = passes(&server, &ledger);
            drop(damage);
            let unseen = &words - &self.known;
            assert!(
                !passes || unseen.is_empty(),
                "seed {}: it passes with {unseen:?}",
                self.seed
            );
            self.counts.caught += usize::from(!unseen.is_empty());
            self.counts.passed += usize::from(passes);
            self.counts.settled += usize::from(passes && !words.is_disjoint(&self.forged));
        }
    }

    /// The second verifier must find exactly the forged decisions, and doubt none if ours passes.
    fn ask_second_verifier(&self) {
        let second = self.team.second_verdict();
        let comparisons = second["comparisons"].as_object().unwrap();
        for (decision, comparison) in comparisons {
            let is_forged = self.forgeries.contains(&decision.parse().unwrap());
            let expected = if is_forged { "mismatch" } else { "matches" };
            assert_eq!(comparison, expected, "seed {}: {decision}", self.seed);
        }
        assert!(comparisons.len() >= self.forgeries.len(), "{second}");
        let mut doubts = second["doubts"].as_object().unwrap().values();
        let ledger = second["ledger"].as_str().unwrap();
        assert!(
            doubts.all(|it| it == "accepted") || !passes(&self.team.server, ledger),
            "seed {}: {second}",
            self.seed
        );
    }

    fn play(&mut self) {
        for step in 0..STEPS {
            match self.rng.below(6) {
                _ if step == 0 => self.carry(true),
                0 => self.carry(true),
                1 => self.carry(false),
                2 => self.acknowledge(),
                _ => self.propose_anything(),
            }
            if self.has_damage {
                self.verify();
            }
        }
    }
}

fn passes(server: &Seat, ledger: &str) -> bool {
    let run = server.run(&["verify", "--backed", "main", "--genesis", ledger]);
    run.code == 0
}

/// A loose object that is gone or has other bytes, until this value is dropped.
struct Damage {
    file: PathBuf,
    original: Vec<u8>,
}

impl Damage {
    /// Returns `None` if the repository has no such loose object.
    fn to(git_dir: PathBuf, object: &str, content: Option<&[u8]>) -> Option<Self> {
        let file = git_dir
            .join("objects")
            .join(&object[..2])
            .join(&object[2..]);
        let original = fs::read(&file).ok()?;
        // Clones share their files by hard links.
        fs::remove_file(&file).unwrap();
        if let Some(content) = content {
            fs::write(&file, content).unwrap();
        }
        Some(Self { file, original })
    }
}

impl Drop for Damage {
    fn drop(&mut self) {
        // Git may have fetched it again, into a file that cannot be written.
        let _ = fs::remove_file(&self.file);
        fs::write(&self.file, &self.original).unwrap();
    }
}

#[test]
fn no_lie_of_a_sole_voter_gets_an_approval_for_a_line_that_was_not_shown() {
    let mut counts = Counts::default();
    for seed in seeds(4) {
        Story::new(seed, false, &mut counts).play();
    }
    println!("{counts:?}");
    assert!(counts.approvals_on_forgeries > 0, "{counts:?}");
}

#[test]
fn a_branch_passes_only_if_each_line_was_approved_or_acknowledged_whatever_object_is_lost() {
    let mut counts = Counts::default();
    for seed in seeds(6) {
        Story::new(seed, true, &mut counts).play();
    }
    println!("{counts:?}");
    assert!(counts.caught > 0 && counts.settled > 0, "{counts:?}");
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn the_second_verifier_finds_the_same_forgeries() {
    let mut counts = Counts::default();
    for seed in seeds(4) {
        let mut story = Story::new(seed, false, &mut counts);
        story.play();
        story.ask_second_verifier();
    }
}
