//! Games whose solutions are known from the textbooks, or follow by hand.

use super::payoffs::{Payoffs, Profile};
use super::*;

/// Every change is bad and every honest review finds the fault. A review costs 1.
fn game(n: usize, quorum: usize, harm: f64) -> Game {
    let players = (0..n).map(|place| Player {
        name: format!("m{place}").parse().unwrap(),
        finds: 1.0,
    });
    Game {
        players: players.collect(),
        quorum,
        own_approval_counts: true,
        bad: 1.0,
        cost: 1.0,
        harm,
        spot_checks: 0.0,
        penalty: 0.0,
    }
}

fn finding(mut game: Game, finds: f64) -> Game {
    for player in &mut game.players {
        player.finds = finds;
    }
    game
}

/// Returns how many members are careless in the equilibria, and in how many ways.
fn equilibria(game: &Game) -> Vec<(usize, usize)> {
    let found = game.solve().unwrap().equilibria.into_iter();
    found.map(|row| (row.careless.len(), row.count)).collect()
}

#[track_caller]
fn assert_close(found: &[f64], expected: &[f64]) {
    let mut pairs = found.iter().zip(expected);
    assert!(
        found.len() == expected.len() && pairs.all(|(a, b)| (a - b).abs() < 1e-9),
        "{found:?}"
    );
}

#[test]
fn two_members_that_review_each_other_are_in_a_prisoners_dilemma() {
    // A review saves each of the two 0.75, and costs its member 1.
    let dilemma = game(2, 2, 0.75);
    assert_eq!(equilibria(&dilemma), [(2, 1)]);
    let payoffs = Payoffs::of(&dilemma, 2);
    let losses: Vec<_> = Profile::all(2)
        .map(|profile| payoffs.loss(profile, 0, 0.0))
        .collect();
    // Reward, temptation, the sucker's payoff, punishment.
    assert_close(&losses, &[0.5, 0.375, 0.875, 0.75]);
    assert_eq!(equilibria(&game(2, 2, 1.25)), [(0, 1)]);
}

#[test]
fn unanimity_is_a_volunteers_dilemma() {
    // One honest member stops all changes but its own. A second one would stop only those.
    assert_eq!(equilibria(&game(3, 3, 1.5)), [(2, 3)]);
}

#[test]
fn a_quorum_that_one_honest_member_cannot_stop_is_a_stag_hunt() {
    // Two of three reviewers must reject. Alone nobody stops anything, and a fourth adds nothing.
    assert_eq!(equilibria(&game(4, 3, 2.0)), [(1, 4), (4, 1)]);
}

#[test]
fn a_bad_change_lands_as_often_as_the_binomial_distribution_says() {
    let solution = finding(game(4, 3, 1.0), 0.8).solve().unwrap();
    // Two of three reviewers must approve. An honest one does so with 0.2.
    let (none, one, two) = (3.0 * 0.04 * 0.8 + 0.008, 1.0 - 0.64, 1.0);
    // The author is no reviewer, so it matters whether the author is among the careless.
    let expected = [none, (none + 3.0 * one) / 4.0, (one + two) / 2.0];
    assert_close(&solution.lands, &expected);
    let strict = Game {
        own_approval_counts: false,
        ..finding(game(4, 3, 1.0), 0.8)
    };
    assert_close(&strict.solve().unwrap().lands[..1], &[0.008]);
}

#[test]
fn spot_checks_deter_from_the_rate_at_which_the_expected_penalty_is_the_cost() {
    // The inspection game: 0.5 * rate * 8 >= 1.
    let inspected = Game {
        bad: 0.5,
        penalty: 8.0,
        ..game(2, 2, 0.0)
    };
    let solution = inspected.solve().unwrap();
    assert!(!solution.honesty_pays);
    assert_eq!(solution.spot_checks_needed, Some(25));
    assert_eq!(solution.spot_checks_always, Some(25));
    assert_eq!(solution.quorum_needed, None);
    for (spot_checks, careless) in [(0.24, 2), (0.26, 0)] {
        let game = Game {
            spot_checks,
            ..inspected.clone()
        };
        assert_eq!(equilibria(&game), [(careless, 1)]);
    }
}

#[test]
fn the_best_quorum_is_the_one_at_which_a_review_decides_most_often() {
    // A review decides with 2d(1 - d) under a quorum of 3, and with (1 - d)² under one of 4.
    let weak = finding(game(4, 3, 10.0), 0.2).solve().unwrap();
    assert_eq!((weak.honesty_pays, weak.quorum_needed), (false, Some(4)));
    let strong = finding(game(4, 4, 10.0), 0.8).solve().unwrap();
    assert_eq!(
        (strong.honesty_pays, strong.quorum_needed),
        (false, Some(3))
    );
}

#[test]
fn the_member_that_finds_least_is_the_careless_one() {
    let mut unequal = game(2, 2, 2.0);
    unequal.players[1].finds = 0.25;
    let found = unequal.solve().unwrap().equilibria;
    assert_eq!(found.len(), 1);
    assert_eq!(found[0].careless, [unequal.players[1].name.clone()]);
}

#[test]
fn a_game_has_two_to_ten_members() {
    assert_eq!(equilibria(&game(10, 7, 0.0)), [(10, 1)]);
    assert!(game(11, 8, 0.0).solve().is_none());
    assert!(game(1, 1, 0.0).solve().is_none());
}
