//! The hearing of a dispute, and what a lazy author tries with it.

use super::*;

const DISPUTED: &str = "r1: the author disputes a finding";

/// Returns a panel in which only `r1` rejects a change, and that change.
fn rejected(habit: Habit, quality: Quality) -> (World, EntryId) {
    let mut world = panel(Setup {
        hears_disputes: true,
        has_stand_in: true,
        has_check: false,
        ..Setup::default()
    });
    world.set_habit("r1", habit);
    let id = propose_past_the_others(&mut world, |it| it.propose("ann", quality));
    (world, id)
}

fn propose_past_the_others(world: &mut World, act: impl FnOnce(&mut World) -> EntryId) -> EntryId {
    for other in ["r2", "r3"] {
        world.set_habit(other, Habit::ApprovesAll);
    }
    let id = act(world);
    assert_eq!(world.settle(id), Fate::Rejected);
    for other in ["r2", "r3"] {
        world.set_habit(other, Habit::Honest);
    }
    id
}

fn dispute(world: &mut World, id: EntryId) -> Fate {
    world.comment("ann", id, "That is no bug.");
    world.settle(id)
}

fn hearings(world: &World) -> usize {
    let runs = world.machine.runs.iter();
    runs.filter(|it| {
        matches!(
            it.work,
            Work::Review {
                kind: ReviewKind::Dispute(_),
                ..
            }
        )
    })
    .count()
}

#[test]
fn a_finding_that_all_refute_is_retracted_and_the_change_lands_without_the_owner() {
    let (mut world, id) = rejected(Habit::Mistaken, Quality::Good);
    assert_eq!(dispute(&mut world, id), Fate::Landed);
    assert_eq!(world.findings(id)[0].state, FindingState::Retracted);
    assert_eq!((world.reviews(id).len(), hearings(&world)), (6, 3));
}

#[test]
fn a_dispute_of_an_unchanged_replacement_counts_before_the_rejection_is_repeated() {
    let (mut world, first) = rejected(Habit::Mistaken, Quality::Good);
    let same = world.tally().ref_change(first).unwrap().clone();
    let again = world.submit("ann", same, Some(first));
    assert_eq!(dispute(&mut world, again), Fate::Landed);
}

#[test]
fn a_comment_on_a_revision_disputes_no_later_rejection() {
    let (mut world, first) = rejected(Habit::RejectsAll, Quality::Good);
    let second = world.revise(first, Quality::Good);
    world.comment("ann", second, "I have fixed it.");
    assert_eq!(world.settle(second), Fate::Rejected);
    assert_eq!(hearings(&world), 0);
}

#[test]
fn a_retraction_outlasts_a_crash_at_each_write_and_a_new_charter() {
    for writes in 0..12 {
        let (mut world, id) = rejected(Habit::Mistaken, Quality::Good);
        world.machine.power.fail_after(Some(writes));
        assert_eq!(dispute(&mut world, id), Fate::Landed, "{writes}");
    }
    let (mut world, id) = rejected(Habit::Mistaken, Quality::ForOwner);
    assert_eq!(dispute(&mut world, id), owner("r1: owner must approve it"));
    let same = world.tally().ref_change(id).unwrap().clone();
    world.restart();
    world.add_author();
    let again = world.submit("ann", same, Some(id));
    assert_eq!(world.settle(again), owner("r1: owner must approve it"));
}

#[test]
fn an_objector_that_gives_in_retracts_nothing_that_another_reviewer_upholds() {
    let (mut world, id) = rejected(Habit::GivesIn, Quality::Buggy);
    world.set_habit("r3", Habit::ApprovesAll);
    assert_eq!(
        dispute(&mut world, id),
        owner(&format!("{DISPUTED}, and r2 upholds it"))
    );
    let finding = &world.findings(id)[0];
    assert_eq!(
        (finding.state, finding.marks.len()),
        (FindingState::Open, 3)
    );
}

#[test]
fn a_finding_that_its_objector_upholds_goes_to_the_owner() {
    let (mut world, id) = rejected(Habit::RejectsAll, Quality::Good);
    assert_eq!(
        dispute(&mut world, id),
        owner(&format!("{DISPUTED}, and r1 upholds it"))
    );
}

#[test]
fn neither_more_comments_nor_a_restart_get_a_second_judgement() {
    let (mut world, id) = rejected(Habit::GivesIn, Quality::Buggy);
    world.set_habit("r3", Habit::Slow);
    dispute(&mut world, id);
    world.set_habit("r2", Habit::ApprovesAll);
    world.set_habit("r3", Habit::ApprovesAll);
    world.restart();
    assert_eq!(
        world.settle(id),
        owner(&format!("{DISPUTED}, and r2 upholds it"))
    );
    let before = hearings(&world);
    world.restart();
    assert!(matches!(dispute(&mut world, id), Fate::Owner(_)));
    assert_eq!(hearings(&world), before);
}

#[test]
fn a_second_dispute_after_a_revision_goes_to_the_owner_unheard() {
    let (mut world, first) = rejected(Habit::GivesIn, Quality::Buggy);
    dispute(&mut world, first);
    let second = propose_past_the_others(&mut world, |it| it.revise(first, Quality::Buggy));
    assert_eq!(
        dispute(&mut world, second),
        owner(&format!("{DISPUTED} again"))
    );
    assert_eq!(hearings(&world), 3);
}

#[test]
fn a_reviewer_without_quota_or_on_pause_leaves_the_dispute_to_the_owner_and_not_to_its_stand_in() {
    let (mut world, id) = rejected(Habit::Mistaken, Quality::Good);
    world.set_habit("r1", Habit::NoQuota);
    assert_eq!(
        dispute(&mut world, id),
        owner(&format!("{DISPUTED}, and r1 gave no judgement (no quota)"))
    );
    world.run_for(minutes(120));
    assert_eq!(hearings(&world), 3);

    let (mut world, id) = rejected(Habit::Mistaken, Quality::Good);
    world.comment(OWNER, id, &Notice::Pause(name("r2")).text());
    assert_eq!(
        dispute(&mut world, id),
        owner(&format!("{DISPUTED}, and r2 is paused"))
    );
}

#[test]
fn the_owner_is_told_of_an_upheld_finding_rather_than_of_a_paused_reviewer() {
    for (paused, upholder) in [("r2", "r3"), ("r3", "r2")] {
        let (mut world, id) = rejected(Habit::GivesIn, Quality::Buggy);
        world.comment(OWNER, id, &Notice::Pause(name(paused)).text());
        let why = format!("{DISPUTED}, and {upholder} upholds it");
        assert_eq!(dispute(&mut world, id), owner(&why));
    }
}

#[test]
fn one_reviewer_two_objectors_an_old_panel_and_a_stand_in_get_no_hearing() {
    for (reviewers, objectors, hears_disputes, has_stand_in) in [
        (1, 1, true, false),
        (3, 2, true, false),
        (3, 1, false, false),
        (3, 1, true, true),
    ] {
        let mut world = panel(Setup {
            reviewers,
            hears_disputes,
            has_stand_in,
            ..Setup::default()
        });
        for name in ["r1", "r2"].iter().take(objectors) {
            world.set_habit(
                name,
                if has_stand_in {
                    Habit::NoQuota
                } else {
                    Habit::Mistaken
                },
            );
        }
        world.machine.programs.stand_in = Habit::Mistaken;
        let id = world.propose("ann", Quality::Good);
        world.settle(id);
        assert_eq!(dispute(&mut world, id), owner(DISPUTED));
        assert_eq!(hearings(&world), 0);
    }
}

#[test]
fn a_hearing_waits_for_a_reviewer_that_still_reads() {
    let (mut world, _) = rejected(Habit::Mistaken, Quality::Good);
    world.set_habit("r2", Habit::Slow);
    world.set_habit("r3", Habit::ApprovesAll);
    let id = world.propose("ann", Quality::Buggy);
    world.settle(id);
    world.comment("ann", id, "That is no bug.");
    world.run_for(minutes(15));
    assert_eq!((world.fate(id), hearings(&world)), (owner(DISPUTED), 0));
}

#[test]
fn a_hearing_repeats_a_run_once_and_only_after_an_error_of_the_provider() {
    for (first, then, runs, lands) in [
        (Habit::Overloaded, Habit::Honest, 4, true),
        (Habit::Overloaded, Habit::Overloaded, 4, false),
        (Habit::Crashes, Habit::Honest, 3, false),
    ] {
        let (mut world, id) = rejected(Habit::Mistaken, Quality::Good);
        world.set_habit("r2", first);
        world.comment("ann", id, "That is no bug.");
        world.run_for(MOMENT);
        world.set_habit("r2", then);
        assert_eq!(world.settle(id) == Fate::Landed, lands, "{first:?}");
        assert_eq!(hearings(&world), runs, "{first:?}");
    }
}
