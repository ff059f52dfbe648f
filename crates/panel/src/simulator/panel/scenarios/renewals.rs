//! Which changes a panel renews for authors who only wait, and when.

use super::*;

fn panel_with_passive_authors() -> World {
    let mut world = usual_panel();
    world.authors_wait = false;
    world
}

#[test]
fn a_change_under_review_is_renewed_once_when_it_is_approved() {
    let mut world = panel_with_passive_authors();
    let id = overtaken(&mut world);
    land_by_hand(&mut world);
    land_by_hand(&mut world);
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(world.tally().versions(id).count(), 2);
    let approved = world.reviews(id).iter().map(|it| it.end.unwrap().0).max();
    assert_eq!(Some(world.checks(id)[1].started), approved);
}

#[test]
fn a_change_leaves_a_red_base_behind() {
    let mut world = panel_with_passive_authors();
    world.machine.programs.suite = Suite::Red;
    let id = world.propose("bob", Quality::Good);
    assert_eq!(world.settle(id), Fate::Unchecked);
    world.machine.programs.suite = Suite::Sound;
    land_by_hand(&mut world);
    assert_eq!(world.tally().versions(id).count(), 2);
    assert_eq!(world.settle(id), Fate::Landed);
}

#[test]
fn a_change_is_renewed_for_a_check_that_comes_before_its_reviews() {
    let mut world = panel_with_passive_authors();
    world.edit_charter(CharterEdit::ReviewAfter(vec![name(TESTS)]));
    let id = overtaken(&mut world);
    assert_eq!(world.tally().versions(id).count(), 2);
    assert_eq!(world.settle(id), Fate::Landed);
}

#[test]
fn a_change_is_renewed_under_a_charter_with_another_check() {
    let mut world = panel_with_passive_authors();
    let id = overtaken(&mut world);
    assert_eq!(world.tally().versions(id).count(), 1);
    world.add_check("lint");
    assert_eq!(world.tally().versions(id).count(), 2);
    assert_eq!(world.settle(id), Fate::Landed);
}
