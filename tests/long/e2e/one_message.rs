//! Lands seeded commit messages on every path, and asks Git and the parser of release tools what they
//! read there (`ledger-spec/change.md`, "One message").

use std::collections::BTreeSet;

use testutils::rng::{Rng, cases};
use testutils::world::{Seat, Team, id};

const SUBJECTS: [&str; 4] = ["feat: add", "fix(api): mend", "feat(api)!: drop", "Tidy"];

const PROSE: [&str; 3] = [
    "It reads faster.",
    "It said\nso, and\nwas wrong.",
    "    some code",
];

/// Each `N` becomes a number, so that two commits have different footers.
const FOOTERS: [&str; 8] = [
    "BREAKING CHANGE: loader N is gone",
    "BREAKING CHANGE: option N is gone,\nand so is its file",
    "BREAKING-CHANGE: port N has moved",
    "Closes #N",
    "Fixes: #N",
    "Co-authored-by: Bea N <beaN@example.org>",
    "Signed-off-by: Ann N <annN@example.org>",
    "Reviewed-by: Bo N\n <boN@example.org>",
];

/// Prints what release tools read in the message on its input. The pattern is that of their preset.
const PARSER: &str = r#"
import { readFileSync } from "node:fs";
import { CommitParser } from "conventional-commits-parser";
const breakingHeaderPattern = /^(\w*)(?:\((.*)\))?!: (.*)$/;
const commit = new CommitParser({ breakingHeaderPattern }).parse(readFileSync(0, "utf8"));
for (const note of commit.notes) console.log("breaking", JSON.stringify(note.text.trim()));
for (const { action, issue } of commit.references) console.log("issue", action, issue);
"#;

fn message(rng: &mut Rng, number: usize) -> String {
    let mut text = format!("{} part {number}", rng.pick(&SUBJECTS));
    for _ in 0..rng.below(3) {
        text += &format!("\n\n{}", rng.pick(&PROSE));
    }
    let mut footers = FOOTERS;
    rng.shuffle(&mut footers);
    for (index, footer) in footers[..=rng.below(5)].iter().enumerate() {
        let starts_paragraph = index == 0 || rng.chance(40);
        text += if starts_paragraph { "\n\n" } else { "\n" };
        text += &footer.replace(" N", &format!(" {number}"));
    }
    text.replace("#N", &format!("#{number}"))
        .replace("N@", &format!("{number}@"))
}

/// Returns what Git and the parser read in the message of a commit.
fn facts(seat: &Seat, commit: &str) -> BTreeSet<String> {
    let tools = std::env::var("GIT_QUORUM_MANAGERS").expect("run .ci/managers");
    let read = seat.with("PARSER", PARSER).works(&format!(
        r#"git log -1 --format=%B {commit} >../message && git interpret-trailers --parse ../message &&
           (cd "{tools}" && node --input-type=module -e "$PARSER") <../message"#
    ));
    read.lines().map(str::to_owned).collect()
}

/// What an author does, and can do again with other files.
struct Work {
    messages: Vec<String>,
    options: &'static [&'static str],
}

struct Author<'a> {
    seat: &'a Seat,
    files: usize,
}

impl Author<'_> {
    /// Commits on top of main, and proposes that without approval. Returns the change and its first file.
    fn offer(&mut self, work: &Work) -> (String, String) {
        self.seat.git(&["switch", "-q", "--detach", "origin/main"]);
        let first = format!("file{}", self.files);
        for message in &work.messages {
            let name = format!("file{}", self.files);
            self.files += 1;
            self.seat.commit(&name, &name);
            // With the same subject and in the same second, it would count as an amendment of another.
            let date = format!("--date=@{} +0000", 1_700_000_000 + self.files);
            self.seat
                .git(&["commit", "-q", "--amend", &date, "-m", message]);
        }
        let arguments = [&["propose", "--no-approve"], work.options].concat();
        (id(&self.seat.ok(&arguments)), first)
    }

    fn land(&self, changes: &[&str]) {
        self.seat.ok(&[&["approve"], changes].concat());
        self.seat.sync();
        self.seat.ok(&["land"]);
        self.seat.git(&["fetch", "-q"]);
    }

    /// Returns the commit of main that has added a file.
    fn commit_of(&self, file: &str) -> String {
        self.seat
            .git(&["log", "--format=%H", "origin/main", "--", file])
    }

    fn message_of(&self, file: &str) -> String {
        self.seat
            .git(&["log", "--format=%B", "origin/main", "--", file])
    }
}

fn play(seed: u64) {
    let mut rng = Rng::new(seed);
    let team = Team::with_options(&["alice"], &["--history", "linear"]);
    let seat = &team.seats[0];
    let mut author = Author { seat, files: 0 };
    let ways: [(usize, &[&str]); 5] = [
        (1, &[]),
        (1, &["--keep-commits"]),
        (1, &["-m", "Another title"]),
        (3, &[]),
        (2, &["-m", "A title", "--description", "In her own words."]),
    ];
    let works = ways.map(|(commits, options)| Work {
        messages: Vec::from_iter((1..=commits).map(|number| message(&mut rng, number))),
        options,
    });

    // Each of these lands alone, and has the facts of all its commits.
    let mut landed = Vec::new();
    for work in &works {
        let (change, file) = author.offer(work);
        let mut written = BTreeSet::new();
        for back in 0..work.messages.len() {
            written.extend(facts(seat, &format!("HEAD~{back}")));
        }
        author.land(&[&change]);
        let message = author.message_of(&file);
        let read = facts(seat, &author.commit_of(&file));
        let lost = Vec::from_iter(written.difference(&read));
        let context = format!("seed {seed}: {:#?} landed as\n{message}", work.messages);
        assert!(lost.is_empty(), "{lost:?} is lost. {context}");
        if let [only] = &*work.messages {
            assert!(message.contains(only.lines().next().unwrap()), "{context}");
        }
        landed.push(message);
    }

    // The same again, behind another change. The first ones are renewed, and the others form a batch.
    let mut again = Vec::from_iter(works.iter().zip(landed).map(|(work, message)| {
        let (change, file) = author.offer(work);
        (change, file, message)
    }));
    rng.shuffle(&mut again);
    let changes = Vec::from_iter(again.iter().map(|(change, ..)| change.as_str()));
    let (other, _) = author.offer(&Work {
        messages: vec!["Go first".to_owned()],
        options: &[],
    });
    for group in [&[other.as_str()], &changes[..1], &changes[1..]] {
        author.land(group);
    }
    for (_, file, message) in &again {
        assert_eq!(author.message_of(file), *message, "seed {seed}");
    }
    let committers = seat.git(&["log", "-5", "--format=%cn", "origin/main"]);
    assert_eq!(committers, ["git-quorum"; 5].join("\n"));
    let tally = team.world.load(&team.server).tally;
    let main = git_quorum_core::consensus::Subject::Ref("refs/heads/main".parse().unwrap());
    let last = *tally.chain(&main).unwrap().decided.last().unwrap();
    assert!(tally.parts(last).len() > 1, "the last decision is no batch");
}

/// `MESSAGE_CASES` teams are played, and `MESSAGE_SEED` is the first seed.
#[test]
#[ignore = "needs the parser in GIT_QUORUM_MANAGERS"]
fn git_and_release_tools_read_the_same_facts_on_every_path() {
    let first = cases("MESSAGE_SEED", 1);
    for seed in first..first + cases("MESSAGE_CASES", 2) {
        play(seed);
    }
}
