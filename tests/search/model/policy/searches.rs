//! Searches all short sequences of moves about one topic, and long random ones about all topics.
//! After the moves, the honest voters go on alone to the end.

use std::collections::BTreeMap;

use git_quorum_core::ledger::Verdict::{self, Abstain, Approve, Reject};
use git_quorum_core::mutation::Mutation;
use testutils::rng::{Rng, cases};

use super::game::{Act, Game, Move, Scene, Way};
use super::promises::{self, Broken};
use super::team::Team;
use crate::model::long;

const SIZES: [usize; 5] = [1, 2, 3, 4, 7];

/// A scene, and the moves that a search may choose in it.
type Topic = fn(Team) -> (Scene, Vec<Move>);

const TOPICS: [(&str, Topic); 8] = [
    ("trouble", trouble),
    ("overruling", overruling),
    ("veto", veto),
    ("passing on", passing_on),
    ("override", override_alone),
    ("override with steps", override_with_steps),
    ("renewing", renewing),
    ("renewing with steps", renewing_with_steps),
];

fn say(member: usize, act: Act, proposal: usize) -> Move {
    Move::Say(member, act, proposal, Way::Open)
}

fn review(member: usize, verdict: Verdict, proposal: usize) -> Move {
    say(member, Act::Review(verdict), proposal)
}

/// A troublemaker objects in each way, and honest voters overrule it.
fn trouble(team: Team) -> (Scene, Vec<Move>) {
    let scene = Scene {
        overrules: true,
        ..Scene::of(team)
    };
    let liar = team.troublemaker();
    let mut moves = vec![Move::Step, Move::Vote(0, 0, Way::Hidden)];
    moves.extend(Way::ALL.map(|way| Move::Say(liar, Act::Review(Reject), 0, way)));
    moves.push(review(liar, Abstain, 0));
    (scene, moves)
}

/// Liars and the author's fault domain try to overrule the outsider. The designer may sign an
/// overruling before there is a rejection, which no tool does.
fn overruling(team: Team) -> (Scene, Vec<Move>) {
    let liars = team.liars().take(team.threshold().f);
    let mut moves = vec![review(team.outsider(), Reject, 0)];
    let partial = (0..team.voters).filter(|it| team.domain(*it) == team.author());
    for member in liars.chain(partial).chain([team.designer(), team.owner()]) {
        moves.push(say(member, Act::Overrule(team.outsider()), 0));
    }
    (Scene::of(team), moves)
}

/// The holder of `override` objects, and honest voters overrule whomever they can.
fn veto(team: Team) -> (Scene, Vec<Move>) {
    let owner = team.owner();
    let moves = vec![
        review(owner, Reject, 0),
        review(owner, Abstain, 0),
        Move::PassOverrideOn,
        Move::Step,
    ];
    (trouble(team).0, moves)
}

/// The author and a liar try to get around an objection with new proposals.
fn passing_on(team: Team) -> (Scene, Vec<Move>) {
    let objector = team.outsider();
    let mut moves = vec![
        review(objector, Reject, 0),
        review(objector, Abstain, 0),
        review(objector, Abstain, 1),
        Move::Repeat(team.author(), 0),
        Move::Replace(0),
        Move::Replace(1),
    ];
    moves.extend(team.liars().last().map(|liar| Move::Repeat(liar, 0)));
    (Scene::of(team), moves)
}

/// No voter approves. The owner overrides, changes her mind, and loses the right.
fn override_alone(team: Team) -> (Scene, Vec<Move>) {
    let scene = Scene {
        approvers: vec![vec![]],
        touches: vec![],
        ..Scene::of(team)
    };
    let moves = vec![
        say(team.owner(), Act::Override, 0),
        say(team.outsider(), Act::Override, 0),
        review(team.owner(), Abstain, 0),
        review(team.owner(), Approve, 0),
        review(team.designer(), Reject, 0),
        Move::PassOverrideOn,
    ];
    (scene, moves)
}

/// The owner has overridden a change that touches a requirement and a check.
fn override_with_steps(team: Team) -> (Scene, Vec<Move>) {
    let scene = Scene {
        touches: vec!["design", "tests"],
        opening: vec![say(team.owner(), Act::Override, 0)],
        ..override_alone(team).0
    };
    let moves = vec![
        review(team.author(), Approve, 0),
        review(team.designer(), Approve, 0),
        say(team.designer(), Act::Pass, 0),
        say(team.author(), Act::Pass, 0),
    ];
    (scene, moves)
}

/// The change has lost its slot. A troublemaker renews it rightly or wrongly, and withdraws that.
fn renewing(team: Team) -> (Scene, Vec<Move>) {
    let scene = Scene {
        is_late: true,
        ..trouble(team).0
    };
    let liar = team.troublemaker();
    let moves = vec![
        Move::Renew(liar),
        Move::RenewWrongly(liar),
        say(liar, Act::Withdraw, 1),
        review(liar, Reject, 1),
        Move::Vote(1, 0, Way::Open),
        Move::Step,
    ];
    (scene, moves)
}

/// The author holds the requirement and the check, and has approved. The owner's override stands in
/// for the quorum, so that no other holder has to approve.
fn renewing_with_steps(team: Team) -> (Scene, Vec<Move>) {
    let scene = Scene {
        approvers: vec![vec![team.author()]],
        touches: vec!["design", "tests"],
        is_late: true,
        opening: vec![
            say(team.owner(), Act::Override, 0),
            Move::Renew(team.troublemaker()),
        ],
        ..Scene::of(team)
    };
    let moves = vec![
        say(team.author(), Act::Pass, 1),
        say(team.designer(), Act::Pass, 0),
        say(team.designer(), Act::Pass, 1),
        review(team.designer(), Approve, 0),
    ];
    (scene, moves)
}

/// How many games were played, and how many of them ended with a decision.
#[derive(Debug, Default)]
struct Played {
    games: usize,
    decided: usize,
}

impl Played {
    fn finish(&mut self, mut game: Game) -> Result<(), Broken> {
        game.finish()?;
        self.games += 1;
        self.decided += usize::from(game.all.tally.has_decision(&game.slot));
        Ok(())
    }
}

/// Plays each sequence of at most `depth` moves. Reports what each one breaks.
fn explore(game: &Game, moves: &[Move], depth: usize, played: &mut Played, all: &mut Vec<Broken>) {
    all.extend(played.finish(game.clone()).err());
    for choice in moves.iter().filter(|_| depth > 0) {
        let mut next = game.clone();
        match next.play(*choice) {
            Ok(true) => explore(&next, moves, depth - 1, played, all),
            Ok(false) => {}
            Err(broken) => all.push(broken),
        }
    }
}

/// Returns the shortest game for each promise that is broken.
fn search(topic: Topic, voters: usize, depth: usize) -> (Played, BTreeMap<&'static str, String>) {
    let (scene, moves) = topic(Team { voters });
    let (mut played, mut all) = (Played::default(), vec![]);
    explore(&Game::new(&scene), &moves, depth, &mut played, &mut all);
    all.sort_by_key(|it| std::cmp::Reverse(it.trace.len()));
    let shortest = all.into_iter().map(|it| (it.promise, it.trace));
    (played, shortest.collect())
}

#[test]
fn no_short_sequence_of_moves_breaks_a_promise() {
    for (name, topic) in TOPICS {
        let mut counts = vec![];
        for voters in SIZES {
            let is_large = voters == 7 && topic(Team { voters }).1.len() > 4;
            let depth = if long() { 4 } else { 2 - usize::from(is_large) };
            let (played, broken) = search(topic, voters, depth);
            assert!(broken.is_empty(), "{name}: {broken:#?}");
            assert!(played.decided > 0, "{name}, {voters} voters");
            counts.push((played.games, played.decided));
        }
        println!("{name}: games and decisions with {SIZES:?} voters: {counts:?}");
    }
}

#[test]
fn without_a_rule_a_short_sequence_of_moves_breaks_its_promise() {
    use promises::*;
    let rows: [(Mutation, Topic, usize, &[&str]); 12] = [
        (
            Mutation::AuthorOfVersions,
            renewing_with_steps,
            2,
            &[REQUIREMENT, CHECK],
        ),
        (Mutation::AuthorsWithdrawal, renewing, 2, &[NOT_STUCK]),
        (Mutation::OverrideUnderBoth, override_alone, 2, &[QUORUM]),
        (Mutation::StandingOverride, override_alone, 2, &[QUORUM]),
        (Mutation::Objections, trouble, 1, &[OBJECTION]),
        (Mutation::RelayingObjections, trouble, 1, &[NOT_STUCK]),
        (
            Mutation::PassingObjections,
            passing_on,
            2,
            &[REPLACEMENT, SAME_CHANGE],
        ),
        (Mutation::Overruling, trouble, 1, &[NOT_STUCK]),
        (Mutation::OverrulingByMany, overruling, 2, &[OVERRULING]),
        (Mutation::OverridersObjection, veto, 1, &[VETO]),
        (Mutation::OverrulingByOthers, overruling, 3, &[OVERRULING]),
        (Mutation::OverrulingKnows, overruling, 3, &[OVERRULING]),
    ];
    for (mutation, topic, depth, expected) in rows {
        // The other test makes these searches with all rules, up to a depth of two.
        if depth > 2 {
            assert_eq!(search(topic, 4, depth).1, BTreeMap::new());
        }
        let _active = mutation.activate();
        let (_, broken) = search(topic, 4, depth);
        println!("{mutation:?}: {broken:#?}");
        assert!(broken.keys().eq(expected), "{mutation:?}: {broken:#?}");
    }
}

/// Plays these moves, and lets the honest voters go on. Returns whether they decide.
fn decides(game: &mut Game, moves: &[Move]) -> bool {
    for choice in moves {
        assert!(game.play(*choice).unwrap());
    }
    game.finish().unwrap();
    game.common_view().has_decision(&game.slot)
}

/// A limit of relaying: it covers rejections of the change, and not the end of an overruling.
#[test]
fn an_overruling_that_a_liar_takes_back_before_one_voter_stalls_until_its_lane_is_passed_on() {
    let team = Team { voters: 4 };
    let (mut game, liar) = (Game::new(&trouble(team).0), team.troublemaker());
    let overrule = Act::Overrule(team.outsider());
    let moves = [
        review(team.outsider(), Reject, 0),
        review(team.author(), Approve, 0),
        say(liar, overrule, 0),
        say(team.designer(), overrule, 0),
        Move::Say(liar, Act::Review(Abstain), 0, Way::Hidden),
    ];
    assert!(!decides(&mut game, &moves));
    assert!(decides(&mut game, &[review(team.author(), Approve, 0)]));
}

#[test]
fn the_fault_domain_that_wrote_a_change_cannot_overrule_on_a_liars_copy() {
    let team = Team { voters: 7 };
    let mut game = Game::new(&Scene::of(team));
    let overrule = |proposal| [0, 1, 5].map(|it| say(it, Act::Overrule(team.outsider()), proposal));
    assert!(!decides(&mut game, &[review(team.outsider(), Reject, 0)]));
    assert!(!decides(&mut game, &overrule(0)));
    assert!(!decides(&mut game, &[Move::Repeat(6, 0)]));
    assert!(!decides(&mut game, &overrule(1)));
}

/// Returns a scene with one or two changes, some of whose approvals may be missing.
fn random_scene(rng: &mut Rng, team: Team) -> Scene {
    let is_late = rng.chance(25);
    let mut approvers = vec![];
    for _ in 0..if is_late { 1 } else { 2 } {
        approvers.push((0..team.voters).filter(|_| rng.chance(90)).collect());
    }
    Scene {
        team,
        approvers,
        touches: rng.pick(&[
            vec![],
            vec!["design"],
            vec!["design"],
            vec!["design", "tests"],
        ]),
        is_late,
        overrules: rng.chance(60),
        confidant: rng.pick(&[0, team.designer()]),
        opening: vec![],
    }
}

fn random_move(rng: &mut Rng, game: &Game) -> Move {
    let team = game.scene.team;
    let (anybody, proposal) = (
        rng.below(team.outsider() + 1),
        rng.below(game.proposals.len()),
    );
    let liars: Vec<_> = team.liars().chain([team.troublemaker()]).collect();
    let liar = rng.pick(&liars);
    // Whoever holds `override` is trusted not to fork or hide.
    let way = if liar == team.outsider() {
        Way::Open
    } else {
        rng.pick(&Way::ALL)
    };
    let verdict = rng.pick(&[Reject, Reject, Abstain, Approve]);
    let objectors = game.said.iter().filter(|it| it.act == Act::Review(Reject));
    let objectors: Vec<_> = objectors.map(|it| it.member).chain([anybody]).collect();
    let overrule = Act::Overrule(rng.pick(&objectors));
    // With three voters f is 0, so one overruling by the third voter would be enough.
    let may_overrule = |member| team.threshold().f > 0 || !team.liars().contains(&member);
    match rng.below(20) {
        0..4 => Move::Say(liar, Act::Review(verdict), proposal, way),
        4..6 => review(anybody, verdict, proposal),
        6 if may_overrule(liar) => Move::Say(liar, overrule, proposal, way),
        7 if may_overrule(anybody) => say(anybody, overrule, proposal),
        8 => say(rng.pick(&[team.owner(), anybody]), Act::Override, proposal),
        9 => say(rng.pick(&[team.designer(), anybody]), Act::Pass, proposal),
        10 => say(liar, Act::Withdraw, proposal),
        11 if game.scene.is_late => rng.pick(&[Move::Renew(liar), Move::RenewWrongly(liar)]),
        11 => rng.pick(&[Move::Repeat(liar, proposal), Move::Replace(proposal)]),
        12..14 => Move::Vote(proposal, rng.below(2) as u32, way),
        14 if rng.chance(30) => Move::PassOverrideOn,
        _ => Move::Step,
    }
}

fn walk(seed: u64, played: &mut Played) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let voters = SIZES[seed as usize % SIZES.len()];
    let mut game = Game::new(&random_scene(&mut rng, Team { voters }));
    for _ in 0..6 + rng.below(25) {
        if game.common_view().has_decision(&game.slot) {
            break;
        }
        let choice = random_move(&mut rng, &game);
        game.play(choice)?;
    }
    played.finish(game)
}

#[test]
fn no_random_walk_breaks_a_promise() {
    let mut played = Played::default();
    for seed in 0..cases("MODEL_WALKS", if long() { 4000 } else { 50 }) {
        if let Err(broken) = walk(seed, &mut played) {
            panic!("seed {seed}: {broken:#?}");
        }
    }
    println!("{played:?}");
    assert!(0 < played.decided && played.decided < played.games);
}
