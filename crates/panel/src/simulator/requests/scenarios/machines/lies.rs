//! A faulty machine. It runs the honest program too, and signs its lies beside that.

use std::time::Duration;

use git_quorum_audit::evidence_line::{EvidenceLine, MaintainerAct, Source};
use git_quorum_core::consensus::head_evidence;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{CheckReport, Review, Statement, Verdict};
use git_quorum_forge::CheckState::{Failure, Pending, Success};
use git_quorum_forge::Status;
use git_quorum_team::changes::messages::notice_format::Notice;

use super::super::super::liar::request_statement;
use super::super::super::panel::BUG;
use super::super::super::world::World;
use super::{MACHINES, WAIT, WITNESSES, four_machines, with_one_critic};
use crate::service::forge::requests::CI_CHECK;
use crate::simulator::forge::site::account;
use crate::simulator::panel::{Habit, minutes, name};

/// The time between two lies.
const PAUSE: Duration = Duration::from_secs(30);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lie {
    ApprovesAll,
    /// It also ignores the maintainers.
    RejectsAll,
    /// It reports that CI has passed and that a maintainer approves.
    Invents,
    ProposesWithoutEnd,
    /// It signs as it should, and writes nothing to the forge's API.
    StaysSilent,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Liar {
    pub index: usize,
    pub lie: Lie,
}

impl Liar {
    pub(crate) fn take_over(world: &mut World, index: usize, lie: Lie) -> Self {
        match lie {
            Lie::ApprovesAll | Lie::Invents => world.set_habit_of(index, Habit::ApprovesAll),
            Lie::RejectsAll => {
                world.set_habit_of(index, Habit::RejectsAll);
                world.panels[index].set_maintainers(&[]);
            }
            Lie::StaysSilent => world.site.refuses_writes_of = Some(WITNESSES[index]),
            Lie::ProposesWithoutEnd => {}
        }
        if lie == Lie::Invents {
            // Otherwise its honest half would take the lies back.
            world.site.refuses_calls_of = Some(WITNESSES[index]);
        }
        Self { index, lie }
    }

    /// Lets time pass, in which it keeps lying.
    pub(crate) fn run_for(self, world: &mut World, mut time: Duration) {
        while !time.is_zero() {
            let step = time.min(PAUSE);
            world.run_for(step);
            time -= step;
            for number in Vec::from_iter(world.site.pulls.keys().copied()) {
                if world.site.is_open(number) {
                    self.lie_about(world, number);
                }
            }
        }
    }

    fn lie_about(self, world: &mut World, number: u64) {
        let witness = WITNESSES[self.index];
        if self.lie == Lie::ProposesWithoutEnd {
            let entry = vec![world.copy_of(number).into(), request_statement(number)];
            world.say_on(self.index, witness, entry);
        } else if self.lie == Lie::Invents {
            let tally = &world.panels[self.index].machine.disk.ledger.tally;
            let mut new = tally.proposals_of_request(&world.period, number);
            new.retain(|id| tally.opinion(&name(MACHINES[self.index]), *id).is_none());
            for id in new {
                let head = world.site.head(number);
                world.say_on(self.index, witness, vec![invented_pass(id, head)]);
                world.say_on(self.index, witness, vec![invented_approval(id)]);
                world.say_on(
                    self.index,
                    MACHINES[self.index],
                    vec![invented_approval(id)],
                );
            }
        }
    }
}

fn invented_pass(proposal: EntryId, head: Oid) -> Statement {
    Statement::Check(CheckReport {
        evidence: vec![head_evidence(head)],
        log: None,
        name: name(CI_CHECK),
        passed: true,
        proposal,
        text: String::new(),
    })
}

fn invented_approval(proposal: EntryId) -> Statement {
    let act = MaintainerAct {
        login: "bea".to_owned(),
        account: account("bea").id,
        source: Source::Review(1),
    };
    Statement::Review(Review {
        evidence: vec![EvidenceLine::Maintainer(act).text()],
        proposal,
        text: String::new(),
        verdict: Verdict::Approve,
    })
}

#[test]
#[ignore = "takes long"]
fn invented_results_and_maintainers_get_no_vote_and_no_tip() {
    let mut world = four_machines();
    let liar = Liar::take_over(&mut world, 3, Lie::Invents);
    let for_maintainer = world.site.open(".claude/rules:1", "good");
    world.site.first_run = Some(Pending);
    let without_ci = world.site.open("a:1", "good");
    liar.run_for(&mut world, minutes(8));
    world.expect(for_maintainer, Pending, "A maintainer must approve");
    world.expect(without_ci, Pending, "Waiting for CI");
    for number in [for_maintainer, without_ci] {
        let id = world.only_proposal(number);
        let tally = world.tally();
        assert!(tally.is_accepted(id), "the ledger alone would believe it");
        assert!(tally.tips_for(id).is_empty() && tally.report(id).unwrap().rounds.is_empty());
    }
    world.site.run_ci(without_ci, Success);
    world.expect_green(without_ci);
    world.site.run_ci(without_ci, Failure);
    world.expect(without_ci, Failure, "must get ci.yml to pass");
    assert!(world.is_revoked(world.proposals(without_ci)[0]));
}

#[test]
fn an_invented_acceptance_of_its_own_finding_clears_nothing() {
    let mut world = with_one_critic(3);
    let number = world.site.open("a:1", BUG);
    world.wait();
    world.site.refuses_calls_of = Some(WITNESSES[3]);
    world.wait();
    let id = world.only_proposal(number);
    world.say_on(3, MACHINES[3], vec![invented_approval(id)]);
    world.time_until(|it| it.tally().is_reviewed(id));
    world.expect(number, Failure, "objections of m4");
}

#[test]
#[ignore = "takes long"]
fn a_liar_that_keeps_rejecting_holds_a_request_for_two_commands() {
    let mut world = four_machines();
    Liar::take_over(&mut world, 3, Lie::RejectsAll);
    let number = world.site.open("a:1", "good");
    let reject_again = |world: &mut World, text: &str| {
        let review = Review {
            evidence: Vec::new(),
            proposal: world.proposals(number).pop().unwrap(),
            text: format!("blocking: a:1: {text}"),
            verdict: Verdict::Reject,
        };
        world
            .say_on(3, MACHINES[3], vec![Statement::Review(review)])
            .unwrap();
    };
    world.expect(number, Failure, "objections of m4");
    world.give_command(number, "dismiss").unwrap();
    world.time_until(|it| it.is_green(number));
    reject_again(&mut world, "A second fault.");
    world.wait();
    world.expect(number, Failure, "objections of m4");
    world.give_command(number, "dismiss").unwrap();
    world.expect_green(number);
    reject_again(&mut world, "A third fault.");
    world.expect_green(number);
}

#[test]
#[ignore = "takes long"]
fn endless_proposals_neither_hold_a_request_nor_make_the_others_sign_without_end() {
    for index in [0, 3] {
        let mut world = four_machines();
        let liar = Liar::take_over(&mut world, index, Lie::ProposesWithoutEnd);
        let number = world.site.open("a:1", "good");
        liar.run_for(&mut world, WAIT + minutes(7));
        assert!(world.is_green(number));
        let last_entry = |world: &World| world.tally().dag().tips(&name("m3")).to_vec();
        let before = last_entry(&world);
        liar.run_for(&mut world, minutes(2));
        assert_eq!(last_entry(&world), before);
    }
}

#[test]
#[ignore = "takes long"]
fn a_speaker_that_signs_but_never_posts_is_replaced() {
    let mut world = four_machines();
    Liar::take_over(&mut world, 0, Lie::StaysSilent);
    assert!(world.time_to_clear("a:1") >= WAIT);
    assert!(world.time_to_clear("b:1") < minutes(2));
    assert_eq!(world.term(), 1);
}

#[test]
#[ignore = "takes long"]
fn one_machine_can_neither_take_the_office_nor_make_another_one_absent() {
    let mut world = with_one_critic(1);
    world.panels[1].stop();
    let charter = world.tally().charter_in_force();
    let notices = [Notice::AsksForTerm(3), Notice::Misses(name("m2"))].map(|it| it.on(charter));
    world.say_on(3, WITNESSES[3], notices.to_vec()).unwrap();
    let number = world.site.open("a:1", BUG);
    world.run_for(minutes(3));
    world.panels[1].restart();
    world.expect(number, Failure, "objections of m2");
    assert!(!world.was_ever_green(number));
    assert_eq!(world.term(), 0);
}

#[test]
#[ignore = "takes long"]
fn the_token_of_a_machine_cannot_make_ci_pass() {
    let mut world = four_machines();
    let number = world.site.open("a:1", "good");
    let post = |world: &mut World, login, state| {
        let status = Status {
            context: "lint".to_owned(),
            state,
            description: String::new(),
            url: None,
        };
        let head = world.site.head(number);
        world
            .site
            .other_statuses
            .entry(head)
            .or_default()
            .push((account(login), status));
    };
    post(&mut world, "ci", Failure);
    post(&mut world, WITNESSES[3], Success);
    world.expect(number, Failure, "must get lint to pass");
    post(&mut world, "ci", Success);
    world.expect_green(number);
}
