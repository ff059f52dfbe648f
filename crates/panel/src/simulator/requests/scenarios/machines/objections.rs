//! One reviewer of four objects.

use git_quorum_forge::CheckState::{Failure, Pending};

use super::super::super::panel::BUG;
use super::{WAIT, with_one_critic};
use crate::simulator::panel::{Habit, minutes};

#[test]
#[ignore = "takes long"]
fn the_slowest_reviewer_stops_a_request() {
    let mut world = with_one_critic(3);
    world.set_habit_of(3, Habit::Slow);
    world.set_wait(minutes(12));
    let number = world.site.open("a:1", BUG);
    world.run_for(minutes(11));
    world.expect(number, Failure, "objections of m4");
    assert!(!world.was_ever_green(number));
}

#[test]
#[ignore = "takes long"]
fn a_rejection_after_the_wait_ends_the_clearance_and_its_machine_is_awaited_again() {
    let mut world = with_one_critic(3);
    world.set_habit_of(3, Habit::Slow);
    let number = world.site.open("a:1", BUG);
    world.excused.insert(number);
    world.time_until(|it| it.is_green(number));
    let id = world.only_proposal(number);
    assert!(world.time_to_clear("b:1") >= WAIT);
    world.wait();
    world.expect(number, Failure, "objections of m4");
    assert!(world.is_revoked(id));
}

#[test]
#[ignore = "takes long"]
fn an_absent_objector_is_overruled_only_while_the_command_stands() {
    let mut world = with_one_critic(3);
    let number = world.site.open("a:1", BUG);
    world.wait();
    world.panels[3].stop();
    world.run_for(WAIT);
    world.expect(number, Failure, "objections of m4");
    let command = world.give_command(number, "accept").unwrap();
    world.run_for(WAIT);
    world.expect_green(number);
    world.assert_summary(
        number,
        "**Accepted by bea over the objection of m4:** We fix it later.",
    );
    world.site.delete_post(command);
    world.wait();
    world.expect(number, Failure, "objections of m4");
    world.check_machines();
}

#[test]
#[ignore = "takes long"]
fn a_fix_that_the_objector_never_reads_needs_a_maintainer() {
    let mut world = with_one_critic(3);
    let number = world.site.open("a:1", BUG);
    world.wait();
    world.panels[3].stop();
    world.site.push(number, "a:1", "good");
    world.run_for(WAIT);
    world.expect(number, Pending, "A maintainer must decide");
    world.assert_summary(number, "m4 has rejected an earlier version");
    world.give_command(number, "dismiss").unwrap();
    world.expect_green(number);

    world.set_habit_of(3, Habit::RejectsAll);
    world.panels[3].restart();
    world.wait();
    world.expect(number, Failure, "objections of m4");
    world.give_command(number, "accept").unwrap();
    world.expect_green(number);
    world.check_machines();
}
