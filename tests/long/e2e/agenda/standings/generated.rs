//! Plays seeded days in each set-up. After every event all views keep the promises, and at the end the
//! offered steps alone land or end each change.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use testutils::rng::{Rng, cases};
use testutils::world::Seat;

use super::office::{Office, SetUp, Work, shown};
use super::promises::{at_rest, check};

/// How many rounds of steps may follow a day.
const ROUNDS: usize = 30;

#[derive(Debug, Clone, Copy)]
enum Event {
    Propose,
    ProposeBroken,
    ProposeRival,
    Stack,
    Approve,
    Reject,
    Close,
    AgentEnds,
    WatcherDies,
}

struct Day {
    office: Office,
    rng: Rng,
    works: Vec<Work>,
    /// The titles of the changes that she has closed.
    closed: BTreeSet<String>,
    /// The ids of the changes that she has rejected.
    rejected: BTreeSet<String>,
    /// How many fixes and worktrees agents have made. It keeps their names apart.
    serial: usize,
}

impl Day {
    fn happen(&mut self, event: Event) {
        match event {
            Event::Propose => self.offer(None, None),
            // That team has no check.
            Event::ProposeBroken if self.office.set_up == SetUp::FourVoters => {
                self.offer(None, None)
            }
            Event::ProposeBroken => self.offer(Some("broken"), None),
            Event::ProposeRival => self.offer(Some("shared"), None),
            Event::Stack => {
                let lower = self.pick(|change| change["state"] == "open");
                let work = lower.and_then(|lower| self.work_of(&lower).cloned());
                let branch = work.and_then(|work| work.agent.map(|_| work.title));
                self.offer(None, branch.as_deref());
            }
            Event::Approve | Event::Reject | Event::Close => self.judge(event),
            Event::AgentEnds => {
                let index = self.rng.below(self.works.len());
                self.office.end_agent(&mut self.works[index]);
            }
            Event::WatcherDies if self.office.is_watched => self.office.kill_watcher(),
            Event::WatcherDies => {}
        }
    }

    fn offer(&mut self, file: Option<&str>, base: Option<&str>) {
        // No author can reach a panel that is down.
        if self.office.set_up == SetUp::Panel && !self.office.is_watched {
            return;
        }
        let title = format!("task{}", self.works.len());
        let (_, work) = self.office.offer(&title, file.unwrap_or(&title), base);
        self.works.push(work);
    }

    fn judge(&mut self, event: Event) {
        if self.office.set_up == SetUp::Panel && !self.office.is_watched {
            return;
        }
        // Under a panel, a stacked change is only a record in the author's clone.
        let has_public_stacks = self.office.set_up != SetUp::Panel;
        let author = self.office.author;
        let Some(change) = self.pick(|change| {
            let mut approvers = change["approved_by"].as_array().into_iter().flatten();
            let is_unjudged =
                approvers.all(|name| *name == author) && change["rejections"][0].is_null();
            let is_readable =
                change["state"] == "open" || (has_public_stacks && change["state"] == "stacked");
            is_unjudged && is_readable && change["stack"]["obstacle"].is_null()
        }) else {
            return;
        };
        let id = text(&change["change_id"]);
        // Of four voters, it takes two to stop a change, or to approve it beside its author.
        let count = match self.office.set_up {
            SetUp::FourVoters => 2,
            _ => 1,
        };
        for person in &self.office.people[..count] {
            match event {
                Event::Approve if self.office.set_up == SetUp::Panel => {}
                Event::Approve => person.signs(&["approve", id]),
                Event::Close if self.office.set_up.allows_closing() => {
                    person.signs(&["reject", id, "--close", "-m", "Not wanted."]);
                    self.closed.insert(text(&change["title"]).to_owned());
                }
                _ => {
                    person.signs(&["reject", id, "-m", "It needs a fix."]);
                    self.rejected.insert(id.to_owned());
                }
            }
        }
    }

    /// Picks a change that has not ended, in an order that the seed alone decides.
    fn pick(&mut self, is_wanted: impl Fn(&Value) -> bool) -> Option<Value> {
        let mut changes = Office::unfinished(&self.office.her().seat);
        changes.retain(|change| is_wanted(change) && self.work_of(change).is_some());
        changes.sort_by_key(|change| change["title"].to_string());
        (!changes.is_empty()).then(|| self.rng.pick(&changes))
    }

    fn work_of(&self, change: &Value) -> Option<&Work> {
        self.works.iter().find(|work| change["title"] == work.title)
    }

    /// Lets each party take the first step that it is offered. Returns whether all changes have ended.
    fn follow_steps(&mut self) -> bool {
        let mut open = None;
        self.office.await_that(|| {
            open = at_rest(&self.office);
            open.is_some()
        });
        if open.unwrap().is_empty() {
            return true;
        }
        // People in other clones cannot know of the watcher, so whoever runs the box is told.
        if !self.office.shares_clone()
            && self
                .office
                .machine
                .run(&["status"])
                .err
                .contains("team watch --background")
        {
            self.start("git quorum team watch --background");
        }
        for index in 0..self.office.people.len() {
            for task in self.office.people[index].list() {
                self.take_her_step(index, &task);
            }
        }
        for index in 0..self.works.len() {
            if let Some(agent) = self.works[index].agent.clone() {
                self.take_agents_step(&agent, &self.works[index].title.clone());
            }
        }
        // A new agent takes over what has no worktree any more.
        for task in shown(&self.office.agents.ok(&["next", "--all"])["tasks"]) {
            let is_left = |work: &Work| task["title"] == work.title && work.agent.is_none();
            if let Some(index) = self.works.iter().position(is_left)
                && is_for_author(&task)
            {
                self.serial += 1;
                let agent = self.office.worktree(&format!("new{}", self.serial), None);
                self.take_agents_step(&agent, text(&task["title"]));
                self.works[index].agent = Some(agent);
            }
        }
        false
    }

    fn start(&mut self, command: &str) {
        self.office.machine.works(command);
        self.office.is_watched = true;
    }

    fn take_her_step(&mut self, index: usize, task: &Value) {
        let person = &self.office.people[index];
        let command = text(&task["command"]);
        match text(&task["kind"]) {
            "stopped" => self.start(command),
            "unblock" if command.contains("watch") => self.start(command),
            "review" | "approve" => {
                let id = text(&task["change_id"]);
                // Each of her rejections is answered by a fix, and no step may skip that.
                let change = Office::change(&person.seat, id);
                let fixes = person
                    .seat
                    .git(&["ls-tree", "--name-only", text(&change["to"])]);
                let objections = change["objections"].as_array().into_iter().flatten();
                let mut rejected = objections.map(|own| text(&own["rejected"]));
                if rejected.any(|old| old != id && self.rejected.contains(old)) {
                    assert!(fixes.contains("fix"), "it is back unfixed: {change}");
                }
                // A model has no say once the change is hers.
                if change["rejections"][0].is_null() || change["rejections"] == json!(["lint"]) {
                    // She cannot approve before she has seen what others have rejected.
                    let has_others =
                        matches!(self.office.set_up, SetUp::FourVoters | SetUp::Model(_));
                    if task["kind"] == "review" && has_others {
                        person
                            .seat
                            .with("GIT_QUORUM_MEMBER", person.name)
                            .sh(command);
                    }
                    let run = person.seat.run(&["approve", id, "--as", person.name]);
                    println!("{} approves: {}{}", person.name, run.out, run.err);
                }
            }
            "vote" | "land" => {
                // Another member may have taken the step meanwhile.
                person.seat.sh(command);
            }
            _ => {}
        }
    }

    /// Does the task that `next` has for this change, and uses no other command of ours.
    fn take_agents_step(&mut self, agent: &Seat, title: &str) {
        let tasks = shown(&agent.ok(&["next", "--all"])["tasks"]);
        let Some(task) = tasks
            .iter()
            .find(|task| task["title"] == title && is_for_author(task))
        else {
            return;
        };
        let mut command = text(&task["command"]).to_owned();
        if command.contains("--wait") {
            command += " --timeout 0";
        }
        if task["kind"] == "revise" && command.contains("quorum propose") {
            self.serial += 1;
            agent.works(&format!(
                "git rm -q --ignore-unmatch broken && echo >fix{} && git add -A && git commit -qm Fix",
                self.serial
            ));
        }
        let run = agent.sh(&command);
        println!("{title}: {command}: {}{}", run.out, run.err);
        // A revision can conflict as well, and the refusal then has the next step.
        if let Some(step) = run.err.lines().find_map(|line| line.strip_prefix("next: "))
            && step.starts_with("git merge")
        {
            agent.sh(&format!("GIT_EDITOR=true {step}"));
        }
        // The next round offers the step that follows a resolved conflict.
        while !agent.git(&["ls-files", "--unmerged"]).is_empty() {
            agent.sh(&format!(
                "echo {title} >shared; git rm -qf --ignore-unmatch broken; git add -A; \
                 GIT_EDITOR=true git rebase --continue || git commit --no-edit"
            ));
        }
    }
}

fn is_for_author(task: &Value) -> bool {
    matches!(text(&task["kind"]), "revise" | "propose-again" | "propose")
}

fn text(value: &Value) -> &str {
    value
        .as_str()
        .unwrap_or_else(|| panic!("{value} is no text"))
}

fn play(set_up: SetUp, seed: u64) {
    use Event::*;
    let mut day = Day {
        office: Office::new(set_up),
        rng: Rng::new(seed),
        works: Vec::new(),
        closed: BTreeSet::new(),
        rejected: BTreeSet::new(),
        serial: 0,
    };
    // Every day has each kind of event, after enough changes for them.
    let mut events = [
        Stack,
        ProposeRival,
        Approve,
        Approve,
        Reject,
        Close,
        AgentEnds,
        AgentEnds,
        WatcherDies,
    ];
    day.rng.shuffle(&mut events);
    for event in [ProposeRival, Propose, ProposeBroken]
        .into_iter()
        .chain(events)
    {
        println!("{set_up:?}, seed {seed}: {event:?}");
        day.happen(event);
        check(&day.office, &day.works);
    }
    let has_ended = (0..ROUNDS).any(|_| day.follow_steps());
    assert!(
        has_ended,
        "{}",
        day.office.machine.works("git quorum status --all")
    );

    let main = day.office.worktree("result", None);
    for work in &day.works {
        let title = &work.title;
        let has_landed = main
            .works("git log --format=%s")
            .lines()
            .any(|line| line == title);
        assert_eq!(has_landed, !day.closed.contains(title), "{title}");
    }
    assert!(!main.dir.join("broken").exists());
    // Nothing has landed without the approvals that the charter asks for.
    day.office.her().seat.ok(&["verify"]);
    assert_eq!(day.office.her().seat.git(&["status", "--porcelain"]), "");
}

/// `STANDING_CASES` days are played, and `STANDING_SEED` is the first seed. `offset` gives each set-up
/// other days.
fn play_days(set_up: SetUp, offset: u64) {
    let first = cases("STANDING_SEED", 1) + 1000 * offset;
    for seed in first..first + cases("STANDING_CASES", 1) {
        play(set_up, seed);
    }
}

#[test]
fn in_the_recipe() {
    play_days(SetUp::Recipe, 0);
}

#[test]
fn with_two_approvers() {
    play_days(SetUp::TwoApprovers, 1);
}

#[test]
fn with_people_and_a_box() {
    play_days(SetUp::PeopleAndBox, 2);
}

#[test]
fn with_four_voters() {
    play_days(SetUp::FourVoters, 4);
}

#[test]
fn under_a_panel() {
    play_days(SetUp::Panel, 3);
}

#[test]
fn with_a_model_that_approves() {
    play_days(SetUp::Model(""), 5);
}

#[test]
fn with_a_model_that_rejects() {
    let script = r#"findings='{"blocking":true,"file":"n","what":"It is wrong."}'"#;
    play_days(SetUp::Model(script), 6);
}

#[test]
fn with_a_model_that_flaps() {
    let script = r#"case $(($(wc -l <"$HOME/runs") % 3)) in
        0) findings='{"blocking":true,"file":"n","what":"It is wrong."}' ;;
        1) exit 1 ;;
    esac"#;
    play_days(SetUp::Model(script), 7);
}

#[test]
fn with_a_model_that_dies() {
    play_days(SetUp::Model("kill -9 $$"), 8);
}
