//! Four honest machines that are all up.

use git_quorum_forge::CheckState::{Failure, Pending};
use git_quorum_forge::{MergeMethod, ReviewState};
use git_quorum_team::changes::versions::clearance::merge_of;

use super::super::super::panel::BUG;
use super::super::super::world::World;
use super::{WAIT, four_machines, one_machine};
use crate::simulator::panel::minutes;

#[test]
fn a_version_has_one_proposal_and_one_summary_and_takes_at_most_a_minute_longer() {
    // The time until the first poll depends on chance.
    let time_from_proposal = |world: &mut World| {
        let number = world.site.open("a:1", "good");
        world.time_until(|it| !it.proposals(number).is_empty());
        world.time_until(|it| it.is_green(number))
    };
    let alone = time_from_proposal(&mut one_machine());
    let mut world = four_machines();
    let together = time_from_proposal(&mut world);
    eprintln!("one machine: {alone:?}, four: {together:?}");
    assert!(together <= alone + minutes(1));
    world.expect_green(1);
    assert_eq!(world.all_proposals(1).len(), 1);
    assert_eq!(world.page(1).posts.len(), 1);
    world.assert_summary(1, "by m2, m3, m4 and r1.");
    world.check_machines();
    assert_eq!(world.term(), 0);
}

#[test]
fn a_machine_that_waits_for_nobody_lists_the_refs_only_when_it_polls_the_requests() {
    let mut world = four_machines();
    world.time_to_clear("a:1");
    world.run_for(minutes(1) / 2);
    world.site.listings = 0;
    world.run_for(minutes(1));
    assert!(world.site.listings <= 4 * 6, "{}", world.site.listings);
}

#[test]
#[ignore = "takes long"]
fn requests_that_are_open_at_the_admission_keep_their_results() {
    let mut world = one_machine();
    let good = world.cleared("a:1");
    let bad = world.with_bug("b:1");
    world.admit_machines();
    world.expect_green(good);
    world.expect(bad, Failure, "objections of m2, m3, m4 and r1");
    world.site.push(bad, "b:1", "good");
    world.expect_green(bad);
    world.check_machines();
}

#[test]
#[ignore = "takes long"]
fn a_clean_update_needs_a_new_proposal_only_before_the_reviews() {
    let mut world = four_machines();
    let reviewed = world.cleared("a:1");
    let unreviewed = world.site.open("b:1", "good");
    world.time_until(|it| !it.proposals(unreviewed).is_empty());
    world.site.push_directly("c:1", "pushed");
    for panel in &mut world.panels[1..4] {
        panel.stop();
    }
    for number in [reviewed, unreviewed] {
        assert!(world.site.update(number));
    }
    world.wait();
    for panel in &mut world.panels[1..4] {
        panel.restart();
    }
    world.time_until(|it| it.is_green(reviewed) && it.is_green(unreviewed));
    assert_eq!(world.all_proposals(reviewed).len(), 1);
    assert_eq!(world.all_proposals(unreviewed).len(), 2);
    assert_eq!(world.term(), 0);
}

#[test]
#[ignore = "takes long"]
fn a_local_change_and_a_merge_with_another_tree_are_backed() {
    let mut world = four_machines();
    world.site.merges_differently = true;
    world.propose_locally("a:1", "good");
    world.run_for(minutes(6));
    assert!(world.site.is_merged(1));
    assert_eq!(world.all_proposals(1).len(), 2);
    world.check_machines();
    assert_eq!(world.gaps(), 0);
}

#[test]
#[ignore = "takes long"]
fn a_speaker_that_learns_of_a_merge_from_the_ledger_does_not_propose_again() {
    let mut world = four_machines();
    world.site.method = MergeMethod::Merge;
    let number = world.cleared("a:1");
    world.site.call_times.insert("forge".to_owned(), minutes(1));
    world.run_for(minutes(1) / 4);
    world.site.call_times.clear();
    world.site.merge(number);
    world.run_for(minutes(8));
    assert!(merge_of(world.tally(), world.only_proposal(number)).is_some());
    assert!(world.is_green(number));
}

#[test]
#[ignore = "takes long"]
fn a_machine_that_expects_other_ci_never_takes_the_green_status_away() {
    for index in [0, 1] {
        let mut world = four_machines();
        let panel = &mut world.panels[index];
        panel
            .settings
            .requests
            .as_mut()
            .unwrap()
            .expect
            .push("lint".to_owned());
        panel.restart();
        world.cleared("a:1");
        let statuses = world.site.statuses.clone();
        world.run_for(WAIT * 2);
        assert_eq!(world.site.statuses, statuses);
    }
}

#[test]
#[ignore = "takes long"]
fn a_maintainers_approval_counts_until_it_is_dismissed() {
    let mut world = four_machines();
    let number = world.site.open(".claude/rules:1", "good");
    world.expect(number, Pending, "A maintainer must approve");
    world.site.review(number, "bea", ReviewState::Approved);
    world.expect_green(number);
    world.site.review(number, "bea", ReviewState::Dismissed);
    world.wait();
    world.expect(number, Pending, "A maintainer must approve");
    world.check_machines();
}

#[test]
#[ignore = "takes long"]
fn a_dispute_gets_one_answer_and_goes_to_the_maintainers() {
    let mut world = four_machines();
    let number = world.site.open("a:1", BUG);
    world.wait();
    world
        .site
        .comment(number, "carl", "/quorum dispute It is fine.");
    world.expect(number, Pending, "A maintainer must decide");
    assert_eq!(
        world.linked_summary(number).matches("Disputed by").count(),
        1
    );
    world.give_command(number, "dismiss").unwrap();
    world.expect_green(number);
    let mut authors = world.page(number).posts.iter().map(|it| &it.author.login);
    assert!(authors.all(|it| !it.starts_with("forge-")));
    world.check_machines();
}
