//! Changes that would break other clones.

use super::super::process::{ESCAPING, UNANSWERED};
use super::*;

#[test]
fn no_program_reads_a_hazard_until_the_owner_allows_it() {
    let mut world = usual_panel();
    let id = world.try_out("ann", ("Link", ESCAPING), Quality::Good);
    assert!(
        matches!(world.fate(id), Fate::Owner(why) if why.contains("leads out of the repository"))
    );
    world.say("bob", vec![review(id, Verdict::Approve)]);
    world.settle(id);
    assert!(world.reviews(id).is_empty());

    world.say(OWNER, vec![review(id, Verdict::Approve)]);
    assert_eq!(world.settle(id), Fate::Landed);
    assert!(!world.reviews(id).is_empty());
}

#[test]
fn a_change_waits_for_its_submodule_and_holds_up_no_other() {
    let mut world = usual_panel();
    let id = world.try_out("ann", ("Pointer", UNANSWERED), Quality::Good);
    assert!(world.reviews(id).is_empty() && world.notices(id).is_empty());
    let other = world.propose("bob", Quality::Good);
    assert_eq!(world.settle(other), Fate::Landed);
    assert_ne!(world.fate(id), Fate::Landed);
}
