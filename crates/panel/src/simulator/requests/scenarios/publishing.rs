//! Pushes of the ledger, and the relay between two panels.

use std::time::Duration;

use git_quorum_core::ledger::Verdict;
use git_quorum_forge::CheckState::Pending;
use git_quorum_team::Code;

use super::super::world::{Setup, World};
use super::{world, world_with};
use crate::simulator::forge::connection::UNLINKED;
use crate::simulator::panel::{minutes, name};

impl World {
    fn has_published_commit(&self, number: u64) -> bool {
        self.site.has_commit_of(self.only_proposal(number))
    }
}

fn two_panels() -> World {
    world_with(Setup {
        has_second_panel: true,
        ..Setup::default()
    })
}

#[test]
#[ignore = "takes long"]
fn a_refused_ledger_is_pushed_ever_more_seldom_while_requests_go_on() {
    let mut world = world();
    world.site.refuses = Box::new(|_, _| true);
    let number = world.cleared("a:1");
    world.run_for(minutes(40));
    let pauses = world.site.minutes_between_pushes();
    assert!(pauses.ends_with(&[2, 4, 8, 16]), "{pauses:?}");
    assert_eq!(world.error_codes(), [Code::Refused]);
    world.cleared("b:1");
    world.site.refuses = Box::new(|_, _| false);
    world.run_for(minutes(25));
    assert!(world.has_published_commit(number));
    assert_eq!(world.error_codes(), []);
}

#[test]
#[ignore = "takes long"]
fn a_refused_commit_holds_no_other_back_and_is_published_once_the_forge_takes_it() {
    let mut world = world();
    world.site.refuses = Box::new(|git, update| {
        let commit = update.new.unwrap();
        git.commits.contains_key(&commit) && git.files(commit).contains_key("restricted:1")
    });
    let refused = world.site.open("restricted:1", "good");
    let mut others = Vec::from_iter((0..6).map(|it| world.site.open(&format!("a{it}:1"), "good")));
    world.run_for(minutes(4));
    world.restart();
    others.push(world.cleared("later:1"));
    assert!(others.iter().all(|it| world.has_published_commit(*it)));
    assert!(!world.has_published_commit(refused));
    let message = world.panel().tasks().driver.unpublished().unwrap();
    assert!(message.contains(&world.only_proposal(refused).short()));
    world.run_for(minutes(40));
    assert!(world.site.minutes_between_pushes().ends_with(&[4, 8, 16]));
    world.site.refuses = Box::new(|_, _| false);
    world.run_for(minutes(33));
    assert!(world.has_published_commit(refused));
    assert_eq!(world.panel().tasks().driver.unpublished(), None);
}

#[test]
#[ignore = "takes long"]
fn a_forge_that_refuses_only_links_gets_each_commit_under_a_ref_of_its_own() {
    let mut world = world();
    world.site.refuses =
        Box::new(|_, it| it.name.contains("/proposal/") && !it.name.ends_with(UNLINKED));
    for line in ["a:1", "b:1", "c:1"] {
        let number = world.cleared(line);
        assert!(world.has_published_commit(number));
    }
    world.run_for(minutes(40));
    assert!(world.site.minutes_between_pushes().ends_with(&[8, 16]));
    assert_eq!(world.panel().tasks().driver.unpublished(), None);
}

#[test]
fn refs_that_a_writer_deletes_are_back_after_the_next_poll() {
    let mut world = world();
    world.cleared("a:1");
    let published = std::mem::take(&mut world.site.ledger_refs);
    world.wait();
    assert!(!published.is_empty());
    assert_eq!(world.site.ledger_refs, published);
}

#[test]
fn a_burst_of_local_changes_and_the_ledger_take_turns_within_the_limit_on_pushes() {
    let mut world = world();
    for index in 0..6 {
        world.propose_locally(&format!("a{index}:1"), "good");
    }
    world.time_until(|it| it.site.pulls.len() == 5);
    assert!(world.has_published_commit(1));
    world.run_for(minutes(3));
    assert_eq!(world.site.merged_by_panel.len(), 6);
    world.site.check_pace_of_pushes();
}

#[test]
fn two_panels_that_need_each_others_votes_clear_a_request_through_the_forge() {
    let mut world = two_panels();
    world.panels[1].stop();
    let number = world.site.open("a:1", "good");
    world.expect(number, Pending, "Waiting for the quorum");
    world.panels[1].restart();
    world.run_for(minutes(5));
    world.expect_green(number);
    world.site.merge(number);
    world.run_for(minutes(5));
    assert_eq!(world.gaps(), 0);
    world.check_record();
}

#[test]
fn a_slow_api_does_not_delay_the_relay() {
    let mut world = two_panels();
    world.site.first_run = Some(Pending);
    let number = world.site.open("a:1", "good");
    world.run_for(minutes(5));
    world
        .site
        .call_times
        .insert("forge2".to_owned(), minutes(10));
    world.wait();
    world.owner_reviews(number, Verdict::Approve);
    let id = world.only_proposal(number);
    let time = world.time_until(|it| {
        let tally = &it.panels[1].machine.disk.ledger.tally;
        tally.opinion(&name("owner"), id).is_some()
    });
    assert!(time < Duration::from_secs(30), "{time:?}");
}
