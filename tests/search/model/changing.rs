//! Agreement across a charter change. It holds with the freeze and the hand-over (rule 6), and
//! breaks without either of them.

use std::collections::BTreeSet;

use git_quorum_core::charter::Version;
use git_quorum_core::mutation::Mutation;
use testutils::lab::name;
use testutils::rng::{cases, with_overlapping_streams};

use crate::model::charters::{Outcome, Stage, search, walk};
use crate::model::long;
use crate::model::reduced::Violation;

fn stage(honest: &[usize], liars: &[usize], rounds: usize) -> Stage {
    Stage {
        honest: honest.to_vec(),
        liars: liars.to_vec(),
        leaked: vec![],
        rounds,
        version: Version::ONE,
    }
}

/// Searches everything, or the first `most` ledgers, and expects no violation.
fn holds(what: &str, stages: &[Stage], most: usize) {
    let found = search(stages, 2, true, None, most);
    println!("{what}: {found}");
    assert!(found.violation.is_none(), "{what}: {found}");
    assert!(found.whole || most < usize::MAX);
    assert_eq!(
        found.decided.len(),
        stages.len(),
        "{what}: something is decided under each charter"
    );
}

/// Expects a violation while the rule is switched off, and none with the rule.
///
/// The search with the rule stops after twice as many ledgers.
fn breaks(mutation: Mutation, votes_first: bool, stages: &[Stage]) {
    let seek = Some(Violation::TwoDecisions);
    let active = mutation.activate();
    let found = search(stages, 2, votes_first, seek, usize::MAX);
    println!("without {mutation:?}: {found}");
    assert!(found.violation.is_some(), "without {mutation:?}: {found}");
    drop(active);
    let with = search(stages, 2, votes_first, seek, 2 * found.ledgers);
    println!("with {mutation:?}: {with}");
    assert!(with.violation.is_none(), "with {mutation:?}: {with}");
}

/// Takes `count` random walks through the search, and expects no violation.
fn walks(what: &str, stages: &[Stage], count: u64) {
    let mut all = Outcome {
        whole: true,
        ..Outcome::default()
    };
    for seed in 0..count {
        let found = walk(stages, 2, seed);
        assert!(found.violation.is_none(), "{what}, seed {seed}: {found}");
        all.ledgers += found.ledgers;
        all.judged += found.judged;
        all.time += found.time;
        for (stage, decided) in found.decided {
            *all.decided.entry(stage).or_default() += decided;
        }
    }
    println!("{what}, {count} walks: {all}");
    assert_eq!(
        all.decided.len(),
        stages.len(),
        "{what}: something is decided under each charter"
    );
}

/// Members a, b and c are honest, and d is a liar. Later charters add e and f.
fn old() -> Stage {
    stage(&[0, 1, 2], &[3], 1)
}

fn one_is_added() -> [Stage; 2] {
    [old(), stage(&[0, 1, 2, 4], &[3], 1)]
}

fn two_are_replaced() -> [Stage; 2] {
    [old(), stage(&[2, 4, 5], &[3], 1)]
}

fn two_in_a_row() -> [Stage; 3] {
    [
        old(),
        stage(&[0, 1, 2, 4], &[3], 1),
        stage(&[1, 2, 4, 5], &[3], 1),
    ]
}

fn two_rounds_each() -> [Stage; 2] {
    one_is_added().map(|stage| Stage { rounds: 2, ..stage })
}

#[test]
#[ignore = "takes long"]
fn agreement_holds_when_a_member_is_added() {
    holds(
        "one more",
        &one_is_added(),
        if long() { usize::MAX } else { 400 },
    );
}

fn upgrade() -> [Stage; 2] {
    let version = Version::TWO;
    [old(), Stage { version, ..old() }]
}

#[test]
#[ignore = "takes long"]
fn agreement_holds_across_an_upgrade_but_not_without_the_hand_over() {
    holds(
        "an upgrade",
        &upgrade(),
        if long() { usize::MAX } else { 400 },
    );
    breaks(Mutation::HandOver, true, &upgrade());
}

/// Shows that random walks can find a violation. The short test starts at a seed that finds one.
#[test]
fn random_walks_find_broken_agreement_without_the_hand_over() {
    with_overlapping_streams(|| {
        let active = Mutation::HandOver.activate();
        let seed = broken_by_a_walk(&two_in_a_row(), if long() { 0 } else { 2538 });
        drop(active);
        println!("without HandOver: walk {seed}");
        assert!(walk(&two_in_a_row(), 2, seed).violation.is_none());
    });
}

/// The first seed from `from` on whose walk ends with a violation.
fn broken_by_a_walk(stages: &[Stage], from: u64) -> u64 {
    let broken = |seed: &u64| walk(stages, 2, *seed).violation.is_some();
    (from..from + 10_000)
        .find(broken)
        .expect("no walk ends with a violation")
}

#[test]
fn agreement_breaks_without_the_hand_over() {
    breaks(Mutation::HandOver, true, &one_is_added());
}

#[test]
#[ignore = "takes long"]
fn agreement_breaks_without_the_freeze() {
    breaks(Mutation::Freeze, false, &two_are_replaced());
}

/// All four members are honest. The charter change replaces `a` by a liar, and then the key of `a`
/// leaks. So at most f keys of each charter are in the wrong hands.
fn one_leaks() -> [Stage; 2] {
    [
        Stage {
            leaked: vec![0],
            ..stage(&[0, 1, 2, 3], &[], 1)
        },
        stage(&[1, 2, 3], &[4], 1),
    ]
}

#[test]
fn a_removed_key_that_leaks_alone_breaks_nothing() {
    let most = if long() { 20_000 } else { 200 };
    holds("a removed key leaks", &one_leaks(), most);
}

/// The leaked key and the liar are more than f faulty keys under the old charter. Two quorums then
/// need not share an honest member, so agreement can break. Evidence must name the owners of these
/// two keys, and nobody else.
#[test]
#[ignore = "takes long"]
fn a_removed_key_that_leaks_beside_a_liar_breaks_agreement_and_is_named() {
    let stages = [
        Stage {
            leaked: vec![0],
            ..old()
        },
        stage(&[1, 2, 4], &[3], 1),
    ];
    let (seed, found) = with_overlapping_streams(|| {
        let seed = broken_by_a_walk(&stages, if long() { 0 } else { 3035 });
        (seed, walk(&stages, 2, seed))
    });
    println!("a removed key leaks beside a liar, walk {seed}: {found}");
    assert_eq!(
        found.violation.map(|(what, _)| what),
        Some(Violation::TwoDecisions)
    );
    assert_eq!(found.convicted, BTreeSet::from([name("a"), name("d")]));
    let most = if long() { usize::MAX } else { 100 };
    let honest = search(&stages, 2, true, Some(Violation::HonestConvicted), most);
    println!("a removed key leaks beside a liar, who is named: {honest}");
    assert!(honest.violation.is_none(), "{honest}");
}

mod on_demand {
    use super::*;

    /// These searches are too large to finish. So the test takes random walks, and then searches the
    /// first ledgers in order.
    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn agreement_holds_over_two_changes_and_over_two_rounds() {
        let count = cases("MODEL_WALKS", 2000);
        walks("two changes in a row", &two_in_a_row(), count);
        walks("two rounds under each charter", &two_rounds_each(), count);
        holds("two changes in a row", &two_in_a_row(), 100_000);
        holds("two rounds under each charter", &two_rounds_each(), 200_000);
    }

    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn replaced_and_removed_members_break_nothing() {
        holds(
            "the liar is removed",
            &[old(), stage(&[0, 1, 2], &[], 1)],
            usize::MAX,
        );
        holds(
            "an honest member is removed",
            &[old(), stage(&[1, 2, 4], &[3], 1)],
            usize::MAX,
        );
        holds(
            "the liar is replaced by a liar",
            &[old(), stage(&[0, 1, 2], &[4], 1)],
            usize::MAX,
        );
        holds("two are replaced", &two_are_replaced(), usize::MAX);
    }

    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn walks_with_a_removed_key_that_leaks_alone_break_nothing() {
        let count = cases("MODEL_WALKS", 4000);
        walks("a removed key leaks", &one_leaks(), count);
    }
}
