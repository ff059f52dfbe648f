//! Replays a trial of four coding agents under each format version. The record supplies files,
//! verdicts and their order. The program's answers decide which steps a member must still take.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod crew;
mod record;
#[path = "../../ledgers/timing.rs"]
mod timing;

use std::collections::BTreeMap;
use std::time::Instant;

use serde_json::Value;

use crew::{Crew, FOUR, STUCK, proposal_in};
use record::{Event, Proposal, Review};
use timing::{Form, describe_machine};

/// Replays the trial three times, and prints what it cost.
fn main() {
    let form = Form::of_process();
    describe_machine(form);
    let all = record::proposals();
    let proposals = &all[..form.pick(6, all.len())];
    let merging = ["--check", "true", "--lines", "**"];
    let old = replay(proposals, &["--format", "1"]);
    let merged = replay(proposals, &merging);
    let linear = replay(
        proposals,
        &[&merging[..], &["--history", "linear"]].concat(),
    );
    println!("\n{} recorded proposals of four members", proposals.len());
    println!(
        "  {:<48} {:>10} {:>10} {:>10}",
        "", "version 1", "version 2", "3, linear"
    );
    for (((name, old), (_, merged)), (_, linear)) in
        old.rows().into_iter().zip(merged.rows()).zip(linear.rows())
    {
        println!("  {name:<48} {old:>10} {merged:>10} {linear:>10}");
    }
    println!("\naudit --reviewers, of version 1\n{}", old.reviewers);
}

fn replay(proposals: &[Proposal], rules: &[&str]) -> Cost {
    let crew = Crew::with_clones(&FOUR);
    std::fs::write(crew.path("bundle"), record::BUNDLE).unwrap();
    for member in FOUR {
        let fetch = ["fetch", "-q", "../bundle", "refs/heads/*:refs/trial/*"];
        crew.git(&crew.path(member), &fetch);
    }
    crew.git(&crew.path(FOUR[0]), &["checkout", "-q", &proposals[0].base]);
    crew.found(rules);
    let mut replay = Replay {
        crew,
        changes: BTreeMap::new(),
        places: BTreeMap::new(),
        cost: Cost::default(),
    };
    let start = Instant::now();
    for (time, proposal, event) in record::events(proposals) {
        replay.crew.entry_time = Some(time);
        match event {
            Event::Proposed => replay.propose(proposal),
            Event::Reviewed(review) => replay.review(proposal, review),
            Event::Decided => replay.decide(proposal),
        }
    }
    replay.cost.seconds = start.elapsed().as_secs().try_into().unwrap();
    replay.count_commits(&proposals[0].base);
    replay.finish()
}

/// Why an author had to act. Git judges what a conflict is, so the program does not grade itself.
/// Of several causes, the last one in this list counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    /// Something else landed, and Git merges the two.
    CleanMerge,
    /// The change itself was rejected or edited.
    Content,
    /// Something else landed, and Git cannot merge the two.
    Conflict,
}

#[derive(Default)]
struct Cost {
    decisions: usize,
    commits: usize,
    merges: usize,
    /// The commits on the first-parent line with the title and the author of a change.
    under_own_name: usize,
    proposals: usize,
    by_tools: usize,
    overtaken: usize,
    void: Vec<Cause>,
    reviews: usize,
    refused: usize,
    repeated: Vec<Cause>,
    checks: usize,
    resolutions: usize,
    lines_whole: usize,
    lines_since: usize,
    seconds: usize,
    /// What `audit --reviewers` prints at the end.
    reviewers: String,
}

impl Cost {
    fn rows(&self) -> Vec<(&'static str, usize)> {
        vec![
            ("decisions", self.decisions),
            ("commits in main", self.commits),
            ("  merges", self.merges),
            (
                "  first parents under their author's name",
                self.under_own_name,
            ),
            ("proposals by members", self.proposals),
            ("renewals and batches by tools", self.by_tools),
            ("proposals that another one overtook", self.overtaken),
            ("void ones that need a person", self.void.len()),
            ("  with a conflict", count(&self.void, Cause::Conflict)),
            (
                "  without one, but rejected",
                count(&self.void, Cause::Content),
            ),
            ("  with neither", count(&self.void, Cause::CleanMerge)),
            ("reviews", self.reviews),
            ("  refused because they came too late", self.refused),
            ("repeated reviews", self.repeated.len()),
            ("  after a conflict", count(&self.repeated, Cause::Conflict)),
            (
                "  without one, after an edit",
                count(&self.repeated, Cause::Content),
            ),
            ("  with neither", count(&self.repeated, Cause::CleanMerge)),
            (
                "commands: propose, approve, reject",
                self.proposals + self.reviews,
            ),
            ("runs of the check", self.checks),
            ("resolved conflicts", self.resolutions),
            ("  lines of diff --full", self.lines_whole),
            ("  lines of show --since --full", self.lines_since),
            ("seconds", self.seconds),
        ]
    }
}

fn count(causes: &[Cause], wanted: Cause) -> usize {
    causes.iter().filter(|cause| **cause == wanted).count()
}

/// A piece of work, with each proposal that its author made by hand.
#[derive(Default)]
struct Change<'a> {
    author: &'a str,
    ids: Vec<String>,
    /// Why each proposal but the last was replaced.
    causes: Vec<Cause>,
    /// The place in `ids` of each member's last review.
    reviewed: BTreeMap<&'a str, usize>,
    /// Whether the last proposal is neither decided nor void.
    is_pending: bool,
}

struct Replay<'a> {
    crew: Crew,
    /// The changes by their titles.
    changes: BTreeMap<&'a str, Change<'a>>,
    /// The place in [`Change::ids`] that stands for each recorded proposal, by its number.
    places: BTreeMap<usize, usize>,
    cost: Cost,
}

impl<'a> Replay<'a> {
    /// The author proposes the recorded files, unless its tool has done so.
    fn propose(&mut self, recorded: &'a Proposal) {
        let (title, author) = (recorded.title.as_str(), recorded.author.as_str());
        let mut change = self.changes.remove(title).unwrap_or_default();
        match change.ids.last() {
            None => {
                change.author = author;
                change
                    .ids
                    .push(self.propose_files(recorded, &["-m", title]));
                change.is_pending = true;
            }
            Some(old) => {
                if let Some(cause) = self.cause_to_replace(old, recorded) {
                    assert!(!recorded.made_by_tool, "no tool made {}", recorded.number);
                    let new = self.propose_files(recorded, &["--replaces", old]);
                    eprintln!("proposal {} by hand: {cause:?}", recorded.number);
                    if cause == Cause::Conflict {
                        self.read_resolution(author, old, &new);
                    }
                    change.ids.push(new);
                    change.causes.push(cause);
                    change.is_pending = true;
                }
            }
        }
        self.places.insert(recorded.number, change.ids.len() - 1);
        self.changes.insert(title, change);
    }

    /// Returns `None` if a renewal has exactly the recorded files.
    fn cause_to_replace(&self, old: &str, recorded: &Proposal) -> Option<Cause> {
        let author = &recorded.author;
        let status = self.status(author, old);
        let (commit, wanted) = (text(&status["to"]), self.tree(author, &recorded.commit));
        if status["from"] == self.main() && self.tree(author, commit) == wanted {
            return None;
        }
        Some(match self.merge_by_git(author, commit) {
            None => Cause::Conflict,
            Some(tree) if tree == wanted => Cause::CleanMerge,
            Some(_) => Cause::Content,
        })
    }

    /// Renewals give `main` other commits than it had in the trial. So the files get a new commit.
    fn propose_files(&mut self, recorded: &Proposal, options: &[&str]) -> String {
        let (author, main) = (&recorded.author, self.main());
        assert_eq!(self.tree(author, &main), self.tree(author, &recorded.base));
        let tree = self.tree(author, &recorded.commit);
        let name = format!("user.name={author}");
        let commit_tree = [
            "-c",
            &name,
            "commit-tree",
            &tree,
            "-p",
            &main,
            "-m",
            &recorded.title,
        ];
        let commit = self.crew.git(&self.crew.path(author), &commit_tree);
        self.cost.proposals += 1;
        let propose = [&["propose", commit.as_str()], options].concat();
        proposal_in(&self.crew.quorum(author, &propose))
    }

    fn read_resolution(&mut self, member: &str, old: &str, new: &str) {
        let since = ["show", new, "--since", old, "--full"];
        let whole = self.crew.quorum(member, &["diff", new, "--full"]);
        self.cost.resolutions += 1;
        self.cost.lines_whole += whole.lines().count();
        self.cost.lines_since += self.crew.quorum(member, &since).lines().count();
    }

    /// The member gives its recorded verdict, unless the program still counts the same one.
    fn review(&mut self, recorded: &Proposal, review: &'a Review) {
        let change = self.changes.get_mut(recorded.title.as_str()).unwrap();
        let (member, place) = (review.member.as_str(), self.places[&recorded.number]);
        let id = change.ids[place].as_str();
        if let Some(earlier) = change.reviewed.insert(member, place) {
            let status = self.crew.ask(change.author, &["status", id]);
            if list(&status["opinions"])
                .iter()
                .any(|opinion| opinion["member"] == member && opinion["verdict"] == review.verdict)
            {
                return;
            }
            let causes = change.causes[earlier..place].iter().copied();
            self.cost
                .repeated
                .push(causes.max().unwrap_or(Cause::CleanMerge));
        }
        self.cost.reviews += 1;
        let output = self
            .crew
            .try_quorum(member, &[&review.verdict, id, "-m", &review.text]);
        if !output.status.success() {
            assert!(
                !change.is_pending || place + 1 < change.ids.len(),
                "{output:?}"
            );
            self.cost.refused += 1;
        }
    }

    /// Does the work of `watch --checks`, until `main` has the files that it had in the trial.
    fn decide(&mut self, recorded: &Proposal) {
        let winner = self.changes.get_mut(recorded.title.as_str()).unwrap();
        winner.is_pending = false;
        let id = winner.ids.last().unwrap().clone();
        for check in list(&self.status(&recorded.author, &id)["conditions"]) {
            let needed = check["needed"].as_u64().unwrap().try_into().unwrap();
            for member in list(&check["missing"]).iter().take(needed) {
                self.crew
                    .quorum(text(member), &["check", &id, text(&check["name"])]);
                self.cost.checks += 1;
            }
        }
        let (wanted, start) = (
            self.tree(&recorded.author, &recorded.commit),
            Instant::now(),
        );
        let mut members = FOUR.iter().cycle();
        while self.tree("server", "main") != wanted {
            assert!(start.elapsed() < STUCK, "{} does not land", recorded.number);
            self.crew.quorum(members.next().unwrap(), &["sync"]);
        }
        for member in FOUR {
            self.crew.quorum(member, &["sync"]);
        }
        self.cost.decisions += 1;
        eprintln!("proposal {} has landed", recorded.number);
        self.count_overtaken();
    }

    /// Asks what the last decision has done to the other changes.
    fn count_overtaken(&mut self) {
        let mut changes = std::mem::take(&mut self.changes);
        for (title, change) in changes.iter_mut().filter(|(_, change)| change.is_pending) {
            self.cost.overtaken += 1;
            let status = self.status(change.author, change.ids.last().unwrap());
            if status["from"] == self.main() || status["state"] == "queued" {
                continue;
            }
            let cause = match self.merge_by_git(change.author, text(&status["to"])) {
                None => Cause::Conflict,
                Some(_) if list(&status["rejections"]).is_empty() => Cause::CleanMerge,
                Some(_) => Cause::Content,
            };
            eprintln!("  {}, {cause:?}: {title}", text(&status["state"]));
            self.cost.void.push(cause);
            change.is_pending = false;
        }
        self.changes = changes;
    }

    fn count_commits(&mut self, start: &str) {
        let range = format!("{start}..main");
        let log = |option| {
            let log = ["log", "--format=%an:%s", option, &range];
            self.crew.git(&self.crew.path("server"), &log)
        };
        let is_own = |line: &&str| {
            let (author, title) = line.split_once(':').unwrap();
            self.changes
                .get(title)
                .is_some_and(|change| change.author == author)
        };
        self.cost.under_own_name = log("--first-parent").lines().filter(is_own).count();
        self.cost.merges = log("--merges").lines().count();
        self.cost.commits = log("--topo-order").lines().count();
    }

    /// Verifies the ledger, and counts what tools have proposed in it.
    fn finish(mut self) -> Cost {
        self.crew.quorum(FOUR[0], &["sync"]);
        // One member of the trial was careless, so this is no team for `--strict`.
        self.crew.quorum(FOUR[0], &["verify"]);
        let log = self.crew.ask(FOUR[0], &["log", "-n", "100000"]);
        let proposals = list(&log["entries"])
            .iter()
            .flat_map(|entry| list(&entry["statements"]))
            .filter(|statement| statement["kind"] == "propose");
        self.cost.reviewers = self.crew.quorum(FOUR[0], &["audit", "--reviewers"]);
        self.cost.by_tools = proposals.count() - self.cost.proposals;
        self.cost
    }

    /// Returns what a member's clone knows about the latest version of a change.
    fn status(&self, member: &str, id: &str) -> Value {
        self.crew.ask(member, &["status", id])["proposal"].take()
    }

    fn main(&self) -> String {
        self.crew
            .git(&self.crew.path("server"), &["rev-parse", "main"])
    }

    fn tree(&self, directory: &str, commit: &str) -> String {
        let tree = format!("{commit}^{{tree}}");
        self.crew
            .git(&self.crew.path(directory), &["rev-parse", &tree])
    }

    /// Returns the tree of Git's merge of a commit with `main`, or `None` for a conflict.
    fn merge_by_git(&self, member: &str, commit: &str) -> Option<String> {
        let merge = ["merge-tree", "--write-tree", &self.main(), commit];
        let output = self.crew.try_git(&self.crew.path(member), &merge);
        assert!(!output.stdout.is_empty(), "{output:?}");
        if !output.status.success() {
            return None;
        }
        Some(String::from_utf8(output.stdout).unwrap().trim().to_owned())
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

/// Answers may leave out an empty list.
fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
