//! What a panel records for auditors.

use git_quorum_audit::provenance::panel_of;
use git_quorum_forge::CheckState::Failure;
use git_quorum_forge::Error;
use git_quorum_team::changes::discussion::findings::latest_reviews;
use git_quorum_team::changes::messages::notice_format::Observation;
use git_quorum_team::changes::versions::notices::is_disputed;

use super::super::panel::BUG;
use super::super::world::{LIAR, PROPOSER, VOTERS, World};
use super::{world, world_with_liar};
use crate::simulator::forge::site::{WRITER, account};
use crate::simulator::panel::minutes;

fn observations(world: &World, number: u64) -> Vec<Observation> {
    Observation::all_on(world.tally(), world.only_proposal(number))
        .filter(|(entry, _)| entry.member.as_str() == PROPOSER)
        .map(|(_, observation)| observation)
        .collect()
}

#[test]
fn a_merge_is_observed_once_and_together_with_its_receipt() {
    let mut world = world();
    let number = world.cleared("a:1");
    let id = world.only_proposal(number);
    world.site.merge(number);
    world.time_until(|it| !it.tally().receipts_for(id).is_empty());
    assert_eq!(
        observations(&world, number)[0].merged_by,
        Some(account(WRITER))
    );
    world.check();
    assert_eq!(observations(&world, number).len(), 1);
}

#[test]
fn a_merge_over_a_rejection_is_observed_after_a_restart_whatever_a_liar_has_signed() {
    let mut world = world_with_liar();
    let first = world.cleared("a:1");
    world.site.merge(first);
    let number = world.site.open("b:1", BUG);
    world.expect(number, Failure, "");
    let id = world.only_proposal(number);
    let lie = observations(&world, first).remove(0).on(id);
    world.say(LIAR, vec![lie]).unwrap();
    world.stop();
    let commit = world.site.merge(number).unwrap();
    world.restart();
    world.check();
    assert_eq!(observations(&world, number)[0].commit, commit);
    let rejection = world.tally().opinions(id)[0].entry;
    assert!(!is_disputed(world.tally(), id, rejection));
}

#[test]
fn a_failed_read_delays_no_receipt_and_is_tried_again_for_an_hour() {
    for (outage, merged_by) in [(5, Some(account(WRITER))), (65, None)] {
        let mut world = world();
        let number = world.cleared("a:1");
        world.site.merger = Err(Error::Unauthorized);
        world.site.merge(number);
        world.run_for(minutes(1));
        assert_eq!(world.gaps(), 0);
        assert_eq!(observations(&world, number), []);
        world.run_for(minutes(outage));
        world.site.merger = Ok(account(WRITER));
        world.check();
        assert_eq!(observations(&world, number)[0].merged_by, merged_by);
    }
}

#[test]
fn a_review_names_the_members_whose_keys_its_panel_holds() {
    let mut world = world_with_liar();
    let number = world.cleared("a:1");
    let reviews = latest_reviews(world.tally(), world.only_proposal(number));
    let panel = panel_of(&reviews[0].1.evidence).unwrap();
    assert!(VOTERS.iter().all(|it| panel.contains(it)) && !panel.contains(LIAR));
}
