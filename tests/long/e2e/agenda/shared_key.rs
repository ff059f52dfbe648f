//! Agents in plain worktrees sign as one member, and do not share their work.

use testutils::fixtures::team::{has_landed, watch_until};
use testutils::world::{Seat, id};

use super::{Laptop, WAIT, agenda, propose, tasks};

struct Agent {
    /// The name of its worktree, of its file, and of its branch if it has one.
    name: String,
    seat: Seat,
    change: String,
}

impl Agent {
    /// Proposes a file from a new worktree. Every third agent has a detached `HEAD`.
    fn start(laptop: &Laptop, number: usize) -> Self {
        let name = format!("work{number}");
        let head = match number % 3 {
            0 => "--detach".to_owned(),
            _ => format!("--no-track -b {name}"),
        };
        let app = &laptop.app;
        app.works(&format!("git worktree add -q {head} ../{name} origin/main"));
        let seat = app.at(app.world.path(&name));
        for setting in ["quorum.member", "quorum.key"] {
            let value = laptop.coder.git(&["config", setting]);
            seat.git(&["config", "--worktree", setting, &value]);
        }
        let change = propose(&seat, &name);
        Self { name, seat, change }
    }

    /// Asserts that a command prints what was written to this agent, and names no other's work.
    fn hears_only_its_own(&self, all: &[Agent], command: &[&str], words: &str) {
        let out = self.seat.run(command).out;
        assert!(out.contains(&format!("{words} {}", self.name)), "{out}");
        for other in all.iter().filter(|it| it.name != self.name) {
            assert!(!out.contains(&other.name), "{}: {out}", self.name);
        }
    }
}

const INBOX: [&str; 4] = ["next", "--wait", "--timeout", "0"];

#[test]
fn each_of_ten_agents_gets_only_its_own_remarks_and_tasks() {
    let laptop = Laptop::new();
    let Laptop { app, ann, .. } = &laptop;
    let mut agents = Vec::from_iter((0..10).map(|it| Agent::start(&laptop, it)));
    let listed = ann.run(&["next", "--all"]).out;
    for name in [
        "branch work1 (coder)",
        "branch worktrees/work3/HEAD (coder)",
    ] {
        assert!(listed.contains(name), "{listed}");
    }

    for Agent { name, change, .. } in &agents {
        ann.ok(&["comment", change, &format!("--remark={name}:1: Why {name}")]);
    }
    for agent in &agents {
        assert_eq!(agenda(&agent.seat), [format!("comment {}", agent.name)]);
        agent.hears_only_its_own(&agents, &INBOX, "Why");
    }

    for Agent { name, change, .. } in &agents[..4] {
        ann.ok(&["reject", change, "-m", &format!("Fix {name}")]);
    }
    for agent in &agents[..4] {
        assert_eq!(agenda(&agent.seat), [format!("revise {}", agent.name)]);
        agent.hears_only_its_own(&agents, &WAIT, "Fix");
    }

    // A detached worktree is deleted, and one with a branch is removed. Another agent takes over.
    app.works("rm -rf ../work0 && git worktree remove ../work1");
    agents.drain(..2);
    let heir = &agents[7].seat;
    assert_eq!(
        agenda(heir),
        ["comment work9", "revise work0", "revise work1"]
    );
    for name in ["work0", "work1"] {
        let task = tasks(heir)
            .into_iter()
            .find(|it| it["title"] == name)
            .unwrap();
        let command = task["command"].as_str().unwrap();
        heir.works(command.split(" && ").next().unwrap());
        assert!(!agenda(&agents[6].seat).contains(&format!("revise {name}")));
        heir.commit(name, "2\n");
        assert_eq!(heir.ok(&["propose"])["replaces"], task["change_id"]);
    }
    assert_eq!(agenda(&agents[6].seat), ["comment work8"]);

    for Agent { name, change, .. } in &agents[2..5] {
        ann.ok(&["approve", change, "-m", &format!("Thanks {name}")]);
        watch_until(app, || has_landed(app, name));
    }
    app.git(&["worktree", "remove", "../work4"]);
    for agent in &agents[3..5] {
        agent.hears_only_its_own(&agents, &INBOX, "Thanks");
    }
}

#[test]
fn an_agent_speaks_for_the_change_of_another_only_when_its_branch_is_gone() {
    let laptop = Laptop::new();
    let [one, two] = [1, 2].map(|it| Agent::start(&laptop, it));
    one.seat.git(&["branch", "-m", "renamed"]);
    two.seat.no(2, "BAD_INPUT", &["withdraw", &one.change]);
    two.seat
        .no(2, "BAD_INPUT", &["comment", &one.change, "-m", "Done."]);
    one.seat.ok(&["comment", &one.change, "-m", "Done."]);
    one.seat
        .works("git switch -q --detach && git branch -D renamed");
    assert_eq!(id(&two.seat.ok(&["withdraw", &one.change])), one.change);
}

#[test]
fn an_agent_at_its_limit_stops_no_other() {
    let laptop = Laptop::new();
    laptop.app.git(&["config", "quorum.maxUnreviewed", "1"]);
    let [one, _] = [1, 2].map(|it| Agent::start(&laptop, it));
    one.seat
        .works("git switch -q --no-track -c more origin/main");
    one.seat.commit("more", "1\n");
    one.seat.no(2, "BAD_INPUT", &["propose"]);
}
