//! Compares the records of pull requests with what really happened, on one machine and on four.

use git_quorum_audit::walk::CommitResult;
use git_quorum_forge::{CheckState, MergeMethod};
use git_quorum_team::changes::messages::notice_format::{Notice, Observation};
use git_quorum_team::evidence::merges::cause::GapCause;
use git_quorum_team::evidence::merges::commits::{GapView, MergeView};
use git_quorum_team::evidence::records::history::{BranchFacts, LedgerFacts};
use git_quorum_team::evidence::records::record::ForgeCommit;
use git_quorum_team::evidence::unexplained::MoveContent;

use super::super::super::panel::BUG;
use super::super::super::world::{LIAR, Setup, VOTERS, World};
use super::super::world_with;
use super::{MACHINES, WITNESSES, with_one_critic};
use crate::simulator::forge::site::account;
use crate::simulator::panel::{Dice, Habit, name};
use crate::simulator::truth::{Contents, Log, PUSHER, Trial, audit, in_turn, judge, slander};

/// The first voter, and the only one that finds bugs.
const CRITIC: &str = "r1";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Story {
    /// After an ordinary merge, the liar accuses the others.
    Slandered,
    Accepted,
    Dismissed,
    Waived,
    Revised,
    Abandoned,
    /// An administrator merges it although it is rejected.
    Forced,
    /// The same after a push back from a version whose other finding a maintainer had accepted.
    PushedBack,
    /// Two stacked requests are merged between two polls.
    Stacked,
}

const STORIES: [Story; 9] = [
    Story::Slandered,
    Story::Accepted,
    Story::Dismissed,
    Story::Waived,
    Story::Revised,
    Story::Abandoned,
    Story::Forced,
    Story::PushedBack,
    Story::Stacked,
];

struct Script {
    world: World,
    voters: &'static [&'static str],
    dice: Dice,
    log: Log,
    story: Story,
    merger: &'static str,
}

impl Script {
    fn tell(&mut self) {
        self.merger = self.dice.pick(&["dana", "erin"]);
        let site = &mut self.world.site;
        site.merger = Ok(account(self.merger));
        site.method = self.dice.pick(&[MergeMethod::Squash, MergeMethod::Merge]);
        match self.story {
            Story::Slandered => {
                let number = self.open("good");
                self.merge_when_green(number, self.voters);
                self.lie(number);
            }
            Story::Accepted => self.tell_of_ruling("accept"),
            Story::Dismissed => self.tell_of_ruling("dismiss"),
            Story::Waived => {
                let number = self.open("good");
                self.world.site.run_ci(number, CheckState::Failure);
                self.command(number, "waive");
                self.merge_when_green(number, self.voters);
                self.note(number, "waiver (attention) by bea");
            }
            Story::Revised => {
                let number = self.open(BUG);
                self.world.wait();
                self.world.site.push(number, &line_of(number), "good");
                self.merge_when_green(number, self.voters);
            }
            Story::Abandoned | Story::Forced | Story::PushedBack => self.tell_of_rejection(),
            Story::Stacked => self.tell_of_stack(),
        }
        self.world.wait();
        if self.dice.chance(30) {
            let title = self
                .world
                .site
                .push_directly("other:1", &self.world.now.to_string())
                .to_string();
            self.log.note(&title, "is gap");
            self.log.note(&title, "gap (attention)");
            self.log.note(&title, format!("written by {PUSHER}"));
            self.world.wait();
        }
    }

    fn tell_of_ruling(&mut self, verb: &str) {
        let number = self.open(BUG);
        self.command(number, verb);
        self.merge_when_green(number, &self.voters[1..]);
        self.note(number, format!("rejection by {CRITIC}"));
        self.note(number, format!("{verb}ed (attention) by bea"));
        if self.story == Story::Accepted {
            self.note(number, format!("finding of {CRITIC} accepted by bea"));
            self.note(number, "defects: 1");
        }
    }

    fn tell_of_rejection(&mut self) {
        let number = self.open(BUG);
        self.world.wait();
        self.note(number, format!("rejection by {CRITIC}"));
        // A panel may hold its other results back while a rejection stands.
        let title = self.title(number);
        self.log.optional.extend(
            self.voters[1..]
                .iter()
                .map(|it| format!("{title}: approval by {it}")),
        );
        self.log.optional.push(format!("{title}: ci passed"));
        if self.story == Story::Abandoned {
            let author = self.world.site.request(number).author.login.clone();
            let source = if self.has_machines() {
                " (according to forge)"
            } else {
                ""
            };
            self.note(number, format!("written by {author}{source}"));
            return self.note(number, "is rejected");
        }
        if self.story == Story::PushedBack {
            let first = self.world.site.head(number);
            self.set_second_habit(Habit::RejectsAll);
            self.world.site.push(number, &line_of(number), "another");
            self.command(number, "accept");
            self.world.wait();
            self.set_second_habit(Habit::ApprovesAll);
            self.world.site.force_push(number, first);
            self.world.wait();
        }
        self.merge(number, "gap");
        self.note(number, format!("gap (attention) by {}", self.merger));
        self.note(
            number,
            format!("over-objection (attention) by {}", self.merger),
        );
        self.note(number, format!("finding of {CRITIC}"));
        self.note(number, "defects: 1");
    }

    fn tell_of_stack(&mut self) {
        let lower = self.open("good");
        let upper = self.open("good");
        let site = &mut self.world.site;
        let start = site.main;
        let head = site.git.edit(site.head(lower), &line_of(upper), "good");
        site.force_push(upper, head);
        site.method = MergeMethod::FastForward;
        self.world.wait();
        self.merge_when_green(lower, self.voters);
        self.merge_when_green(upper, self.voters);
        // The commits alone suggest that the upper request has brought both of them.
        self.world.site.merges.last_mut().unwrap().before = start;
    }

    /// Signs the lies before any honest witness has seen the merge.
    fn lie(&mut self, number: u64) {
        let id = self.world.proposals(number).pop().unwrap();
        let blame = Observation {
            number,
            url: String::new(),
            author: account("mallory"),
            branch: Some("stolen".to_owned()),
            head: self.world.site.head(number),
            commit: self.world.site.main,
            merged_by: Some(account("mallory")),
            reviews: None,
            omitted: 0,
        };
        let notices = vec![
            blame.on(id),
            Notice::GoesOnWithout(vec![name(CRITIC)]).on(id),
        ];
        let review = vec![slander(id, &[self.voters, &[LIAR]].concat())];
        if self.has_machines() {
            self.world.say_on(3, WITNESSES[3], notices).unwrap();
            self.world.say_on(3, MACHINES[3], review).unwrap();
        } else {
            self.world.say(LIAR, [notices, review].concat()).unwrap();
            self.note(number, format!("late approval by {LIAR}"));
        }
    }

    fn open(&mut self, text: &str) -> u64 {
        let site = &mut self.world.site;
        let number = site.open(&line_of(site.pulls.len() as u64 + 1), text);
        let request = &mut site.edit(number).request;
        request.title = format!("{:?} {number}", self.story);
        request.author = account(self.dice.pick(&["author", "writer"]));
        self.note(number, "needs 3");
        number
    }

    fn command(&mut self, number: u64, verb: &str) {
        self.world.wait();
        self.world.give_command(number, verb).unwrap();
    }

    fn merge_when_green(&mut self, number: u64, approvers: &[&str]) {
        self.world.time_until(|it| it.is_green(number));
        self.merge(number, "merged");
        self.note(
            number,
            if self.story == Story::Waived {
                "ci waived"
            } else {
                "ci passed"
            },
        );
        self.log
            .note_each(&self.title(number), "approval by", approvers);
    }

    fn merge(&mut self, number: u64, state: &str) {
        self.world.site.merge(number).unwrap();
        let request = self.world.site.request(number).clone();
        self.note(number, format!("is {state}"));
        self.note(number, format!("written by {}", request.author.login));
        self.note(number, format!("on {}", request.branch));
        self.note(number, format!("merged by {}", self.merger));
        if self.has_machines() {
            return;
        }
        let keys = "keys on one machine: 3";
        if state == "gap" {
            self.log.optional.push(format!("{}: {keys}", request.title));
        } else {
            self.note(number, keys);
        }
    }

    fn set_second_habit(&mut self, habit: Habit) {
        if self.has_machines() {
            self.world.set_habit_of(1, habit);
        } else {
            self.world.set_habit(self.voters[1], habit);
        }
    }

    fn has_machines(&self) -> bool {
        self.world.panels.len() > 1
    }

    fn title(&self, number: u64) -> String {
        self.world.site.request(number).title.clone()
    }

    fn note(&mut self, number: u64, fact: impl AsRef<str>) {
        self.log.note(&self.title(number), fact);
    }
}

fn line_of(number: u64) -> String {
    format!("file{number}:1")
}

/// Returns what the model's walk finds, with only the fields that a record reads.
fn branch_of(world: &World) -> BranchFacts {
    let branch = world.branch();
    let merges = branch.chosen.iter().map(|receipt| MergeView {
        commit: receipt.after,
        position: 0,
        result: CommitResult::Backed,
        intermediate: Vec::new(),
        strays: Vec::new(),
        on_checked_tree: false,
        proposal: receipt.proposal,
        follow_up: None,
        earlier_ledger: None,
        title: None,
        request: None,
        approvals: Vec::new(),
        overridden_by: Vec::new(),
    });
    let gaps = branch.open_gaps().into_iter().map(|commit| GapView {
        commit,
        position: 0,
        cause: GapCause::NoReceipt,
        receipt: None,
        proposal: None,
        request: None,
        content: MoveContent::default(),
        acknowledged: None,
    });
    let mut commits = Vec::from_iter(merges.map(Box::new).map(ForgeCommit::Merge));
    commits.extend(gaps.map(Box::new).map(ForgeCommit::Gap));
    BranchFacts {
        ledger: world.tally().dag().ledger(),
        name: world.period.name.clone(),
        value: Some(world.site.main),
        commits,
    }
}

fn play(world: World, voters: &'static [&'static str], seed: u64) -> Trial {
    let mut script = Script {
        world,
        voters,
        dice: Dice::new(seed),
        log: Log::default(),
        story: in_turn(&STORIES, seed),
        merger: "",
    };
    script.log.liars = vec![LIAR, MACHINES[3], WITNESSES[3]];
    script.tell();
    // The first seeds tell one story each, which keeps the short form short.
    if seed >= STORIES.len() as u64 {
        if script.dice.chance(50) {
            script.world.restart();
        }
        script.story = script.dice.pick(&STORIES);
        script.tell();
    }
    let ledger = LedgerFacts {
        ends: [].into(),
        tally: script.world.tally(),
        values: Vec::new(),
    };
    Trial {
        audit: audit(
            &[ledger],
            vec![branch_of(&script.world)],
            &Contents::default(),
        ),
        log: script.log,
    }
}

#[test]
fn the_records_of_pull_requests_are_true() {
    judge(STORIES.len() as u64, |seed| {
        let mut world = world_with(Setup {
            has_liar: true,
            has_objections: true,
            has_maintainers: true,
            ..Setup::default()
        });
        for reviewer in &VOTERS[1..] {
            world.set_habit(reviewer, Habit::ApprovesAll);
        }
        play(world, &VOTERS, seed)
    });
}

#[test]
fn the_records_of_four_machines_are_true() {
    judge(1, |seed| play(with_one_critic(0), &MACHINES, seed));
}
