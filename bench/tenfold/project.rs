//! A project with a gated server, of a given size in each dimension.
//!
//! Alice is the only voter, so her approval decides. Bob proposes the measured changes. Carol
//! proposes those that stay open.

use std::fmt::Write as _;
use std::fs;
use std::time::SystemTime;

use super::crew::{Crew, proposal_in};

/// The file that `why` explains. Git's index has it near the start, where `git diff` is slowest.
pub const NOTES: &str = "d0/notes";

/// The size of a project.
#[derive(Clone, Copy)]
pub struct Size {
    pub files: usize,
    pub commits: usize,
    /// Ordinary branches on the server. Alice has fetched them.
    pub branches: usize,
    /// Protected branches with one decision each.
    pub releases: usize,
    /// Open changes of one file.
    pub open: usize,
    /// Patterns of paths with twenty stars each, which cover nothing.
    pub patterns: usize,
    /// Files with names of 200 bytes that each of Bob's changes writes. Each name has all letters of
    /// all patterns, so only a whole comparison shows that none matches.
    pub long_names: usize,
    pub decisions: usize,
}

impl Size {
    pub const SMALL: Size = Size {
        files: 100,
        commits: 100,
        branches: 0,
        releases: 0,
        open: 0,
        patterns: 0,
        long_names: 0,
        decisions: 1,
    };
}

pub struct Project {
    pub crew: Crew,
    size: Size,
}

impl Project {
    pub fn new(size: Size) -> Project {
        let crew = Crew::with_clones(&["alice", "bob", "carol"]);
        crew.import("alice", &history(size));
        let members = [("alice", ""), ("bob", ",vote=no"), ("carol", ",vote=no")];
        crew.found(&members, &["--protect", "refs/heads/release/*"]);
        let project = Project { crew, size };
        project.decide();
        project.add_releases();
        project.add_patterns();
        project.add_open_changes();
        project.add_branches();
        project.check_out_notes();
        let by_hand = ["config", "quorum.autoLand", "false"];
        project.crew.git(&project.crew.path("server"), &by_hand);
        project
    }

    /// Commits a change of Bob on top of `main`. Returns the commit.
    pub fn commit_change(&self, number: usize) -> String {
        self.crew.quorum("bob", &["sync"]);
        let text = format!("change {number}\n");
        let mut files = file("d1/work", &text);
        for name in 0..self.size.long_names {
            files.push_str(&file(&format!("long/b0123456789{name:a>189}"), &text));
        }
        self.commit("bob", &files)
    }

    /// Proposes a commit for `main`. Returns the id of the proposal.
    pub fn propose(&self, member: &str, commit: &str, options: &[&str]) -> String {
        let args = ["propose", commit, "--onto", "main", "-m", commit];
        proposal_in(&self.crew.quorum(member, &[&args, options].concat()))
    }

    /// Commits files on top of `main` as the server has it. Touches no working tree.
    fn commit(&self, member: &str, files: &str) -> String {
        let main = self.on_server(&["rev-parse", "main"]);
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs();
        let stream = format!("{}from {main}\n{files}\nget-mark :1\n", head("work", now));
        self.crew.import(member, &stream)
    }

    fn on_server(&self, args: &[&str]) -> String {
        self.crew.git(&self.crew.path("server"), args)
    }

    fn decide(&self) {
        for number in 0..self.size.decisions {
            let path = if number == 0 { NOTES } else { "d2/count" };
            let commit = self.commit("alice", &file(path, &format!("{number}\n")));
            self.propose("alice", &commit, &[]);
            assert_eq!(self.on_server(&["rev-parse", "main"]), commit);
        }
    }

    fn add_releases(&self) {
        for number in 0..self.size.releases {
            let commit = self.on_server(&["rev-parse", &format!("main~{number}")]);
            let name = format!("refs/heads/release/{number}");
            let args = ["propose", &commit, "--onto", &name, "-m", &name];
            self.crew.quorum("alice", &args);
        }
    }

    fn add_patterns(&self) {
        let patterns: Vec<_> = (0..self.size.patterns)
            .map(|number| format!("{}*b{number}", "*a".repeat(19)))
            .collect();
        for (number, some) in patterns.chunks(64).enumerate() {
            let name = format!("stars-{number}");
            let mut args = vec!["charter", "require", &name, "--member", "alice"];
            args.extend(some.iter().flat_map(|pattern| ["--path", pattern]));
            self.crew.quorum("alice", &args);
        }
    }

    fn add_open_changes(&self) {
        self.crew.quorum("carol", &["sync"]);
        for number in 0..self.size.open {
            let commit = self.commit("carol", &file("d3/shared", &format!("{number}\n")));
            self.propose("carol", &commit, &["--local"]);
        }
        self.crew.quorum("carol", &["sync"]);
    }

    /// Writes the branches as packed refs, as `git gc` and `git clone` do. No other ref is packed.
    fn add_branches(&self) {
        let commits = self.on_server(&["rev-list", "--max-count=100", "main"]);
        for (git_dir, directory) in [("server", "heads"), ("alice/.git", "remotes/origin")] {
            let mut packed = "# pack-refs with: peeled fully-peeled sorted \n".to_owned();
            for (number, commit) in (0..self.size.branches).zip(commits.lines().cycle()) {
                writeln!(packed, "{commit} refs/{directory}/topic/{number:07}").unwrap();
            }
            fs::write(self.crew.path(git_dir).join("packed-refs"), packed).unwrap();
        }
    }

    /// Gives Alice the whole index, and one file with a line that is not committed.
    fn check_out_notes(&self) {
        let (dir, main) = (
            self.crew.path("alice"),
            self.on_server(&["rev-parse", "main"]),
        );
        self.crew.git(&dir, &["read-tree", &main]);
        self.crew.git(&dir, &["checkout-index", NOTES]);
        fs::write(dir.join(NOTES), "0\nnot committed\n").unwrap();
    }
}

/// Returns the input for `git fast-import` that makes `main`. Its first commit has all files.
fn history(size: Size) -> String {
    const START: u64 = 1_600_000_000;
    let mut stream = head("main", START);
    let directories = size.files.div_ceil(200);
    for number in 0..size.files {
        let path = format!("d{}/f{number}", number % directories);
        stream.push_str(&file(&path, &format!("{}\n", number % 1000)));
    }
    stream.extend((1..size.commits as u64).map(|number| head("main", START + number)));
    stream
}

/// Returns the start of a commit for `git fast-import`.
fn head(branch: &str, time: u64) -> String {
    format!(
        "commit refs/heads/{branch}\nmark :1\ncommitter a <a@example.org> {time} +0000\ndata 2\nx\n"
    )
}

fn file(path: &str, text: &str) -> String {
    format!("M 644 inline {path}\ndata {}\n{text}\n", text.len())
}
