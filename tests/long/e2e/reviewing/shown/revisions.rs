//! Alice makes random changes and revises them, and Bob runs what `next` prints. Plain Git says which
//! lines each of his approvals lets in.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use testutils::fixtures::checks::try_to_pass_by_hand;
use testutils::rng::Rng;
use testutils::world::{Seat, Team, id};

use super::seeds;

/// A path, and a line of its file.
type Line = (String, String);

/// Lines that come and go.
#[derive(Default)]
struct Lines {
    added: BTreeSet<Line>,
    lost: BTreeSet<Line>,
}

/// What one output of `show` tells its reader.
#[derive(Default)]
struct Output {
    printed: Lines,
    /// The paths of which it says that it leaves out lines.
    cut: BTreeSet<String>,
    renames: Vec<[String; 2]>,
}

impl Output {
    fn read(text: &str) -> Self {
        let mut output = Self::default();
        let mut old = String::new();
        let mut new = String::new();
        for line in text.lines().map(str::trim_start) {
            let words = Vec::from_iter(line.split(' ').map(str::to_owned));
            let last = words.last().unwrap();
            if line.starts_with("| diff --git ") {
                old = words[3]["a/".len()..].to_owned();
                new = last["b/".len()..].to_owned();
            } else if line.starts_with("| rename to ") {
                output.renames.push([old.clone(), new.clone()]);
            } else if line.starts_with("adds ") {
                new = words[1].clone();
                if line.contains("not shown") {
                    output.cut.insert(new.clone());
                }
            } else if let Some(names) =
                line.strip_prefix("an approval also lets in the earlier edits of ")
            {
                output.cut.extend(names.split(' ').map(str::to_owned));
            } else if let Some(text) = line.strip_prefix("| +") {
                output.printed.added.insert((new.clone(), text.to_owned()));
            } else if let Some(text) = line.strip_prefix("| -") {
                output.printed.lost.insert((old.clone(), text.to_owned()));
            }
        }
        output
    }
}

fn lines_in(seat: &Seat, commit: &str) -> BTreeSet<Line> {
    let found = seat.git(&["grep", "-e", "", commit]);
    let fields = found.lines().map(|it| Vec::from_iter(it.splitn(3, ':')));
    fields
        .map(|it| (it[1].to_owned(), it[2].to_owned()))
        .collect()
}

struct Story {
    seed: u64,
    rng: Rng,
    team: Team,
    has_check: bool,
    words: usize,
    /// Bob's open change, on which Alice may build.
    lower: Option<String>,
    /// The lines for which Bob has answered with an approval of Alice's change.
    approved: Lines,
    renames: Vec<[String; 2]>,
    shortened: usize,
}

impl Story {
    fn new(seed: u64) -> Self {
        let has_check = seed % 2 == 1;
        let options: &[&str] = if has_check {
            &["--check", "true", "--lines", "**"]
        } else {
            &[]
        };
        Self {
            seed,
            rng: Rng::new(seed),
            team: Team::with_options(&["alice", "bob"], options),
            has_check,
            words: 0,
            lower: None,
            approved: Lines::default(),
            renames: Vec::new(),
            shortened: 0,
        }
    }

    fn seats(&self) -> [Seat; 2] {
        [0, 1].map(|number| self.team.seats[number].clone())
    }

    fn word(&mut self) -> String {
        self.words += 1;
        format!("word{}", self.words)
    }

    /// Edits, adds, removes or renames a file, and commits that.
    fn edit(&mut self, seat: &Seat) {
        let entries = std::fs::read_dir(&seat.dir).unwrap();
        let mut files =
            Vec::from_iter(entries.map(|it| it.unwrap().file_name().into_string().unwrap()));
        files.retain(|it| it.starts_with("file"));
        files.sort();
        let fresh = seat.dir.join(format!("file{}", self.word()));
        let kind = if files.len() < 2 {
            0
        } else {
            self.rng.below(12)
        };
        if kind == 0 {
            let text: String = (0..6).map(|_| self.word() + "\n").collect();
            std::fs::write(fresh, text).unwrap();
        } else {
            let path = seat.dir.join(self.rng.pick(&files));
            let text = std::fs::read_to_string(&path).unwrap();
            let mut lines = Vec::from_iter(text.lines().map(|it| format!("{it}\n")));
            let place = self.rng.below(lines.len());
            match kind {
                1 => std::fs::remove_file(&path).unwrap(),
                2 => std::fs::rename(&path, fresh).unwrap(),
                _ => {
                    let removed = self.rng.below(3).min(lines.len() - place);
                    let added = usize::from(removed == 0 || self.rng.chance(70));
                    let new = Vec::from_iter((0..added).map(|_| self.word() + "\n"));
                    lines.splice(place..place + removed, new);
                    std::fs::write(&path, lines.concat()).unwrap();
                }
            }
        }
        seat.works("git add -A && git commit -qm Edit");
    }

    /// Bob proposes some edits, unless he has an open change. Returns its id.
    fn open_lower(&mut self, edits: usize) -> String {
        let [_, bob] = self.seats();
        if self.lower.is_none() {
            bob.works("git fetch -q && git checkout -q --detach origin/main");
            (0..edits).for_each(|_| self.edit(&bob));
            self.lower = Some(id(&bob.ok(&["propose", "-m", &self.word()])));
        }
        self.lower.clone().unwrap()
    }

    fn land_lower(&mut self, edits: usize) {
        let change = self.open_lower(edits);
        self.lower = None;
        self.seats()[0].approve(&change);
        self.land(&change);
    }

    fn land(&self, change: &str) {
        let [alice, bob] = self.seats();
        if self.has_check {
            for seat in [&alice, &bob] {
                try_to_pass_by_hand(seat, change);
            }
        }
        for seat in [&bob, &alice].repeat(4) {
            if seat.run(&["land", change]).code == 0 {
                alice.git(&["fetch", "-q"]);
                return;
            }
        }
        // If Alice has proposed the same edit before, both are its authors, and nobody may test it.
        let status = bob.ok(&["status", change]);
        let testers = &status["proposal"]["conditions"][0]["missing"];
        assert_eq!(*testers, json!([]), "seed {}: {status}", self.seed);
        bob.ok(&["withdraw", change]);
    }

    /// Alice does something to her branch that an honest or a sly author might do.
    fn work(&mut self) {
        let [alice, bob] = self.seats();
        match self.rng.below(10) {
            0 => {
                self.edit(&alice);
                alice.works("git revert --no-edit HEAD");
            }
            1 => {
                self.open_lower(1);
                let strategy = self.rng.pick(&["-s ours", "-X theirs"]);
                alice.works(&format!("git fetch -q '{}' HEAD", bob.dir.display()));
                self.merge(&format!("{strategy} FETCH_HEAD"));
            }
            2 => {
                // A merge with edits of its own, which the next commit may take out again.
                self.edit(&alice);
                alice.works(
                    "git reset -q --soft $(git commit-tree -p HEAD^ -p origin/main -m Merge HEAD:)",
                );
                if self.rng.chance(50) {
                    alice.sh("git revert --no-edit -m 1 HEAD");
                }
            }
            _ => self.edit(&alice),
        }
    }

    /// Commits conflicts as Git has left them, with their markers.
    fn merge(&self, arguments: &str) {
        let merge = format!("git merge -q --no-edit {arguments} || git commit -qam Merge");
        self.seats()[0].works(&merge);
    }

    fn catch_up(&mut self) {
        match self.rng.below(7) {
            0 => self.merge("-s ours origin/main"),
            1 => self.merge("-X ours origin/main"),
            2 => self.merge("-X theirs origin/main"),
            3 => {
                let squash =
                    "git reset -q --soft origin/main && git commit -q --allow-empty -m Squash";
                self.seats()[0].works(squash);
            }
            _ => self.merge("origin/main"),
        }
    }

    /// Bob runs the command of his task. `None` if he has no task for this change.
    fn read(&mut self, change: &str) -> Option<Output> {
        let [_, bob] = self.seats();
        let inbox = bob.ok(&["next", "--wait", "--all", "--timeout", "0"]);
        let mut tasks = inbox["tasks"]["shown"].as_array().unwrap().iter();
        let task = tasks.find(|it| it["kind"] == "review" && it["change_id"] == change)?;
        let text = bob.works(task["command"].as_str().unwrap());
        self.shortened += usize::from(text.contains("the whole patch: "));
        println!("{text}");
        Some(Output::read(&text))
    }

    /// Returns a path, and the other names under which Bob was shown its file.
    fn names_of(&self, path: &str) -> BTreeSet<String> {
        let mut names = BTreeSet::from([path.to_owned()]);
        for rename in self.renames.iter().cycle().take(self.renames.len().pow(2)) {
            if rename.iter().any(|it| names.contains(it)) {
                names.extend(rename.clone());
            }
        }
        names
    }

    /// Fails unless Bob was shown each line that comes or goes between the values of a proposal.
    fn assert_shown(&mut self, proposal: &Value, output: Output) {
        let [_, bob] = self.seats();
        let [from, to] = ["from", "to"].map(|field| proposal[field].as_str().unwrap());
        let before = lines_in(&bob, from);
        let after = lines_in(&bob, to);
        let mut added = &after - &before;
        // `--boundary` marks the parents that are not new, whose lines have landed before.
        let commits = bob.git(&["rev-list", "--boundary", to, "--not", from]);
        let mut old = before.clone();
        for boundary in commits
            .lines()
            .filter_map(|it| it.strip_prefix('-'))
            .filter(|it| *it != from)
        {
            old.extend(lines_in(&bob, boundary));
        }
        for commit in commits
            .lines()
            .filter(|it| !it.starts_with('-') && *it != to)
        {
            added.extend(&lines_in(&bob, commit) - &old);
        }
        let lost = &before - &after;

        self.renames.extend(output.renames);
        for (lines, printed, known, other_side) in [
            (&added, &output.printed.added, &self.approved.added, &before),
            (&lost, &output.printed.lost, &self.approved.lost, &after),
        ] {
            for (path, text) in lines.iter().filter(|it| !output.cut.contains(&it.0)) {
                let is_shown = self.names_of(path).into_iter().any(|name| {
                    let has_moved = name != *path;
                    let line = (name, text.clone());
                    printed.contains(&line)
                        || known.contains(&line)
                        || (has_moved && other_side.contains(&line))
                });
                assert!(
                    is_shown,
                    "seed {}: nobody was shown {text} in {path}",
                    self.seed
                );
            }
        }
        self.approved.added.extend(added);
        self.approved.lost.extend(lost);
    }

    /// Returns how many approvals were compared with Git.
    fn play(&mut self) -> usize {
        let [alice, bob] = self.seats();
        self.land_lower(2);
        alice.git(&["checkout", "-q", "--detach", "origin/main"]);
        let mut change: Option<String> = None;
        let mut approvals = 0;
        for version in 0..2 + self.rng.below(2) {
            if version > 0 && self.rng.chance(70) {
                let edits = 1 + self.rng.below(2);
                self.land_lower(edits);
                self.catch_up();
            }
            for _ in 0..self.rng.below(3) + usize::from(version == 0) {
                self.work();
            }
            // Without her own approval, the change stays open for the next version.
            let mut propose = vec![
                "propose",
                "--json",
                "--keep-commits",
                "--no-approve",
                "-m",
                "Work",
            ];
            propose.extend(change.iter().flat_map(|old| ["--replaces", old]));
            let reply: Value = serde_json::from_str(&alice.run(&propose).out).unwrap();
            // Her random steps may have left nothing to propose.
            if reply["ok"] == false {
                continue;
            }
            let new = change.insert(id(&reply["data"])).clone();
            if self.rng.chance(15) {
                self.land_lower(1);
                alice.sync();
            }
            let Some(output) = self.read(&new) else {
                continue;
            };
            // Whoever abstains or rejects may not have read a line.
            match self.rng.below(6) {
                0 => drop(bob.ok(&["review", &new, "--abstain"])),
                1 => drop(bob.ok(&["reject", &new])),
                _ => {
                    self.assert_shown(&bob.approve(&new)["proposal"], output);
                    approvals += 1;
                }
            }
        }
        approvals
    }
}

#[test]
fn each_line_that_an_approval_lets_in_was_printed_or_named_as_cut() {
    let mut approvals = 0;
    let mut shortened = 0;
    for seed in seeds(8) {
        let mut story = Story::new(seed);
        approvals += story.play();
        shortened += story.shortened;
    }
    println!("{approvals} approvals, {shortened} shortened patches");
    assert!(approvals > 0);
}
