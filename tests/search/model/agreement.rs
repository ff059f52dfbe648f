//! Searches one slot for broken agreement, decisions without approval, and honest members that
//! evidence names.
//!
//! With all rules there is no violation. With any one rule switched off there is one.
//!
//! Safety needs only that the prevotes which release a lock are above the lock's round. After a
//! decision, the first honest precommitter to prevote a rival would need q such prevotes, and one
//! of them would be an earlier one of that kind. The rule asks for one round so that a pair of
//! votes is enough as evidence.

use git_quorum_core::charter::Threshold;
use git_quorum_core::mutation::Mutation;

use crate::model::long;
use crate::model::reduced::{Setup, Violation, Vote, Way, search};
use crate::model::table::Phase;

/// Searches everything, and expects no violation.
fn holds(what: &str, setup: &Setup) {
    let found = search(setup);
    println!("{what}: {found}");
    assert!(found.violation.is_none(), "{what}: {found}");
    assert!(found.whole, "{what}: cut short");
}

/// Switches the rule off, and expects the search to find this violation.
fn breaks(mutation: Mutation, setup: &Setup, expected: Violation) {
    let active = mutation.activate();
    let found = search(&Setup {
        seek: Some(expected),
        ..setup.clone()
    });
    println!("without {mutation:?}, n = {}: {found}", setup.n);
    assert_eq!(
        found.violation.map(|(what, _)| what),
        Some(expected),
        "without {mutation:?}"
    );
    drop(active);
}

fn eager(n: usize, liars: usize, rivals: usize, rounds: usize) -> Setup {
    Setup::new(n, liars, rivals, rounds)
}

/// The votes of one round. `prevotes` has each member's rival, `precommits` pairs of member and
/// rival.
fn round(round: usize, prevotes: &[usize], precommits: &[(usize, usize)]) -> Vec<Vote> {
    let prevotes = prevotes
        .iter()
        .enumerate()
        .map(|(member, rival)| (member, Phase::Prevote, *rival));
    let precommits = precommits
        .iter()
        .map(|(member, rival)| (*member, Phase::Precommit, *rival));
    prevotes
        .chain(precommits)
        .map(|(member, phase, rival)| Vote {
            member,
            phase,
            rival,
            round,
        })
        .collect()
}

/// Some violations need four rounds. The short search starts after the first two of them. The long
/// search has no such hint.
fn after(first: &[Vec<Vote>], setup: Setup) -> Setup {
    Setup {
        first: if long() { vec![] } else { first.concat() },
        ..setup
    }
}

#[test]
#[ignore = "takes long"]
fn no_promise_breaks_while_all_rules_hold() {
    for rivals in [2, 3] {
        holds(
            &format!("n = 4, {rivals} rivals, 2 rounds"),
            &eager(4, 1, rivals, 2),
        );
    }
    holds(
        "n = 4, votes at any time",
        &Setup {
            way: Way::Free,
            ..eager(4, 1, 2, 1)
        },
    );
    holds("n = 5, 2 rivals, 2 rounds", &eager(5, 1, 2, 2));
}

#[test]
fn a_proposal_without_a_quorum_of_approvals_is_not_decided() {
    for n in [4, 5] {
        let q = Threshold::of(n).q;
        let approvals = [(0, q - 2)].into();
        holds(
            &format!("n = {n}, one approval too few"),
            &Setup {
                approvals,
                ..eager(n, 1, 2, 2)
            },
        );
    }
}

#[test]
fn agreement_breaks_without_the_lock() {
    breaks(Mutation::Lock, &eager(4, 1, 2, 2), Violation::TwoDecisions);
}

#[test]
fn agreement_breaks_if_older_prevotes_release_a_lock() {
    breaks(
        Mutation::UnlockByLater,
        &eager(4, 1, 2, 3),
        Violation::TwoDecisions,
    );
}

#[test]
fn agreement_breaks_if_fewer_than_q_prevotes_release_a_lock() {
    breaks(
        Mutation::UnlockByQuorum,
        &eager(4, 1, 2, 3),
        Violation::TwoDecisions,
    );
}

#[test]
fn agreement_breaks_if_prevotes_of_several_rounds_release_a_lock() {
    let first = [
        round(0, &[0, 0, 0], &[(0, 0)]),
        round(1, &[0, 0, 1], &[(0, 0), (2, 0)]),
    ];
    breaks(
        Mutation::UnlockByOneRound,
        &after(&first, eager(4, 1, 2, 4)),
        Violation::TwoDecisions,
    );
}

#[test]
fn agreement_breaks_with_several_votes_in_a_round() {
    breaks(
        Mutation::OneVoteARound,
        &Setup {
            way: Way::Steps,
            ..eager(4, 1, 2, 1)
        },
        Violation::TwoDecisions,
    );
}

#[test]
fn a_proposal_is_decided_without_approvals_if_rule_1_is_missing() {
    let approvals = [(0, 1)].into();
    breaks(
        Mutation::Approvals,
        &Setup {
            approvals,
            ..eager(4, 1, 2, 1)
        },
        Violation::Unapproved,
    );
}

#[test]
fn agreement_breaks_if_a_precommit_needs_no_prevote_quorum() {
    breaks(
        Mutation::PrevoteQuorum,
        &eager(4, 1, 2, 2),
        Violation::TwoDecisions,
    );
}

#[test]
fn agreement_breaks_if_rounds_go_back() {
    breaks(
        Mutation::MonotoneRounds,
        &Setup {
            way: Way::Free,
            ..eager(4, 1, 2, 2)
        },
        Violation::TwoDecisions,
    );
}

#[test]
fn agreement_breaks_with_a_quorum_that_is_one_too_small() {
    breaks(
        Mutation::Quorum,
        &eager(4, 1, 2, 1),
        Violation::TwoDecisions,
    );
}

#[test]
fn agreement_breaks_if_the_quorum_is_2f_plus_1_for_every_n() {
    for (n, liars) in [(5, 1), (6, 1), (8, 2)] {
        breaks(
            Mutation::QuorumOfAll,
            &eager(n, liars, 2, 1),
            Violation::TwoDecisions,
        );
    }
}

#[test]
fn agreement_breaks_if_precommits_of_several_rounds_count_together() {
    let first = [
        round(0, &[0, 0, 0], &[(0, 0)]),
        round(1, &[0, 1, 1], &[(0, 1)]),
    ];
    breaks(
        Mutation::PrecommitsOfOneRound,
        &after(&first, eager(4, 1, 2, 4)),
        Violation::TwoDecisions,
    );
}

#[test]
fn a_false_certificate_exists_if_the_signed_statement_lacks_the_round() {
    breaks(
        Mutation::RoundInStatement,
        &eager(4, 1, 2, 2),
        Violation::FalseCertificate,
    );
}

/// States with the same folded key must let the same votes count. Only then may the larger searches
/// fold.
#[test]
#[ignore = "takes long"]
fn states_with_the_same_folded_key_allow_the_same_votes() {
    let rounds = |long_form| if long() { long_form } else { 2 };
    for (way, rounds) in [(Way::Eager, rounds(4)), (Way::Steps, rounds(3))] {
        let setup = Setup {
            way,
            check_fold: true,
            ..eager(4, 1, 2, rounds)
        };
        holds(
            &format!("n = 4, 2 rivals, {rounds} rounds, {way:?}, fold compared"),
            &setup,
        );
    }
}

/// n, liars, rivals, rounds, the order of the search, and whether old rounds are folded.
const LONG: [(usize, usize, usize, usize, Way, bool); 10] = [
    (4, 1, 2, 2, Way::Free, false),
    (4, 1, 2, 3, Way::Turns, false),
    (4, 1, 3, 4, Way::Eager, true),
    (5, 1, 2, 4, Way::Eager, true),
    (6, 1, 2, 3, Way::Eager, true),
    (7, 2, 2, 3, Way::Eager, true),
    (4, 1, 3, 3, Way::Eager, false),
    (5, 1, 3, 3, Way::Eager, true),
    (7, 2, 2, 4, Way::Eager, true),
    (7, 2, 3, 3, Way::Eager, true),
];

/// Objections are duties, so a vote for a rival with an objection counts. An override lets votes
/// count without approvals. Neither may give a slot a second decision.
#[test]
#[ignore = "takes long"]
fn objections_and_override_do_not_break_agreement() {
    for n in [1, 2, 3, 4, 7] {
        let rounds = if long() { 3 } else { 1 + usize::from(n < 7) };
        let setup = Setup {
            has_policy: true,
            approvals: [(0, 0)].into(),
            folded: n == 7,
            ..eager(n, Threshold::of(n).f, 2, rounds)
        };
        holds(&format!("version 3, n = {n}"), &setup);
        if rounds > 1 {
            breaks(Mutation::Lock, &setup, Violation::TwoDecisions);
        }
    }
}

mod on_demand {
    use super::*;

    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn larger_searches_find_no_violation() {
        for (n, liars, rivals, rounds, way, folded) in LONG {
            let folds = if folded { ", folded" } else { "" };
            let what = format!(
                "n = {n}, {liars} liar(s), {rivals} rivals, {rounds} rounds, {way:?}{folds}"
            );
            holds(
                &what,
                &Setup {
                    way,
                    folded,
                    ..eager(n, liars, rivals, rounds)
                },
            );
        }
    }
}
