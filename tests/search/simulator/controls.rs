//! Checks that the simulator finds bugs. Without a rule or without sign states, it must find a
//! broken promise within a few seeds.

use git_quorum_core::mutation::{LaterMutation, Mutation};
use testutils::rng::cases;

use crate::simulator::plan::Plan;
use crate::simulator::timeline::{Violation, World};

/// Returns the first of these seeds at which a promise is broken.
fn first_broken(
    seeds: std::ops::Range<u64>,
    plan: impl Fn(u64) -> Plan,
) -> Option<(u64, Violation)> {
    seeds
        .into_iter()
        .find_map(|seed| Some(seed).zip(World::new(plan(seed)).run().err()))
}

/// Each item has a rule to switch off, seeds to run, and the promise that breaks without the rule.
const WITHOUT: [(Mutation, std::ops::Range<u64>, &str); 1] =
    [(Mutation::Lock, 40..50, "no honest conviction")];

#[test]
fn without_a_rule_a_promise_is_broken() {
    for (mutation, seeds, promise) in WITHOUT {
        let _active = mutation.activate();
        let found = first_broken(seeds, Plan::draw);
        let found = found.unwrap_or_else(|| panic!("without {mutation:?} nothing is broken"));
        assert_eq!(found.1.promise, promise, "{mutation:?}: {found:?}");
    }
}

/// The same for schedules of format version 3.
const WITHOUT_POLICY_RULE: [(Mutation, std::ops::Range<u64>, &str); 3] = [
    (Mutation::Objections, 19..100, "objections"),
    (Mutation::Overruling, 15..100, "progress"),
    (Mutation::AuthorsWithdrawal, 21..100, "progress"),
];

#[test]
#[ignore = "takes long"]
fn without_a_rule_of_version_3_a_promise_is_broken() {
    for (mutation, seeds, promise) in WITHOUT_POLICY_RULE {
        let _active = mutation.activate();
        let found = first_broken(seeds, Plan::draw_with_policy);
        let found = found.unwrap_or_else(|| panic!("without {mutation:?} nothing is broken"));
        assert_eq!(found.1.promise, promise, "{mutation:?}: {found:?}");
    }
}

#[test]
#[ignore = "takes long"]
fn without_the_rule_on_lower_changes_a_stack_lands_out_of_order() {
    let _active = LaterMutation::LowerChangeFirst.activate();
    let (_, violation) = first_broken(0..100, Plan::draw_with_rules).unwrap();
    assert_eq!(violation.promise, "stacks", "{violation:?}");
}

/// If a tool does not remember what it has signed and its clone is lost, evidence names its member.
#[test]
fn without_sign_states_honest_members_are_convicted() {
    let found = first_broken(56..66, |seed| Plan {
        remember: false,
        ..Plan::draw(seed)
    });
    let (_, violation) = found.unwrap_or_else(|| panic!("nothing is broken"));
    assert_eq!(violation.promise, "no honest conviction", "{violation:?}");
}

mod on_demand {
    use super::*;

    /// Finds the seeds for the table above. `SIMULATOR_CONTROLS` sets how many seeds it tries.
    #[test]
    #[ignore = "a search"]
    fn look_for_seeds() {
        let all = [
            Mutation::Lock,
            Mutation::OneVoteARound,
            Mutation::PrecommitsOfOneRound,
            Mutation::RelayingDecisions,
            Mutation::Guide,
            Mutation::TwoPatiences,
            Mutation::Freeze,
            Mutation::HandOver,
            Mutation::Entering,
            Mutation::MonotoneRounds,
            Mutation::UnlockByLater,
            Mutation::UnlockByQuorum,
            Mutation::UnlockByOneRound,
            Mutation::Approvals,
            Mutation::PrevoteQuorum,
        ];
        // `SIMULATOR_MUTATION` selects one rule, and `SIMULATOR_START` sets the first seed.
        let chosen = std::env::var("SIMULATOR_MUTATION").ok();
        let is_chosen = |m: &Mutation| chosen.as_ref().is_none_or(|name| *name == format!("{m:?}"));
        let first = cases("SIMULATOR_START", 0);
        for mutation in all.into_iter().filter(is_chosen) {
            let _active = mutation.activate();
            println!(
                "{mutation:?}: {:?}",
                first_broken(first..first + cases("SIMULATOR_CONTROLS", 1000), Plan::draw)
            );
        }
        for (mutation, ..) in WITHOUT_POLICY_RULE
            .into_iter()
            .filter(|it| is_chosen(&it.0))
        {
            let _active = mutation.activate();
            let seeds = first..first + cases("SIMULATOR_CONTROLS", 1000);
            println!(
                "{mutation:?}: {:?}",
                first_broken(seeds, Plan::draw_with_policy)
            );
        }
        let forgets = |seed| Plan {
            remember: false,
            ..Plan::draw(seed)
        };
        println!(
            "sign state: {:?}",
            first_broken(0..cases("SIMULATOR_CONTROLS", 1000), forgets)
        );
    }
}
