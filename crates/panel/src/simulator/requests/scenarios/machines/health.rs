//! What each machine says about its own health, and about the others.

use super::super::super::world::World;
use super::{MACHINES, WAIT, four_machines};
use crate::service::state::HealthStatus::{Degraded, Failing, Healthy};
use crate::simulator::panel::{Habit, minutes};

impl World {
    /// Has two machines miss a new request, and then come back. `observer` is an honest third one.
    pub(super) fn check_health_through_loss(&mut self, observer: usize, lost: [usize; 2]) {
        let before = self.health_of(observer);
        assert!(!before.is_failing(), "{before}");
        for index in lost {
            self.panels[index].stop();
        }
        let number = self.open_good_request();
        self.run_for(WAIT + minutes(3));
        assert!(!self.is_green(number));
        self.assert_health(observer, Failing);
        let text = self.health_of(observer).to_string();
        for index in lost {
            assert!(text.contains(MACHINES[index]), "{text}");
            self.panels[index].restart();
        }
        self.time_until(|it| !it.health_of(observer).is_failing());
    }
}

#[test]
#[ignore = "takes long"]
fn a_machine_whose_reviewer_fails_is_down_until_it_reviews_again() {
    let mut world = four_machines();
    assert_eq!(world.health_of(0).spare_machines, Some(1));
    world.set_habit_of(3, Habit::NoLogin);
    world.time_to_clear("a:1");
    world.assert_health(3, Failing);
    world.assert_health(0, Degraded);
    assert_eq!(world.health_of(0).spare_machines, Some(0));
    world.set_habit_of(3, Habit::Honest);
    world.panels[3].restart();
    world.wait();
    for index in 0..4 {
        world.assert_health(index, Healthy);
    }
}

#[test]
#[ignore = "takes long"]
fn two_failing_reviewers_lose_the_quorum_although_their_machines_sign() {
    let mut world = four_machines();
    world.set_habit_of(2, Habit::Crashes);
    world.set_habit_of(3, Habit::Hangs);
    world.open_good_request();
    world.run_for(WAIT + minutes(3));
    world.assert_health(0, Failing);
    world.assert_health(1, Failing);
}

#[test]
#[ignore = "takes long"]
fn the_only_survivor_learns_of_a_return_without_a_further_request() {
    let mut world = four_machines();
    for panel in &mut world.panels[1..] {
        panel.stop();
    }
    let number = world.open_good_request();
    world.run_for(WAIT + minutes(3));
    world
        .site
        .set_state(number, git_quorum_forge::RequestState::Closed);
    world.wait();
    world.assert_health(0, Failing);
    world.check_machines();
    world.assert_health(0, Healthy);
}
