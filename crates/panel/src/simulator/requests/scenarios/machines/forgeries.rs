//! Entries with which a faulty machine tries to clear a request, to hold it, or to get another
//! machine convicted. Its panel is off, and its entries go straight to the gate of an honest one.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Verdict;
use git_quorum_forge::CheckState::Pending;
use git_quorum_team::changes::messages::notice_format::{CallReason, Notice};

use super::super::super::liar::request_statement;
use super::super::super::world::World;
use super::{MACHINES, WAIT, WITNESSES, four_machines};
use crate::simulator::panel::{minutes, review};

/// The machine that gets the entries.
const HONEST: usize = 2;

impl World {
    /// Has a liar propose the change from a commit to the tree of another one, for a request.
    fn propose_as(&mut self, liar: usize, number: u64, from: Oid, to: Oid) -> EntryId {
        let proposal = self.proposal((from, self.site.git.tree(to)), "A copy");
        let entry = vec![proposal.into(), request_statement(number)];
        self.say_on(HONEST, WITNESSES[liar], entry).unwrap()
    }

    fn is_ignored(&self, id: EntryId) -> bool {
        let tally = &self.panels[HONEST].machine.disk.ledger.tally;
        tally.opinions(id).is_empty() && tally.check_results(id).is_empty()
    }
}

#[test]
#[ignore = "takes long"]
fn a_proposal_that_is_padded_with_old_changes_neither_holds_a_request_nor_gets_a_review() {
    let mut world = four_machines();
    world.site.push_directly(".github/ci:1", "needs the owner");
    world.panels[0].stop();
    world.wait();
    let number = world.site.open("a:1", "good");
    let padded = world.propose_as(0, number, world.period.start, world.site.head(number));
    world.run_for(WAIT + minutes(2));
    world.expect_green(number);
    assert!(world.is_ignored(padded));
}

#[test]
#[ignore = "takes long"]
fn a_proposal_with_the_tree_of_another_request_gets_neither_its_ci_nor_a_review() {
    let mut world = four_machines();
    world.panels[3].stop();
    let tested = world.site.open("a:1", "good");
    world.site.first_run = Some(Pending);
    let untested = world.site.open("b:1", "good");
    let false_copy = world.propose_as(3, tested, world.site.main, world.site.head(untested));
    world.run_for(WAIT);
    world.expect_green(tested);
    assert!(!world.was_ever_green(untested) && world.is_ignored(false_copy));
}

#[test]
#[ignore = "takes long"]
fn a_call_for_a_person_keeps_no_other_machine_from_reviewing() {
    let mut world = four_machines();
    world.panels[3].stop();
    let number = world.site.open("a:1", "good");
    let copy = world.propose_as(3, number, world.site.main, world.site.head(number));
    for _ in 0..16 {
        let calls = world.all_proposals(number).into_iter();
        let calls = calls.map(|id| Notice::NeedsPerson(CallReason::Other("why not")).on(id));
        world.say_on(HONEST, MACHINES[3], calls.collect()).unwrap();
        world.run_for(minutes(1) / 2);
    }
    assert!(world.is_green(number) && !world.is_ignored(copy));
}

#[test]
#[ignore = "takes long"]
fn a_machine_that_tells_two_others_different_things_gets_nobody_convicted() {
    let mut world = four_machines();
    world.panels[3].stop();
    let number = world.site.open("a:1", "good");
    world.site.automate(number);
    world.wait();
    let id = world.only_proposal(number);
    let forks = [(1, Verdict::Approve), (HONEST, Verdict::Abstain)]
        .map(|(gate, verdict)| world.say_on(gate, MACHINES[3], vec![review(id, verdict)]));
    world.time_until(|it| it.site.is_merged(number));
    world.wait();
    world.check_record();
    let dag = world.tally().dag();
    let [first, second] = forks.map(|it| dag.find(it.unwrap()).unwrap());
    assert!(!dag.reaches(first, second) && !dag.reaches(second, first));
}
