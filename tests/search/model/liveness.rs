//! Honest members reach a decision. Without one of these duties they can fail to: the round leader,
//! its shorter timeout, relaying, or entering rounds.

use git_quorum_core::charter::Threshold;
use git_quorum_core::mutation::Mutation;
use testutils::rng::cases;

use crate::model::long;
use crate::model::progress::{Game, Played, play, variants};
use crate::model::reduced::{Setup, Vote, Way, each_state};
use crate::model::table::Phase;

/// The votes of every ledger that the agreement search reaches, at the end of each round.
fn starts(n: usize, rounds: usize, way: Way) -> Vec<Vec<Vote>> {
    starts_of(&game(n), rounds, way)
}

fn starts_of(game: &Game, rounds: usize, way: Way) -> Vec<Vec<Vote>> {
    let mut starts = vec![];
    let setup = Setup {
        way,
        ..Setup::new(game.n, game.liars, game.rivals, rounds)
    };
    let found = each_state(&setup, |search, _| {
        starts.push(search.path.clone());
        true
    });
    assert!(found.violation.is_none());
    starts
}

/// Prevotes of one round. `rivals` has the choice of each member in turn.
fn split(round: usize, rivals: &[usize]) -> Vec<Vote> {
    let cast = |(member, rival): (usize, &usize)| Vote {
        member,
        phase: Phase::Prevote,
        rival: *rival,
        round,
    };
    rivals.iter().enumerate().map(cast).collect()
}

/// A game that must end with a decision in the first round that an honest member guides
/// (deciding.md, section 8).
fn game(n: usize) -> Game {
    Game {
        n,
        liars: Threshold::of(n).f,
        rivals: 2,
        guided: 1,
        shows: 1,
        behind: 1,
        most: 200_000,
    }
}

/// Plays the game with rivals and members in their usual order.
fn played(game: &Game, votes: &[Vote], offset: usize) -> Option<Played> {
    let rivals: Vec<_> = (0..game.rivals).collect();
    play(game, votes, offset, &rivals, &[0, 1, 2])
}

/// Switches the rule off and tries each member as the first guide, until a game is lost. Returns
/// that guide, and the number of positions searched.
fn lost_without(mutation: Mutation, game: &Game, votes: &[Vote]) -> (usize, usize) {
    let active = mutation.activate();
    let games = (0..game.n).map(|offset| {
        (
            offset,
            played(game, votes, offset).expect("all of the start counts"),
        )
    });
    let lost = games
        .inspect(|(_, p)| println!("without {mutation:?}: {p}"))
        .find(|(_, p)| p.lost.is_some());
    drop(active);
    let (offset, lost) =
        lost.unwrap_or_else(|| panic!("without {mutation:?} the members still decide"));
    (offset, lost.positions)
}

/// Expects that the game is lost without the rule, and not with it. The short test stops the second
/// game after twice as many positions.
fn stalls(mutation: Mutation, game: &Game, votes: &[Vote]) {
    let (offset, positions) = lost_without(mutation, game, votes);
    let most = if long() { game.most } else { 2 * positions };
    let with = played(
        &Game {
            most,
            ..game.clone()
        },
        votes,
        offset,
    )
    .expect("all of the start counts");
    println!("with {mutation:?}: {with}");
    assert!(
        with.lost.is_none() && with.decided > 0,
        "the game is lost although {mutation:?} is in force: {with}"
    );
    assert!(with.whole || !long(), "with {mutation:?}: {with}");
}

/// How many rounds with honest guides may pass without a decision before the game counts as lost.
/// With all rules one such round is enough.
fn far() -> usize {
    if long() { 5 } else { 3 }
}

#[test]
#[ignore = "takes long"]
fn members_can_fail_to_decide_without_the_guide() {
    stalls(
        Mutation::Guide,
        &Game {
            guided: far(),
            ..game(4)
        },
        &split(0, &[0, 1, 1]),
    );
}

#[test]
#[ignore = "takes long"]
fn members_can_fail_to_decide_if_the_guide_has_no_shorter_patience() {
    stalls(
        Mutation::TwoPatiences,
        &Game {
            guided: far(),
            ..game(4)
        },
        &split(0, &[0, 1, 1]),
    );
}

#[test]
fn members_can_fail_to_decide_if_decisions_are_not_relayed() {
    let precommit = |member| Vote {
        member,
        phase: Phase::Precommit,
        rival: 0,
        round: 0,
    };
    let votes: Vec<_> = split(0, &[0, 0, 0])
        .into_iter()
        .chain([precommit(0)])
        .collect();
    stalls(Mutation::RelayingDecisions, &game(4), &votes);
}

/// Three rivals split the votes, so the members go on to the next round. Two of them can do so only
/// with the liar's vote, which the liar shows to them alone. The third member guides the next
/// round. It stays behind unless the others relay that vote.
#[test]
#[ignore = "takes long"]
fn members_can_fail_to_decide_if_votes_are_not_relayed() {
    stalls(
        Mutation::RelayingVotes,
        &Game {
            rivals: 3,
            ..game(4)
        },
        &split(0, &[0, 1]),
    );
}

/// `a` skips round 0 and votes in round 1. The others cannot enter round 1 without the liar, which
/// is silent, and `a` cannot go back. With the rule this vote does not count, and the members
/// decide.
#[test]
fn members_can_fail_to_decide_if_rounds_can_be_skipped() {
    let votes = [Vote {
        member: 0,
        phase: Phase::Prevote,
        rival: 0,
        round: 1,
    }];
    let silent = Game {
        shows: 0,
        ..game(4)
    };
    let (offset, _) = lost_without(Mutation::Entering, &silent, &votes);
    assert!(
        played(&silent, &votes, offset).is_none(),
        "the vote counts although the rule is in force"
    );
    let with = played(&silent, &[], offset).unwrap();
    assert!(
        with.lost.is_none() && with.whole && with.decided > 0,
        "{with}"
    );
}

/// Starts from every ledger that honest members can reach in one round with votes that count.
/// `MODEL_STEP=1` plays all of them. The short test plays every 16th.
#[test]
fn members_decide_after_any_first_round() {
    let step = cases("MODEL_STEP", if long() { 1 } else { 16 }) as usize;
    from_all(&game(4), &starts(4, 1, Way::Eager), step, 1);
}

/// How many orders of guides, rivals and members the long test plays from each start.
const VARIANTS: usize = 12;

/// Plays from every `step`th start, with `orders` different orders of guides, rivals and members.
/// Each start begins at another order, so that all orders get their turn.
fn from_all(game: &Game, starts: &[Vec<Vote>], step: usize, orders: usize) {
    let variants = variants(game);
    let mut all = Played {
        whole: true,
        ..Played::default()
    };
    let mut games = 0;
    for (number, votes) in starts.iter().enumerate().step_by(step) {
        for turn in 0..orders {
            let place = number * 7 + turn * variants.len() / orders;
            let (offset, rivals, members) = &variants[place % variants.len()];
            let played =
                play(game, votes, *offset, rivals, members).expect("all of the start counts");
            assert!(
                played.lost.is_none() && played.whole,
                "{votes:?} {offset} {rivals:?} {members:?}: {played}"
            );
            games += 1;
            all.positions += played.positions;
            all.decided += played.decided;
            all.rounds = all.rounds.max(played.rounds);
            all.time += played.time;
        }
    }
    let Game {
        n,
        shows,
        rivals,
        behind,
        ..
    } = game;
    let starts = starts.len();
    println!(
        "n = {n}, {rivals} rivals, {shows} shows from {behind} behind, {starts} starts, every {step}th, {games} games: {all}"
    );
}

mod on_demand {
    use super::*;

    /// The same starts, each with several orders of guides, rivals and members.
    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn members_decide_with_every_order_of_guides_and_rivals() {
        from_all(&game(4), &starts(4, 1, Way::Eager), 1, VARIANTS);
    }

    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn members_decide_after_any_two_rounds() {
        from_all(&game(4), &starts(4, 2, Way::Eager), 1, 1);
    }

    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn members_decide_after_some_cast_no_prevote() {
        from_all(&game(4), &starts(4, 1, Way::Turns), 1, 1);
    }

    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn members_decide_if_liars_show_two_votes_in_a_round() {
        from_all(
            &Game {
                shows: 2,
                most: 2_000_000,
                ..game(4)
            },
            &starts(4, 1, Way::Eager),
            60,
            1,
        );
    }

    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn members_decide_if_liars_show_old_votes() {
        from_all(
            &Game {
                behind: 4,
                ..game(4)
            },
            &starts(4, 2, Way::Eager),
            1,
            1,
        );
    }

    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn members_decide_between_three_rivals() {
        let game = Game {
            rivals: 3,
            most: 2_000_000,
            ..game(4)
        };
        from_all(&game, &starts_of(&game, 1, Way::Eager), 1, 1);
    }

    #[test]
    #[ignore = "long: docs/internals/model-check.md has the command"]
    fn five_to_seven_members_decide_too() {
        from_all(&game(5), &starts(5, 1, Way::Eager), 1, 1);
        from_all(&game(6), &starts(6, 1, Way::Eager), 7, 1);
        from_all(&game(7), &starts(7, 1, Way::Eager), 60, 1);
    }
}
