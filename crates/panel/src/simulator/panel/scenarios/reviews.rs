//! Verdicts, revisions, and what is left to the owner.

use super::*;

#[test]
fn a_rejection_is_signed_at_once_and_holds_all_approvals() {
    let mut world = usual_panel();
    world.set_habit("r1", Habit::ApprovesAll);
    world.set_habit("r2", Habit::Slow);
    let id = world.propose("ann", Quality::Buggy);
    assert_eq!(world.settle(id), Fate::Rejected);
    world.run_for(minutes(30));
    assert_eq!(world.tally().opinion(&name("r1"), id), None);
    assert_eq!(world.reviews(id).len(), 3);
}

#[test]
fn the_same_change_again_gets_the_same_verdict_also_after_a_restart() {
    let mut world = usual_panel();
    let first = world.propose("ann", Quality::Buggy);
    world.settle(first);
    world.restart();
    world.machine.programs.qualities.clear();
    let same = world.tally().ref_change(first).unwrap().clone();
    let again = world.submit("bob", same, None);
    assert_eq!(world.settle(again), Fate::Rejected);
    assert_eq!(world.reviews(again).len(), 0);
}

#[test]
fn a_revision_is_read_with_the_earlier_findings_and_lands() {
    for is_confined in [true, false] {
        let mut world = panel(Setup {
            is_confined,
            ..Setup::default()
        });
        let first = world.propose("ann", Quality::Buggy);
        world.settle(first);
        let second = world.revise(first, Quality::Good);
        assert_eq!(world.settle(second), Fate::Landed);
        assert_eq!(world.earlier(second), [first]);
    }
}

#[test]
fn after_three_rejected_versions_the_owner_decides_with_and_without_replaces() {
    for replaces in [true, false] {
        let mut world = usual_panel();
        let mut id = world.try_out("ann", ("Work", "f"), Quality::Buggy);
        for version in 2..=4 {
            assert_eq!(world.fate(id) == Fate::Rejected, version < 4);
            world.try_out("ann", ("Other work", "g"), Quality::Good);
            let change = world.draft("Work", "f", Quality::Buggy);
            id = world.submit("ann", change, replaces.then_some(id));
            world.settle(id);
        }
        assert_eq!(world.fate(id), owner("r1: 3 versions were rejected"));
        assert_eq!(world.reviews(id).len(), 0);
    }
}

#[test]
fn a_rejected_version_counts_once_however_often_it_is_rebased() {
    let mut world = panel_without_tests(2);
    let mut id = world.try_out("ann", ("Work", "f"), Quality::Buggy);
    let content = world.tally().ref_change(id).unwrap().change;
    for _ in 0..3 {
        world.try_out("bob", ("Other work", "g"), Quality::Good);
        let mut rebased = world.draft("Work", "f", Quality::Buggy);
        rebased.change = content;
        id = world.submit("ann", rebased, Some(id));
        assert_eq!(world.settle(id), Fate::Rejected);
    }
    let fixed = world.revise(id, Quality::Good);
    assert_eq!(world.settle(fixed), Fate::Landed);
}

#[test]
fn only_rejected_versions_of_the_same_unfinished_work_count() {
    let mut world = panel_without_tests(3);
    let mut id = world.propose("ann", Quality::Good);
    for _ in 0..3 {
        id = world.revise(id, Quality::Good);
    }
    assert_eq!(world.settle(id), Fate::Landed);
    // The same title twice, with a landing after two rejections each time.
    for quality in [Quality::Buggy, Quality::Buggy, Quality::Good].repeat(2) {
        id = world.try_out("ann", ("Tidy", "f"), quality);
    }
    assert_eq!(world.fate(id), Fate::Landed);
    let other_file = world.try_out("ann", ("Tidy", "g"), Quality::Buggy);
    assert_eq!(world.earlier(other_file), []);
    for title in ["One", "Two", "Three", "Five", "Six"] {
        world.try_out("bob", (title, "f"), Quality::Buggy);
    }
    let related = world.try_out("bob", ("Four", "f"), Quality::Good);
    assert_eq!(world.earlier(related).len(), 4);
}

#[test]
fn a_dispute_goes_to_the_owner_and_her_rejection_back_to_the_author() {
    let mut world = panel_without_tests(3);
    let id = world.propose("ann", Quality::Buggy);
    assert_eq!(world.settle(id), Fate::Rejected);
    world.comment("ann", id, "That is no bug.");
    let Fate::Owner(why) = world.settle(id) else {
        panic!("the owner is not asked");
    };
    assert!(why.ends_with("the author disputes a finding"));
    world.say(OWNER, vec![review(id, Verdict::Reject)]);
    assert_eq!(world.settle(id), Fate::Rejected);
}

#[test]
fn an_override_lands_a_disputed_change_and_the_owner_is_not_asked_again() {
    let mut world = panel_without_tests(3);
    let id = world.propose("ann", Quality::Buggy);
    world.settle(id);
    world.comment("ann", id, "That is no bug.");
    world.settle(id);
    world.approve_with_override(id);
    assert_eq!(world.settle(id), Fate::Landed);
    assert_eq!(world.notices(id).len(), 2);
}

#[test]
fn a_charter_and_a_huge_change_wait_for_the_owner_and_stop_nothing_else() {
    let mut world = usual_panel();
    let charter = world.propose_charter("ann");
    let [huge, good] = [Quality::Huge, Quality::Good].map(|it| world.propose("ann", it));
    world.run_for(minutes(60));
    assert_eq!(world.fate(good), Fate::Landed);
    assert_eq!(
        world.fate(charter),
        owner("r1: programs never judge a charter")
    );
    let why = "r1: the change is too large for a program: it";
    assert_eq!(world.fate(huge), owner(why));
    assert_eq!(world.reviews(huge).len(), 3);
    let own = world.propose_charter(OWNER);
    world.approve_with_override(own);
    assert_eq!(world.settle(own), Fate::Landed);
    assert_eq!(world.notices(own), [""; 0]);
}

#[test]
fn the_owner_is_asked_when_only_her_approval_is_missing_whatever_else_is_not_done() {
    let mut world = panel(Setup {
        is_confined: false,
        ..Setup::default()
    });
    world.machine.programs.suite = Suite::CannotStart;
    let id = world.propose("ann", Quality::ForOwner);
    world.comment(OWNER, id, &Notice::Pause(name("r3")).text());
    assert_eq!(world.settle(id), owner("r3: owner must approve it"));
}

#[test]
fn a_review_signed_by_hand_comes_before_the_verdict_of_the_program() {
    for objections in [true, false] {
        let mut world = panel_without_tests(3);
        if !objections {
            world.edit_charter(CharterEdit::Objections(false));
        }
        let held = world.propose("ann", Quality::Good);
        world.say("r1", vec![review(held, Verdict::Reject)]);
        world.settle(held);
        assert_eq!(world.reviews(held).len(), 0);

        world.set_habit("r1", Habit::RejectsAll);
        let id = world.propose("ann", Quality::Good);
        world.settle(id);
        world.say("r1", vec![review(id, Verdict::Approve)]);
        world.run_for(minutes(5));
        assert_eq!(world.fate(id), Fate::Landed);
    }
}

#[test]
fn a_rejection_that_is_overruled_holds_no_approval_back() {
    let mut world = panel_without_tests(4);
    world.set_habit("r1", Habit::RejectsAll);
    let id = world.propose("ann", Quality::Good);
    world.settle(id);
    for voter in ["r2", "r3"] {
        let overrule = Statement::Overrule(Overrule {
            member: name("r1"),
            proposal: id,
        });
        world.say(voter, vec![review(id, Verdict::Approve), overrule]);
    }
    world.run_for(minutes(5));
    assert_eq!(world.fate(id), Fate::Landed);
}

#[test]
fn a_program_does_not_approve_again_because_somebody_else_objects() {
    let mut world = panel_without_tests(4);
    world.setup.reviewers = 2;
    world.restart();
    let id = world.propose("ann", Quality::Good);
    world.settle(id);
    world.say("r4", vec![review(id, Verdict::Reject)]);
    let entries = world.machine.disk.ledger.len();
    assert_eq!(world.settle(id), Fate::Rejected);
    assert_eq!(world.machine.disk.ledger.len(), entries);
}

#[test]
fn reviews_keep_the_order_of_the_charter() {
    for (has_secrets, is_confined, has_check) in [
        (true, true, true),
        (false, false, true),
        (false, true, false),
    ] {
        let mut world = panel(Setup {
            has_secrets,
            is_confined,
            reviewers_test: true,
            ..Setup::default()
        });
        world.edit_charter(CharterEdit::ReviewAfter(vec![name(OWNER)]));
        if !has_check {
            world.edit_charter(CharterEdit::Drop(name(TESTS)));
            world.setup.has_check = false;
        }
        let id = world.propose("ann", Quality::ForOwner);
        if !is_confined {
            world.waive(id);
        }
        world.settle(id);
        assert_eq!((world.checks(id).len(), world.reviews(id).len()), (0, 0));
        world.say(OWNER, vec![review(id, Verdict::Approve)]);
        assert_eq!(world.settle(id), Fate::Landed);
    }
}
