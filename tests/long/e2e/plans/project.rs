//! A project with two authors and a reviewer, in each way to run git-quorum.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value;
use testutils::world::template::set_up_once;
use testutils::world::{Seat, World};

/// The files of a commit, with their contents.
pub type Files = BTreeMap<String, String>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Ann, Ben and Cara vote, and two of them are a quorum.
    Quorum,
    /// Cara approves, and a box votes.
    Box,
    /// The same, and both authors are worktrees of Ann.
    Worktrees,
    /// The ledger and the clone are like those of `start`, so stacks are private, and both authors
    /// are worktrees of one member. Cara judges in place of the service.
    Start,
}

impl Kind {
    fn founder(self) -> &'static str {
        match self {
            Self::Quorum => "cara",
            Self::Box | Self::Worktrees => "box",
            Self::Start => "owner",
        }
    }

    fn other_members(self) -> &'static [&'static str] {
        match self {
            Self::Quorum => &["ann", "ben"],
            Self::Box | Self::Worktrees => &["ann", "ben", "cara", "dan"],
            Self::Start => &["ann", "cara"],
        }
    }
}

pub struct Project {
    kind: Kind,
    pub authors: [Seat; 2],
    pub reviewer: Seat,
    /// Those whose votes decide. The first one lands.
    voters: Vec<Seat>,
}

pub fn text(value: &Value) -> String {
    value.as_str().expect("a string").to_owned()
}

/// Returns the changes that the output of `status` lists, by their ids.
pub fn changes_in(status: &Value) -> BTreeMap<String, Value> {
    let lists = [
        &status["proposals"]["shown"],
        &status["stacked"],
        &status["waiting_for_authors"]["shown"],
    ];
    let views = lists.into_iter().filter_map(Value::as_array).flatten();
    views
        .map(|it| (text(&it["change_id"]), it.clone()))
        .collect()
}

impl Project {
    pub fn new(kind: Kind, history: &str) -> Self {
        let world = World::new();
        let key = format!("plans {kind:?} {history}");
        set_up_once(&key, world.path("server.git").parent().unwrap(), || {
            set_up(&world, kind, history);
        });
        let seat = |name: &str| Seat {
            world: world.clone(),
            dir: world.path(name),
            state: world.path(&format!("state-{name}")),
            env: Vec::new(),
        };
        let ann = seat("ann");
        let second = match kind {
            Kind::Quorum | Kind::Box => seat("ben"),
            Kind::Worktrees | Kind::Start => ann.at(world.path("tree")),
        };
        Self {
            kind,
            voters: match kind {
                Kind::Quorum => vec![seat("cara"), seat("ben"), seat("ann")],
                Kind::Box | Kind::Worktrees => vec![seat("box")],
                Kind::Start => vec![seat("cara")],
            },
            authors: [ann, second],
            reviewer: seat("cara"),
        }
    }

    pub fn main(&self) -> Files {
        let server = self.reviewer.at(self.reviewer.world.path("server.git"));
        files_of(&server, "main")
    }

    /// Returns the changes that wait for the reviewer, lower ones first.
    pub fn to_review(&self) -> Vec<String> {
        let tasks = tasks_of(&self.reviewer).into_iter();
        let reviews = tasks.filter(|it| it["kind"] == "review");
        reviews.map(|it| text(&it["change_id"])).collect()
    }

    /// Rejects a change that adds a line `bug`, and approves any other. Returns whether it approved.
    pub fn judge(&self, change: &str) -> bool {
        let patch = self.reviewer.run(&["diff", change]).out;
        let is_good = !patch.contains("+bug");
        let run = if is_good {
            self.reviewer.run(&["approve", change, "--anyway"])
        } else {
            self.reviewer.run(&["reject", change, "-m", "It is a bug."])
        };
        println!(
            "cara judges {change:.12}: good: {is_good}, status {}",
            run.code
        );
        is_good
    }

    /// Lands a file with the line `theirs`, from a member who is none of the authors.
    pub fn land_beside(&self, file: &str) {
        let world = &self.reviewer.world;
        let (name, option) = match self.kind {
            Kind::Quorum => ("cara", "--override"),
            Kind::Box | Kind::Worktrees => ("dan", "--merge"),
            Kind::Start => ("cara", "--merge"),
        };
        let seat = Seat {
            state: world.path(&format!("state-{name}")),
            ..self.reviewer.at(world.path(name))
        };
        seat.works(&format!(
            "git fetch -q && git switch -q --detach origin/main && echo theirs >{file} && git add . && \
             git commit -qm 'Their {file}'"
        ));
        let change = text(&seat.ok(&["propose", option])["id"]);
        if name == "dan" {
            self.reviewer.ok(&["approve", &change, "--anyway"]);
        }
        self.land();
    }

    /// Lets the voters decide and land all that is approved.
    pub fn land(&self) {
        let server = self.reviewer.world.path("server.git");
        let refs = || self.reviewer.world.git(&server, &["for-each-ref"]);
        let mut before = refs();
        for _ in 0..12 {
            for voter in self.voters.iter().skip(1) {
                voter.run(&["sync"]);
            }
            self.voters[0].run(&["next", "--wait", "--timeout", "0"]);
            let after = refs();
            if after == before {
                return;
            }
            before = after;
        }
    }
}

fn set_up(world: &Arc<World>, kind: Kind, history: &str) {
    let url = world.server("server.git").display().to_string();
    let founder = world.seat(kind.founder(), &url);
    founder.commit("readme", "readme\n");
    founder.git(&["push", "-q", "origin", "HEAD:main"]);
    let names = kind.other_members();
    let seats = Vec::from_iter(names.iter().map(|it| world.seat(it, &url)));
    let key = |name: &str| world.key(name).display().to_string();
    let member = |name: &str, rest: &str| format!("--member={name}={}.pub{rest}", key(name));
    let init = format!("git quorum init --protect=main --objections --history={history}");
    match kind {
        Kind::Quorum => {
            let members = ["ann", "ben", "cara"].map(|it| member(it, "")).join(" ");
            founder.works(&format!(
                "{init} --format=5 --override=cara {members} --as=cara --key={}",
                key("cara")
            ));
        }
        Kind::Start => {
            let members = [("owner", ",vote=no"), ("ann", ",vote=no"), ("cara", "")];
            let members = members.map(|(name, rest)| member(name, rest)).join(" ");
            founder.works(&format!(
                "{init} --format=3 --override=owner {members} --as=owner --key={}",
                key("owner")
            ));
        }
        Kind::Box | Kind::Worktrees => {
            let mut line = format!("git quorum team new box --approvals 1 --history {history}");
            for (name, seat) in names.iter().zip(&seats) {
                let role = if ["cara", "dan"].contains(name) {
                    "--approver"
                } else {
                    "--author"
                };
                let request =
                    seat.ok(&["join", "--as", name, "--request", role, "--no-passphrase"]);
                line += &format!(" '{}'", text(&request["argument"]));
            }
            founder.works(&line);
        }
    }
    let ledger = founder.git(&["config", "quorum.ledger"]);
    for (name, seat) in names.iter().zip(&seats) {
        match kind {
            Kind::Box | Kind::Worktrees => seat.ok(&["join", "--genesis", &ledger]),
            Kind::Quorum | Kind::Start => seat.join(name),
        };
        seat.works("git switch -q --no-track -c work origin/main");
    }
    let ann = founder.at(world.path("ann"));
    if kind == Kind::Start {
        ann.works("git config quorum.panel any && git config quorum.remote origin");
    }
    if matches!(kind, Kind::Worktrees | Kind::Start) {
        ann.works("git worktree add -q --no-track -b second ../tree origin/main");
    }
}

pub fn tasks_of(seat: &Seat) -> Vec<Value> {
    seat.run(&["sync"]);
    let tasks = seat.ok(&["next", "--all"])["tasks"]["shown"].take();
    tasks.as_array().unwrap().clone()
}

pub fn files_of(seat: &Seat, commit: &str) -> Files {
    let mut files = Files::new();
    for line in seat.git(&["grep", "-z", "", commit]).lines() {
        let (place, content) = line.split_once('\0').unwrap();
        let (_, name) = place.split_once(':').unwrap();
        *files.entry(name.to_owned()).or_default() += &format!("{content}\n");
    }
    files
}

/// Returns the names of the files in which two commits differ.
pub fn differing(old: &Files, new: &Files) -> BTreeSet<String> {
    let names = old.keys().chain(new.keys());
    names
        .filter(|it| old.get(*it) != new.get(*it))
        .cloned()
        .collect()
}
