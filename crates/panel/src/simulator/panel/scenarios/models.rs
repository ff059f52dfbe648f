//! The models of a team: they read first, under an approval rule and in public stacks.

use git_quorum_core::ledger::RefProposal;
use git_quorum_team::changes::versions::model_reviews::why_no_result;
use git_quorum_team::changes::versions::request_versions::reviews_of_version;

use super::super::programs::Dice;
use super::super::schedules::schedule_count;
use super::*;

fn team(reviewers: usize, seed: u64) -> World {
    let setup = Setup {
        reviewers,
        has_check: false,
        is_team: true,
        ..Setup::default()
    };
    World::new(setup, seed)
}

impl World {
    fn stack_on(&mut self, lower: EntryId, quality: Quality) -> EntryId {
        let title = format!("change {}", self.changes.len());
        let change = RefProposal {
            base: lower,
            from: self.tally().ref_change(lower).unwrap().to,
            ..self.draft(&title, &title, quality)
        };
        self.submit("ann", change, None)
    }

    fn she_judges(&mut self, id: EntryId, verdict: Verdict) {
        self.say(OWNER, vec![review(id, verdict)]);
        self.sync_authors();
    }

    fn verdict_of(&self, member: &str, id: EntryId) -> Option<Verdict> {
        self.tally().opinion(&name(member), id)
    }

    fn after_a_while(&mut self, id: EntryId) -> Fate {
        self.run_for(minutes(5));
        self.fate(id)
    }
}

#[test]
fn each_level_of_a_stack_is_read_once_and_lands_only_with_her() {
    let mut world = team(1, 0);
    let lower = world.propose("ann", Quality::Good);
    let upper = world.stack_on(lower, Quality::Good);
    assert_eq!(world.after_a_while(lower), Fate::Open);
    assert_eq!(world.verdict_of("r1", upper), Some(Verdict::Approve));

    world.restart();
    world.she_judges(lower, Verdict::Approve);
    assert_eq!(world.after_a_while(upper), Fate::Open);
    world.she_judges(upper, Verdict::Approve);
    assert_eq!(world.after_a_while(upper), Fate::Landed);
    assert_eq!(world.reviews_by("r1").len(), 2);
}

#[test]
fn no_level_is_read_above_a_rejected_one_until_she_has_judged_that() {
    let mut world = team(1, 0);
    let lower = world.propose("ann", Quality::Buggy);
    world.run_for(minutes(1));
    let upper = world.stack_on(lower, Quality::Good);
    world.run_for(minutes(5));
    assert!(world.reviews(upper).is_empty());

    world.she_judges(lower, Verdict::Approve);
    assert_eq!(world.after_a_while(lower), Fate::Landed);
    assert_eq!(world.verdict_of("r1", upper), Some(Verdict::Approve));
}

#[test]
fn a_dispute_and_a_third_rejection_go_to_her_and_a_fourth_version_is_not_read() {
    let mut world = team(1, 0);
    let disputed = world.propose("bob", Quality::Buggy);
    world.run_for(minutes(1));
    world.comment("bob", disputed, "It is meant so.");
    let why = "r1: the author disputes a finding";
    assert_eq!(world.after_a_while(disputed), owner(why));

    let mut id = world.propose("ann", Quality::Buggy);
    for _ in 0..2 {
        assert_eq!(world.after_a_while(id), Fate::Open);
        id = world.revise(id, Quality::Buggy);
    }
    assert_eq!(
        world.after_a_while(id),
        owner("r1: 3 versions were rejected")
    );
    id = world.revise(id, Quality::Buggy);
    world.run_for(minutes(5));
    assert_eq!(
        world.notices(id),
        ["could not review: 3 versions were rejected"]
    );
}

#[test]
fn her_verdict_ends_a_reading() {
    for verdict in [Verdict::Approve, Verdict::Reject] {
        let mut world = team(1, 0);
        world.set_habit("r1", Habit::Slow);
        let id = world.propose("ann", Quality::Buggy);
        world.run_for(minutes(1));
        world.she_judges(id, verdict);
        world.run_for(minutes(30));
        assert_eq!(endings(&world.reviews(id)), [Ending::Ended]);
        assert_eq!(world.verdict_of("r1", id), None);
    }
}

const HABITS: [Habit; 8] = [
    Habit::Honest,
    Habit::Slow,
    Habit::ApprovesAll,
    Habit::RejectsAll,
    Habit::Hangs,
    Habit::Crashes,
    Habit::NoQuota,
    Habit::NoLogin,
];

fn take_random_step(world: &mut World, dice: &mut Dice) {
    let quality = dice.pick(&[Quality::Good, Quality::Good, Quality::Buggy, Quality::Huge]);
    let model = dice.pick(&world.setup.reviewer_names());
    let open = Vec::from_iter(world.changes.iter().copied().filter(|id| {
        let is_on_old_version = world
            .tally()
            .changes_below(*id)
            .any(|lower| world.tally().is_withdrawn(lower));
        !matches!(world.fate(*id), Fate::Landed | Fate::Withdrawn) && !is_on_old_version
    }));
    if open.is_empty() {
        world.propose("ann", quality);
        return;
    }
    let id = dice.pick(&open);
    match dice.below(9) {
        0 => drop(world.propose("ann", quality)),
        1 => drop(world.stack_on(id, quality)),
        2 => drop(world.revise(id, quality)),
        3 => world.comment("ann", id, "It is meant so."),
        4 if world.verdict_of(OWNER, id).is_none() => world.she_judges(id, Verdict::Approve),
        5 => world.set_habit(model.as_str(), dice.pick(&HABITS)),
        6 => drop(world.say(OWNER, vec![Notice::Pause(model).on(id)])),
        7 => world.machine.power.fail_after(Some(dice.below(4) as usize)),
        _ => drop(world.say(OWNER, vec![Notice::Resume(model).on(id)])),
    }
}

/// Fails if a model has read a version twice, or has judged one that she had judged.
fn check_readings(world: &World, id: EntryId) {
    let tally = world.tally();
    let reviews = reviews_of_version(tally, id);
    let place = |entry| tally.dag().find(entry).unwrap();
    let hers = reviews
        .iter()
        .find(|signed| signed.entry.member == name(OWNER));
    for model in world.setup.reviewer_names() {
        let mut runs = world.reviews(id);
        runs.retain(|run| {
            matches!(&run.work, Work::Review { id, .. } if id.reviewer == model)
                && matches!(run.end, Some((_, Ending::Result)))
        });
        assert!(runs.len() <= 1, "{model} has read {id} twice");
        if let Some(hers) = hers
            && let Some(own) = reviews.iter().find(|signed| signed.entry.member == model)
        {
            assert!(
                !tally
                    .dag()
                    .reaches(place(hers.entry.id), place(own.entry.id))
            );
        }
    }
}

/// Returns whether a change waits for no model: one rejects it or a change below it, or each has
/// judged it or named its cause.
fn is_past_models(world: &World, id: EntryId) -> bool {
    let tally = world.tally();
    let models = world.setup.reviewer_names();
    let is_rejected = |change| {
        let mut verdicts = models.iter().map(|model| tally.opinion(model, change));
        verdicts.any(|verdict| verdict == Some(Verdict::Reject))
    };
    tally.undecided_below(id).chain([id]).any(is_rejected)
        || models.iter().all(|model| {
            tally.opinion(model, id).is_some() || why_no_result(tally, id, model).is_some()
        })
}

#[test]
fn whatever_the_models_do_all_lands_with_her_and_nothing_without_her() {
    for seed in 0..schedule_count(2, 40) {
        let mut dice = Dice::new(seed);
        let mut world = team(1 + dice.below(2) as usize, seed);
        for _ in 0..25 {
            take_random_step(&mut world, &mut dice);
            world.run_for(Duration::from_secs(dice.below(90)));
        }
        world.machine.power.fail_after(None);
        for model in world.setup.reviewer_names() {
            world.say(OWNER, vec![Notice::Resume(model).on(world.changes[0])]);
        }
        world.run_for(minutes(120));

        let mut wanted = world.changes.clone();
        let tally = world.tally();
        wanted.retain(|id| {
            !tally
                .changes_below(*id)
                .chain([*id])
                .any(|own| tally.is_withdrawn(own))
        });
        for &id in &wanted {
            if world.verdict_of(OWNER, id).is_none() {
                assert_ne!(world.fate(id), Fate::Landed, "seed {seed}");
                assert!(
                    is_past_models(&world, id),
                    "seed {seed}: {}",
                    world.describe(id)
                );
            }
        }
        for &id in &wanted {
            if world.verdict_of(OWNER, id).is_none() {
                world.she_judges(id, Verdict::Approve);
            }
            assert_eq!(world.after_a_while(id), Fate::Landed, "seed {seed}");
            check_readings(&world, id);
        }
    }
}
