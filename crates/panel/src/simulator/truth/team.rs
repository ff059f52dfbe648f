//! Four members without a panel. Their tools vote, renew and build batches.

use git_quorum_core::charter::{
    Charter, Holders, MemberKind, Policy, ProposedCharter, Version, Workflow,
};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{CharterProposal, Review, Statement, Verdict};
use git_quorum_team::changes::landing::renew::vote_and_renew;
use git_quorum_team::changes::messages::notice_format::{Claim, Notice};
use git_quorum_team::charter::file::{RulesInput, assemble_in};

use super::{Contents, Log, Trial, audit, bypass, in_turn, judge, ledger_at, slander};
use crate::service::panel::members::Keys as _;
use crate::simulator::panel::{
    Dice, Ledger, MAIN, Power, Quality, Setup, TESTS, World, condition, member, name, review,
};

const VOTERS: [&str; 4] = ["alice", "bob", "carol", "dave"];
const LIAR: &str = "dave";

/// What one reviewer, the critic, does. The other three approve.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Story {
    Outvoted,
    Lies,
    ApprovesLate,
    RejectsLate,
    Retracts,
    /// It rejects the first version, and does not read the second.
    Revised,
    /// A second reviewer rejects too.
    Rejected,
}

const STORIES: [Story; 7] = [
    Story::Outvoted,
    Story::Lies,
    Story::ApprovesLate,
    Story::RejectsLate,
    Story::Retracts,
    Story::Revised,
    Story::Rejected,
];

/// The number of seeds in which each story and each ending comes up.
pub(super) const SEEDS: u64 = STORIES.len() as u64;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Nothing,
    Bypass,
    /// A bypass that removes the changes of the last round.
    ForcePush,
    Rename,
    NewLedger,
}

const ENDINGS: [Ending; 5] = [
    Ending::Bypass,
    Ending::ForcePush,
    Ending::Rename,
    Ending::NewLedger,
    Ending::Nothing,
];

struct Change {
    id: EntryId,
    title: String,
    story: Story,
    critic: &'static str,
}

struct Team {
    /// Its panel never runs.
    world: World,
    dice: Dice,
    log: Log,
}

fn charter(branch: &str) -> Charter {
    let mut members = Vec::from(VOTERS.map(|it| member(it, MemberKind::Agent, true, false)));
    members.push(member(TESTS, MemberKind::Ci, false, false));
    let rules = RulesInput {
        checks: vec![condition(TESTS, Holders::Member(name(TESTS)))],
        ..RulesInput::default()
    };
    let parts = (members, vec![branch.parse().unwrap()], Vec::new());
    assemble_in(
        Version::THREE,
        parts,
        (rules, Workflow::default(), Policy::default()),
    )
    .unwrap()
}

impl Team {
    /// Lets several changes compete for the branch. `state` is what becomes of those that pass.
    fn round(&mut self, first: Story, state: &str) {
        let mut changes = vec![self.propose(first)];
        for _ in 0..self.dice.below(3) {
            let story = self.dice.pick(&STORIES);
            changes.push(self.propose(story));
        }
        changes.retain(|it| it.story != Story::Rejected);
        self.decide(&Vec::from_iter(changes.iter().map(|it| it.id)));
        for change in &changes {
            self.log.note(&change.title, format!("is {state}"));
            self.log.note(&change.title, "tests passed");
            self.review_late(change);
        }
    }

    fn propose(&mut self, story: Story) -> Change {
        let critic = if story == Story::Lies {
            LIAR
        } else {
            self.dice.pick(&VOTERS)
        };
        let mut others = Vec::from_iter(VOTERS.into_iter().filter(|it| *it != critic));
        others.rotate_left(self.dice.below(3) as usize);
        let author = others[0];
        let title = format!("{story:?} {}", self.world.changes.len());
        let draft = self.world.draft(&title, &title, Quality::Good);
        let mut id = self.world.submit(author, draft, None);
        match story {
            Story::Outvoted => {
                self.reject(critic, id, "It rounds.");
                self.log.note(&title, format!("rejection by {critic}"));
                self.log.note(&title, "over-objection (outvoted)");
            }
            Story::Lies => {
                let lies = vec![
                    slander(id, &[&VOTERS[..], &[TESTS]].concat()),
                    Notice::FromBranch(Claim::of_branch("stolen")).on(id),
                ];
                self.world.say(critic, lies).unwrap();
                self.log.note(&title, format!("approval by {critic}"));
            }
            Story::Retracts => self.approve(&[critic], id),
            Story::Revised => {
                self.reject(critic, id, "blocking: a:1: It is fixed later.");
                id = self.world.revise(id, Quality::Good);
            }
            Story::Rejected => {
                for rejecter in [critic, others.remove(2)] {
                    self.reject(rejecter, id, "It is unsafe.");
                    self.log.note(&title, format!("rejection by {rejecter}"));
                    self.log.note(&title, "reason: It is unsafe.");
                }
                self.log.note(&title, "is rejected");
            }
            Story::ApprovesLate | Story::RejectsLate => {}
        }
        self.approve(&others, id);
        self.log.note_each(&title, "approval by", &others);
        self.log.note(&title, format!("written by {author}"));
        self.log.note(&title, "needs 3");
        Change {
            id,
            title,
            story,
            critic,
        }
    }

    fn review_late(&mut self, change: &Change) {
        let Change {
            id,
            ref title,
            story,
            critic,
        } = *change;
        match story {
            Story::Outvoted => {
                self.reject(critic, id, "It still rounds.");
                self.log.note(title, "reason: It still rounds.");
            }
            Story::ApprovesLate => {
                self.approve(&[critic], id);
                self.log.note(title, format!("late approval by {critic}"));
            }
            Story::RejectsLate | Story::Retracts => {
                self.reject(
                    critic,
                    id,
                    "blocking: a:1: It leaks.\nblocking: a:2: It hangs.",
                );
                self.reject(TESTS, id, "blocking: a:1: It frees nothing.");
                for member in [critic, TESTS] {
                    self.log.note(title, format!("late rejection by {member}"));
                    self.log.note(title, "late-objection (attention)");
                }
                self.log
                    .note_each(title, "late finding of", &[critic, critic, TESTS]);
                self.log.note(title, "defects: 2");
            }
            Story::Lies | Story::Revised | Story::Rejected => {}
        }
        if story == Story::Retracts {
            self.log.note(title, format!("retraction by {critic}"));
        }
    }

    fn approve(&mut self, members: &[&str], id: EntryId) {
        for member in members {
            self.world
                .say(member, vec![review(id, Verdict::Approve)])
                .unwrap();
        }
    }

    fn reject(&mut self, member: &str, proposal: EntryId, text: &str) {
        let rejection = Review {
            evidence: Vec::new(),
            proposal,
            text: text.to_owned(),
            verdict: Verdict::Reject,
        };
        self.world
            .say(member, vec![Statement::Review(rejection)])
            .unwrap();
    }

    /// Lets the tester and the members' tools run in any order, until these changes are decided.
    fn decide(&mut self, changes: &[EntryId]) {
        for _ in 0..500 {
            let tally = self.world.tally();
            let carriers =
                |id: &EntryId| Vec::from_iter(tally.versions(*id).chain(tally.batches_with(*id)));
            if changes
                .iter()
                .all(|id| carriers(id).iter().any(|it| tally.is_decided(*it)))
            {
                return;
            }
            let untested = changes
                .iter()
                .flat_map(carriers)
                .find(|it| tally.ref_change(*it).is_some() && tally.check_results(*it).is_empty());
            if let Some(id) = untested {
                self.world.report_pass(TESTS, TESTS, id);
            }
            let machine = &mut self.world.machine;
            machine.now += 2000;
            let mut writer = machine.writer(&name(self.dice.pick(&VOTERS)), Power::default());
            vote_and_renew(&mut writer).unwrap();
            machine.close(writer, false);
        }
        panic!("the changes are never decided");
    }

    fn rename_branch(&mut self) {
        let proposal = CharterProposal {
            base: self.world.tally().charter_in_force(),
            charter: ProposedCharter::Known(Box::new(charter("refs/heads/trunk"))),
            text: String::new(),
            title: "Rename the branch".to_owned(),
        };
        let id = self
            .world
            .say(VOTERS[0], vec![Statement::ProposeCharter(proposal)])
            .unwrap();
        self.approve(&VOTERS, id);
        self.decide(&[id]);
    }
}

pub(super) fn play(seed: u64) -> Trial {
    let mut team = Team {
        world: World::new(Setup::default(), seed),
        dice: Dice::new(seed),
        log: Log::default(),
    };
    team.world.machine.disk.ledger = Ledger::new(&name(VOTERS[0]), charter(MAIN));
    team.log.liars.push(LIAR);
    let ending = in_turn(&ENDINGS, seed);
    team.round(in_turn(&STORIES, seed), "landed");
    let mut contents = Contents::of(team.world.tally());
    let story = team.dice.pick(&STORIES[..6]);
    if ending == Ending::ForcePush {
        team.round(story, "missing");
    } else {
        team.round(story, "landed");
        contents = Contents::of(team.world.tally());
    }
    let value = match ending {
        Ending::Bypass | Ending::ForcePush => bypass(),
        _ => team.world.machine.disk.main().commit,
    };
    if ending == Ending::Rename {
        team.rename_branch();
    }
    let successor = Ledger::new(&name(VOTERS[1]), charter(MAIN));
    let mut ledgers = vec![ledger_at(team.world.tally(), value)];
    if ending == Ending::NewLedger {
        ledgers.push(ledger_at(&successor.tally, value));
    }
    Trial {
        audit: audit(&ledgers, Vec::new(), &contents),
        log: team.log,
    }
}

#[test]
fn the_records_of_a_team_are_true() {
    judge(SEEDS, play);
}
