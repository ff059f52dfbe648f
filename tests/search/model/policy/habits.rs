//! Liars that never stop: they do the same in every round, and object again after each overruling.
//! A search of few moves cannot show that such a liar loses in the end.

use git_quorum_core::ledger::Verdict;
use git_quorum_core::mutation::Mutation;

use super::game::{Act, Game, Move, Scene, Step, Way};
use super::promises::{Broken, ENDS};
use super::team::Team;
use crate::model::long;

/// The proposals that a liar speaks against.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Target {
    /// The one that tools prefer.
    Lowest,
    /// The one that was prevoted last.
    Leading,
    Both,
}

#[derive(Debug, Clone, Copy)]
struct Habit {
    /// What the liar says in the middle of each round.
    against: Verdict,
    way: Way,
    target: Target,
    /// Whether it waits until one honest prevote is left. Otherwise it speaks after the first one.
    is_patient: bool,
    /// Whether the liars then also show the votes that complete a quorum of the round before.
    votes_late: bool,
    /// What it says when all have prevoted.
    relents: Option<Verdict>,
}

fn habits() -> Vec<Habit> {
    let mut all = vec![];
    for against in [Verdict::Reject, Verdict::Abstain] {
        for way in Way::ALL {
            for target in [Target::Lowest, Target::Leading, Target::Both] {
                for relents in [None, Some(Verdict::Abstain), Some(Verdict::Approve)] {
                    for (is_patient, votes_late) in [(false, false), (true, false), (true, true)] {
                        all.push(Habit {
                            against,
                            way,
                            target,
                            is_patient,
                            votes_late,
                            relents,
                        });
                    }
                }
            }
        }
    }
    all
}

/// Two rivals that all honest voters approve. With `needs_liar`, the troublemaker's approval of the
/// lower one takes the place of an honest one.
fn start(voters: usize, needs_liar: bool, overrules: bool) -> Game {
    let team = Team { voters };
    let mut lower: Vec<_> = team.honest().collect();
    if needs_liar {
        lower[0] = team.troublemaker();
    }
    Game::new(&Scene {
        approvers: vec![lower, team.honest().collect()],
        overrules,
        ..Scene::of(team)
    })
}

/// Plays one game to its end, and returns its last round.
fn play(start: &Game, habit: Habit) -> Result<u32, Broken> {
    let mut game = start.clone();
    let (liar, honest) = (game.scene.team.troublemaker(), game.scene.team.honest());
    let say = |verdict, proposal, way| Move::Say(liar, Act::Review(verdict), proposal, way);
    let moment = if habit.is_patient { honest.end - 1 } else { 1 };
    let mut targets = vec![];
    loop {
        let leading = match game.step()? {
            Step::Prevoted(proposal) => proposal,
            Step::Overruled(proposal) => {
                game.play(say(habit.against, proposal, habit.way))?;
                continue;
            }
            Step::Other => continue,
            Step::Over => return Ok(game.round()),
        };
        let round = game.round();
        let cast = game.prevotes.iter().filter(|it| it.0 == round).count();
        if cast == moment.max(1) {
            targets = match habit.target {
                Target::Lowest => vec![0],
                Target::Leading => vec![leading],
                Target::Both => vec![0, 1],
            };
            for proposal in &targets {
                game.play(say(habit.against, *proposal, habit.way))?;
            }
            let before = game.prevotes.iter().find(|it| it.0 + 1 == round).copied();
            if let (true, Some((_, proposal))) = (habit.votes_late, before) {
                game.play(Move::Vote(proposal, 1, habit.way))?;
            }
        }
        if let (true, Some(verdict)) = (cast == honest.end, habit.relents) {
            for proposal in &targets {
                game.play(say(verdict, *proposal, Way::Open))?;
            }
        }
    }
}

/// Plays each habit. Returns the highest round.
fn search(start: &Game, habits: impl IntoIterator<Item = Habit>) -> Result<u32, Broken> {
    let mut highest = 0;
    for habit in habits {
        highest = highest.max(play(start, habit)?);
    }
    Ok(highest)
}

#[test]
fn no_habit_of_a_liar_stalls_a_slot() {
    let stride = if long() { 1 } else { 67 };
    let (mut games, mut highest) = (0, 0);
    for voters in [1, 2, 3, 4, 7] {
        for (needs_liar, overrules) in [(false, false), (false, true), (true, false), (true, true)]
        {
            // Each start gets other habits.
            let chosen = habits().into_iter().skip(games % stride).step_by(stride);
            games += chosen.len();
            highest = highest.max(search(&start(voters, needs_liar, overrules), chosen).unwrap());
        }
        println!("up to {voters} voters: {games} games, round {highest} at most");
    }
    assert!(highest > 0);
}

/// The approvals of such a liar come last in its lane, so none of them seems to be taken back.
#[test]
fn a_liar_cannot_take_its_approval_back_for_ever_on_forks() {
    let chosen = habits().into_iter().filter(|habit| {
        (habit.against, habit.relents) == (Verdict::Abstain, Some(Verdict::Approve))
            && (habit.way, habit.target) == (Way::Fork, Target::Lowest)
    });
    assert!(search(&start(4, true, false), chosen).unwrap() > 2);
}

#[test]
fn without_a_rule_some_habit_stalls_a_slot_for_ever() {
    for (mutation, target, overrules) in [
        (Mutation::FinalObjection, Target::Lowest, false),
        (Mutation::PastDoubt, Target::Leading, false),
        (Mutation::OverruledForGood, Target::Both, true),
    ] {
        let mut chosen = habits();
        chosen.retain(|it| (it.against, it.way, it.target) == (Verdict::Reject, Way::Open, target));
        let start = start(4, false, overrules);
        let active = mutation.activate();
        let found = chosen
            .iter()
            .find_map(|habit| Some((*habit, play(&start, *habit).err()?)));
        let (habit, broken) = found.unwrap_or_else(|| panic!("{mutation:?} is not missed"));
        assert_eq!(broken.promise, ENDS, "{mutation:?}: {}", broken.trace);
        drop(active);
        let round = play(&start, habit).unwrap();
        println!("{mutation:?}: {habit:?}; with the rule it ends in round {round}");
    }
}
