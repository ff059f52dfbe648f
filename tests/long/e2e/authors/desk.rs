//! An author's working tree in each way to run git-quorum, with a reviewer that judges only on demand.

use std::fs;

use serde_json::Value;
use testutils::fixtures::solo::{PANEL, Solo};
use testutils::fixtures::team::{NEW, app_after};
use testutils::world::{Run, Seat, id};

pub const WAIT: [&str; 4] = ["propose", "--wait", "--timeout", "0"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Way {
    TeamWithServer,
    TeamWithoutServer,
    Start,
}

pub struct Desk {
    pub way: Way,
    pub author: Seat,
    reviewer: Reviewer,
}

/// Rejects a change that adds a line `bug`, and approves all others.
enum Reviewer {
    Member(Seat),
    Panel(Solo),
}

impl Desk {
    pub fn new(way: Way) -> Self {
        let desk = match way {
            Way::Start => Self::behind_start(),
            _ => Self::in_team(way, "true", &[]),
        };
        desk.begin("work");
        desk
    }

    /// Runs `before` in the first clone, and then `team new` with these options.
    pub fn in_team(way: Way, before: &str, options: &[&str]) -> Self {
        let app = app_after(&format!("desk {way:?} {before} {options:?}"), |app| {
            app.works(before);
            if way == Way::TeamWithoutServer {
                app.git(&["remote", "remove", "origin"]);
            }
            app.ok(&[&NEW, options].concat());
            if way == Way::TeamWithServer {
                app.works("git --git-dir=../server.git quorum install --server");
            }
        });
        let [alice, bob] = ["app-alice", "app-bob"].map(|it| app.at(app.world.path(it)));
        Self {
            way,
            author: alice,
            reviewer: Reviewer::Member(bob),
        }
    }

    fn behind_start() -> Self {
        let solo = Solo::unstarted();
        solo.start(&[PANEL[0], PANEL[2]]);
        let wait = "until test -e ~/go; do sleep 0.05; done";
        fs::write(solo.panel().join("homes/a/before"), wait).unwrap();
        Self {
            way: Way::Start,
            author: solo.app.clone(),
            reviewer: Reviewer::Panel(solo),
        }
    }

    /// Returns the name that the protected branch has in the author's clone.
    pub fn main(&self) -> &'static str {
        match self.way {
            Way::TeamWithServer => "origin/main",
            Way::TeamWithoutServer => "main",
            Way::Start => "quorum/main",
        }
    }

    /// Returns a file of the protected branch. `None` if it has no such file.
    pub fn landed(&self, file: &str) -> Option<String> {
        let run = self.author.sh(&format!("git show {}:{file}", self.main()));
        (run.code == 0).then_some(run.out)
    }

    /// Returns the seat in which a person would read a change.
    pub fn reader(&self) -> &Seat {
        match &self.reviewer {
            Reviewer::Member(bob) => bob,
            Reviewer::Panel(solo) => &solo.app,
        }
    }

    pub fn begin(&self, branch: &str) {
        self.author
            .git(&["switch", "-q", "--no-track", "-c", branch, self.main()]);
    }

    pub fn switch(&self, branch: &str) {
        self.author.git(&["switch", "-q", branch]);
    }

    pub fn propose(&self, options: &[&str]) -> Value {
        self.author.ok(&[&["propose"], options].concat())
    }

    /// Proposes the branch, has all open changes judged, and returns the result of `propose --wait`.
    pub fn finish(&self) -> Run {
        match &self.reviewer {
            Reviewer::Member(_) => {
                self.author.run(&WAIT);
                self.judge_as_member();
                self.author.run(&WAIT)
            }
            Reviewer::Panel(solo) => {
                let go = solo.panel().join("homes/a/go");
                fs::write(&go, "").unwrap();
                let run = self.author.run(&["propose", "--wait"]);
                fs::remove_file(go).unwrap();
                run
            }
        }
    }

    pub fn judge_as_member(&self) {
        let Reviewer::Member(bob) = &self.reviewer else {
            panic!("A panel judges by itself.");
        };
        for change in self.to_review() {
            if bob.run(&["diff", &change]).out.contains("+bug") {
                bob.ok(&["reject", &change, "-m", "It is a bug."]);
            } else {
                bob.approve_rival(&change);
            }
            self.vote_and_land();
        }
    }

    pub fn vote_and_land(&self) {
        self.author
            .works("git quorum team watch --once && git quorum team watch --once");
    }

    /// Returns the open changes that no reviewer has rejected, the oldest first.
    pub fn to_review(&self) -> Vec<String> {
        let queue = self.author.ok(&["queue"]);
        let refs = queue["refs"].as_array().unwrap().iter();
        refs.flat_map(|it| it["changes"].as_array().unwrap())
            .map(|it| &it["proposal"])
            .filter(|it| it["rejections"][0].is_null())
            .map(id)
            .collect()
    }

    /// Gets the branch in.
    pub fn land(&self) {
        let run = self.finish();
        assert_eq!(run.code, 0, "{run:?}");
    }

    /// Gets a file in from another branch, and comes back to `work`.
    pub fn land_beside(&self, file: &str, text: &str) {
        self.begin(&format!("beside-{file}-{}", text.len()));
        self.author.commit(file, text);
        self.land();
        self.switch("work");
    }

    /// Runs the commands in the first line of a hint, which follow a colon. They must leave the
    /// author on a branch.
    pub fn follow(&self, refusal: &Value) {
        let line = refusal["hint"].as_str().unwrap().lines().next().unwrap();
        self.author.works(line.split_once(": ").unwrap().1);
        assert_ne!(self.author.git(&["branch", "--show-current"]), "", "{line}");
    }
}
