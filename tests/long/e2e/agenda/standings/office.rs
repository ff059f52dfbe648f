//! The documented set-ups, with the people and agents who work in them.

use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::Value;
use testutils::fixtures::solo::{REVIEWER, Solo};
use testutils::fixtures::team::{app, has_instructions, soon};
use testutils::world::{Seat, id};

const CHECK: &str = "--check 'test ! -e broken'";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SetUp {
    /// `team new` without names.
    Recipe,
    /// The same after a second approver has joined.
    TwoApprovers,
    /// "People and one box" with `--override kind=human`. Everybody has a clone.
    PeopleAndBox,
    /// `start` with two reviewer programs.
    Panel,
    /// "Four voters with separate keys". Alice proposes and has a watcher, and the others type each step.
    FourVoters,
    /// The recipe with a model, which has this script before its answers.
    Model(&'static str),
}

impl SetUp {
    /// Returns whether one person's rejection is enough to close a change (`ledger-spec/view.md`).
    pub fn allows_closing(self) -> bool {
        !matches!(self, Self::Panel | Self::FourVoters)
    }
}

/// A person, and where she types.
pub struct Person {
    pub name: &'static str,
    pub seat: Seat,
}

/// A change, and the worktree of the agent that works on it.
#[derive(Clone)]
pub struct Work {
    pub title: String,
    /// `None` once the agent has ended, and its worktree is gone.
    pub agent: Option<Seat>,
}

pub struct Office {
    pub set_up: SetUp,
    /// The clone in which the watcher or the panel works.
    pub machine: Seat,
    /// The clone in which agents make their worktrees.
    pub agents: Seat,
    pub author: &'static str,
    pub people: Vec<Person>,
    pub is_watched: bool,
    solo: Option<Solo>,
}

impl Drop for Office {
    fn drop(&mut self) {
        self.machine.sh("git quorum stop");
    }
}

impl Office {
    pub fn new(set_up: SetUp) -> Self {
        let solo = (set_up == SetUp::Panel).then(Solo::new);
        let machine = solo.as_ref().map_or_else(app, |solo| solo.app.clone());
        let mut office = Self {
            set_up,
            agents: machine.clone(),
            author: "agent",
            people: Vec::new(),
            is_watched: true,
            machine,
            solo,
        };
        match set_up {
            SetUp::Recipe => office.follow_recipe(""),
            SetUp::Model(script) => office.add_model(script),
            SetUp::TwoApprovers => {
                office.follow_recipe("");
                office.add_approver();
            }
            SetUp::PeopleAndBox => office.invite_people(),
            SetUp::FourVoters => office.invite_voters(),
            SetUp::Panel => {
                office.author = "author";
                office.add_person("owner", office.machine.clone());
            }
        }
        office
    }

    fn add_person(&mut self, name: &'static str, seat: Seat) {
        self.people.push(Person { name, seat });
    }

    fn add_model(&mut self, script: &str) {
        self.machine.world.script("review.sh", REVIEWER);
        self.follow_recipe("--reviewer lint=../review.sh");
        let settings = self.machine.git(&["config", "quorum.reviewers"]);
        let before = Path::new(&settings).with_file_name("homes/lint/before");
        std::fs::write(before, script).unwrap();
    }

    fn follow_recipe(&mut self, options: &str) {
        // With a runner, the box may test unapproved code on any machine.
        self.machine.git(&["config", "quorum.runner", "env"]);
        self.machine.works(&format!(
            "git quorum team new --yes --no-passphrase --approver ann {CHECK} {options}"
        ));
        self.await_that(|| has_instructions(&self.machine));
        self.machine
            .works("git quorum team watch --background --interval 1");
        self.add_person("ann", self.machine.clone());
    }

    fn add_approver(&mut self) {
        let key = self.machine.world.key("ben").display().to_string();
        self.machine.works(&format!(
            "git quorum charter add-member ben={key}.pub --approver --as ann"
        ));
        self.await_that(|| self.machine.works("git quorum prime").contains("no member"));
        self.agents = self.machine.with("GIT_QUORUM_MEMBER", "agent");
        self.add_person("ben", self.machine.with("GIT_QUORUM_KEY", &key));
    }

    fn invite_people(&mut self) {
        let world = self.machine.world.clone();
        let key = |member| world.key(member).display().to_string();
        self.machine
            .ok(&["join", "--as", "box", "--request", "--key", &key("box")]);
        self.machine.git(&["config", "quorum.runner", "env"]);
        self.machine.works(&format!(
            "git quorum team new box --approver ann={}.pub --approver ben={}.pub \
             --author coder={}.pub --approvals 1 --override kind=human {CHECK} && \
             git quorum team watch --background --interval 1",
            key("ann"),
            key("ben"),
            key("coder")
        ));
        let server = world.path("server.git");
        let [ann, ben, coder] = ["ann", "ben", "coder"].map(|member| {
            let seat = world.seat(member, server.to_str().unwrap());
            seat.join(member);
            seat
        });
        self.add_person("ann", ann);
        self.add_person("ben", ben);
        self.agents = coder;
        self.author = "coder";
    }

    fn invite_voters(&mut self) {
        let world = self.machine.world.clone();
        let server = world.path("server.git");
        let mut requests = String::new();
        for name in ["bob", "carol", "dave"] {
            let seat = world.seat(name, server.to_str().unwrap());
            requests += &seat.run(&["join", "--as", name, "--request"]).out;
            self.add_person(name, seat);
        }
        self.machine.works(&format!(
            "git quorum team new alice {} --kind human && \
             git quorum team watch --background --interval 1",
            requests.replace('\n', " ")
        ));
        let ledger = self.machine.git(&["config", "quorum.ledger"]);
        for person in &self.people {
            person
                .seat
                .works(&format!("git quorum team watch --genesis {ledger} --once"));
        }
        self.machine.works(&format!(
            "git --git-dir={} quorum install --server",
            server.display()
        ));
        self.author = "alice";
    }

    pub fn await_that(&self, is_so: impl FnMut() -> bool) {
        soon(is_so, || self.machine.works("git quorum status --all"));
    }

    /// Returns the first person.
    pub fn her(&self) -> &Person {
        &self.people[0]
    }

    /// Returns whether people, agents and the machine all work in one clone.
    pub fn shares_clone(&self) -> bool {
        !matches!(self.set_up, SetUp::PeopleAndBox | SetUp::FourVoters)
    }

    /// Adds a worktree as an agent's tool would. `base` is a branch, or else the protected one.
    pub fn worktree(&self, name: &str, base: Option<&str>) -> Seat {
        let main = if self.solo.is_some() {
            "quorum/main"
        } else {
            "origin/main"
        };
        self.agents.works(&format!(
            "git quorum sync && git fetch -q --all && \
             git worktree add -q --no-track -b {name} ../tool/{name} {}",
            base.unwrap_or(main)
        ));
        self.agents.at(self.agents.world.path("tool").join(name))
    }

    /// A new agent proposes a file. The title, the branch and the text of the file are `title`.
    pub fn offer(&self, title: &str, file: &str, base: Option<&str>) -> (String, Work) {
        let agent = self.worktree(title, base);
        agent.works(&format!(
            "echo {title} >{file} && git add -A && git commit -qm {title}"
        ));
        let change = id(&agent.ok(&["propose", "-m", title]));
        let work = Work {
            title: title.to_owned(),
            agent: Some(agent),
        };
        (change, work)
    }

    /// Ends an agent, and removes its worktree and its branch, as its tool does.
    pub fn end_agent(&self, work: &mut Work) {
        if let Some(agent) = work.agent.take() {
            let branch = agent.git(&["branch", "--show-current"]);
            let directory = agent.dir.display();
            self.agents.works(&format!(
                "git worktree remove --force {directory} && git branch -qD {branch}"
            ));
        }
    }

    /// Ends the watcher or the panel as a reboot does.
    pub fn kill_watcher(&mut self) {
        self.is_watched = false;
        if let Some(solo) = &self.solo {
            return solo.kill();
        }
        self.machine
            .works("kill -9 $(cat ~/.local/share/git-quorum/watchers/*/process)");
        let member = match self.set_up {
            SetUp::FourVoters => self.author,
            _ => "box",
        };
        let mark = self
            .machine
            .dir
            .join(format!(".git/quorum/running-{member}"));
        self.await_that(|| std::fs::File::open(&mark).unwrap().try_lock().is_ok());
    }

    /// Returns the changes that have not ended, as a clone lists them.
    pub fn unfinished(seat: &Seat) -> Vec<Value> {
        let status = seat.ok(&["status", "--all"]);
        let mut changes = Vec::new();
        for list in ["proposals", "waiting_for_authors"] {
            changes.extend(shown(&status[list]));
        }
        changes.extend(status["stacked"].as_array().cloned().unwrap_or_default());
        for lost in shown(&status["lost"]) {
            changes.push(Self::change(seat, lost["id"].as_str().unwrap()));
        }
        changes
    }

    pub fn change(seat: &Seat, id: &str) -> Value {
        seat.ok(&["status", id])["proposal"].clone()
    }
}

impl Person {
    /// Returns her tasks, and what needs her as the owner. Each has a `kind`, and a `command`.
    pub fn list(&self) -> Vec<Value> {
        let agenda = self.seat.ok(&["next", "--all", "--as", self.name]);
        let mut list = shown(&agenda["tasks"]);
        for mut need in shown(&agenda["for_owner"]) {
            need["command"] = need["commands"][0].clone();
            list.push(need);
        }
        list
    }

    pub fn signs(&self, arguments: &[&str]) {
        self.seat.ok(&[arguments, &["--as", self.name]].concat());
    }

    /// Returns her as she will be in an hour.
    pub fn later(&self) -> Self {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        let time = (now.as_secs() + 3600).to_string();
        Self {
            name: self.name,
            seat: self.seat.with("GIT_QUORUM_TIME", &time),
        }
    }
}

/// Returns the items of a bounded list, which may be absent.
pub fn shown(list: &Value) -> Vec<Value> {
    list["shown"].as_array().cloned().unwrap_or_default()
}

/// Returns the turns of a change, each as "member step by".
pub fn turns(change: &Value) -> Vec<String> {
    let all = change["turns"].as_array().into_iter().flatten();
    let words = |turn: &Value| {
        let parts = ["member", "step", "by"].map(|key| turn[key].as_str().unwrap().to_owned());
        parts.join(" ")
    };
    all.map(words).collect()
}
