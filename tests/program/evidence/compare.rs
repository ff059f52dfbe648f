//! `git quorum compare` finds copies that contradict each other. It accuses nobody without a
//! signature.

use git_quorum_audit::{LaneComparison, Relation, compare_lanes};
use git_quorum_core::id::EntryId;
use testutils::lab::Lab;

/// Compares two copies whose lanes end at these entries. Returns the lane of a member.
fn lane_of(lab: &Lab, member: &str, here: &[EntryId], there: &[EntryId]) -> LaneComparison {
    let dag = lab.tally.dag();
    let places = |ids: &[EntryId]| -> Vec<_> {
        let found = ids.iter().map(|id| dag.find(*id).unwrap());
        found.collect()
    };
    let mut lanes = compare_lanes(dag, &places(here), &places(there)).into_iter();
    lanes.find(|lane| lane.member.as_str() == member).unwrap()
}

#[test]
fn a_lane_is_forked_if_each_copy_has_entries_of_it_that_the_other_lacks() {
    let mut lab = Lab::new(&["alice", "bob"]);
    let genesis = lab.ledger;
    let mut entry = |member: &str, parents: &[EntryId]| lab.entry(member, genesis, parents, vec![]);
    let first = entry("alice", &[genesis]);
    let left = entry("alice", &[first]);
    let left_end = entry("alice", &[left]);
    let right = entry("alice", &[first]);
    let joined = entry("alice", &[left_end, right]);
    let by_bob = entry("bob", &[genesis, left]);

    let alice = |here: &[EntryId], there: &[EntryId]| {
        let lane = lane_of(&lab, "alice", here, there);
        assert_eq!(lane.fork.is_some(), lane.relation == Relation::Forked);
        (lane.relation, lane.only_here, lane.only_there)
    };
    assert_eq!(alice(&[left], &[left]), (Relation::Same, 0, 0));
    assert_eq!(alice(&[first], &[left_end]), (Relation::Behind, 0, 2));
    assert_eq!(alice(&[left_end], &[first]), (Relation::Ahead, 2, 0));
    assert_eq!(alice(&[left_end], &[right]), (Relation::Forked, 2, 1));
    // A copy that has both branches contradicts no other copy.
    assert_eq!(alice(&[right], &[joined]), (Relation::Behind, 0, 3));
    assert_eq!(alice(&[left, right], &[right]), (Relation::Ahead, 1, 0));
    // An entry of another member also shows what it builds on.
    assert_eq!(alice(&[by_bob], &[right]), (Relation::Forked, 1, 1));

    let fork = lane_of(&lab, "alice", &[left_end], &[right]).fork.unwrap();
    assert_eq!((fork.here.entry, fork.there.entry), (left, right));
}

#[test]
fn a_whole_copy_is_forked_if_one_lane_is() {
    use Relation::{Ahead, Behind, Forked, Mixed, Same};
    for (lanes, whole) in [
        (&[][..], Same),
        (&[Same, Same], Same),
        (&[Same, Behind], Behind),
        (&[Ahead, Same], Ahead),
        (&[Behind, Ahead], Mixed),
        (&[Behind, Forked, Ahead], Forked),
    ] {
        assert_eq!(Relation::of_lanes(lanes.iter().copied()), whole);
    }
}
