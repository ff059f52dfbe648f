//! Machines that are down or cut off.

use git_quorum_forge::CheckState::{Failure, Pending};
use git_quorum_forge::RequestState;

use super::super::super::panel::BUG;
use super::{WAIT, WITNESSES, four_machines};
use crate::service::forge::MirrorCondition;
use crate::service::forge::requests::marker::Purpose;
use crate::simulator::panel::minutes;

#[test]
#[ignore = "takes long"]
fn a_dead_machine_costs_the_wait_once_even_if_it_was_the_speaker() {
    for dead in [0, 3] {
        let mut world = four_machines();
        world.panels[dead].stop();
        let first = world.time_to_clear("a:1");
        assert!(first >= WAIT && first < WAIT + minutes(3), "{first:?}");
        world.panels[1].restart();
        let second = world.time_to_clear("b:1");
        assert!(second < minutes(2), "{second:?}");
        world.check_machines();
        assert_eq!(world.term(), u32::from(dead == 0));
        assert_eq!(world.all_proposals(1).len(), 1);
    }
}

#[test]
#[ignore = "takes long"]
fn the_ledger_and_the_page_name_the_machine_without_a_verdict() {
    let mut world = four_machines();
    world.panels[3].stop();
    world.time_to_clear("a:1");
    world.wait();
    world.assert_summary(1, "No verdict from m4.");
    let comments = world.tally().comments(world.only_proposal(1));
    let notices = comments
        .iter()
        .filter(|(_, it)| it.text == "goes on without: m4");
    assert_eq!(notices.count(), 3);
}

#[test]
#[ignore = "takes long"]
fn with_two_machines_down_the_page_names_them_until_one_returns() {
    for has_branch_moved in [false, true] {
        let mut world = four_machines();
        world.panels[0].stop();
        world.panels[1].stop();
        if has_branch_moved {
            world.site.push_directly("b:1", "pushed");
        }
        let number = world.site.open("a:1", "good");
        world.run_for(WAIT + minutes(1));
        world.expect(number, Pending, "No quorum without the machines r1 and m2");
        assert!(has_branch_moved || world.linked_summary(number).contains("r1 and m2"));
        world.panels[1].restart();
        world.expect_green(number);
        world.check_machines();
    }
}

#[test]
#[ignore = "takes long"]
fn a_new_speaker_goes_on_with_the_proposal_and_the_code_of_the_old_one() {
    let mut world = four_machines();
    let number = world.site.open("a:1", BUG);
    world.expect(number, Failure, "objections");
    world.panels[0].stop();
    world.give_command(number, "accept").unwrap();
    world.time_until(|it| it.is_green(number));
    world.check_machines();
    assert_eq!(world.all_proposals(number).len(), 1);
    assert_eq!(world.page(number).threads().len(), 1);
    assert!(world.linked_summary(number).contains("Accepted by bea"));
    world.assert_summary(number, "Another machine has taken over.");

    // The new speaker proposes the same change again.
    world.change_charter();
    world.wait();
    world.expect_green(number);
    assert_eq!(world.all_proposals(number).len(), 2);
}

#[test]
#[ignore = "takes long"]
fn a_green_request_is_merged_although_the_speaker_has_died() {
    let mut world = four_machines();
    let number = world.cleared("a:1");
    world.panels[0].stop();
    world.site.automate(number);
    assert!(world.time_until(|it| it.site.is_merged(number)) < WAIT + minutes(2));
    world.check_machines();
}

#[test]
#[ignore = "takes long"]
fn voters_end_the_proposal_of_a_closed_request_for_an_absent_proposer() {
    let mut world = four_machines();
    let number = world.site.open("a:1", BUG);
    world.wait();
    world.panels[0].stop();
    world.time_to_clear("b:1");
    world.site.set_state(number, RequestState::Closed);
    world.wait();
    let tally = &world.panels[2].machine.disk.ledger.tally;
    assert!(!tally.is_unfinished(world.only_proposal(number)));
}

#[test]
#[ignore = "takes long"]
fn an_outage_of_the_forge_makes_nobody_absent() {
    let mut world = four_machines();
    let number = world.site.open("a:1", "good");
    world.time_until(|it| {
        it.proposals(number)
            .iter()
            .any(|id| !it.tally().opinions(*id).is_empty())
    });
    let words = "no route".to_owned();
    world.site.git_outage = Some(MirrorCondition::Failed { words });
    world.run_for(WAIT * 3);
    world.site.git_outage = None;
    world.time_until(|it| it.is_green(number));
    let tally = world.tally();
    assert_eq!(
        tally
            .comments(tally.charter_in_force())
            .iter()
            .filter(|(_, it)| it.text.starts_with("misses"))
            .count(),
        0
    );
}

#[test]
fn a_slow_speaker_drops_the_answer_that_another_machine_has_posted_meanwhile() {
    let mut world = four_machines();
    let number = world.cleared("a:1");
    let command = world.site.comment(number, "bea", "/quorum help").id;
    world.time_until(|it| {
        let plan = it.panel().tasks().driver.requests().unwrap().plan();
        !plan.actions.is_empty()
    });
    let answer = Purpose::Answer.marker(format!("Comment-{command}-0"));
    world
        .site
        .comment(number, WITNESSES[1], &answer.to_string());
    world.wait();
    assert_eq!(world.page(number).answers(), [""; 0]);
}

#[test]
#[ignore = "takes long"]
fn the_page_of_a_new_speaker_leads_past_red_ci_and_a_finding() {
    let mut world = four_machines();
    world.panels[0].stop();
    world.site.first_run = Some(Failure);
    let number = world.site.open(".claude/settings.json:1", BUG);
    world.run_for(WAIT + minutes(2));
    world.follow_page(number);
}
