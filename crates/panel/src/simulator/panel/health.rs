//! Health is bad while a panel's reviewers keep changes from landing, and good afterwards.

use git_quorum_team::changes::messages::notice_format::Notice;

use super::programs::{Habit, Quality};
use super::world::{AUTHORS, Fate, OWNER, Setup, World, minutes};
use crate::service::panel::readiness::assess;
use crate::service::state::{HealthStatus, Readiness};

impl World {
    fn health(&self) -> Readiness {
        assess(self.tally(), &self.process.health, None)
    }

    /// Lets all reviewers fail on a new change, and then repairs them without a restart.
    pub(super) fn check_health_through(&mut self, fault: Habit) {
        // A spent budget and a pause are the owner's own choice, so she ends them first.
        if self.setup.reviews_per_day < Setup::default().reviews_per_day {
            self.setup.reviews_per_day = u32::MAX;
            self.restart();
        }
        for reviewer in self.setup.reviewer_names() {
            self.comment(OWNER, self.changes[0], &Notice::Resume(reviewer).text());
        }
        self.check_recovery();
        self.set_all_habits(fault);
        let held = self.propose(AUTHORS[0], Quality::Good);
        self.run_for(minutes(5));
        assert_ne!(self.fate(held), Fate::Landed);
        assert!(self.health().is_failing(), "{fault:?} is not noticed");
        self.check_recovery();
    }

    fn check_recovery(&mut self) {
        self.set_all_habits(Habit::Honest);
        self.run_for(minutes(5 * 60));
        let id = self.propose(AUTHORS[1], Quality::Good);
        self.run_for(minutes(30));
        assert_eq!(self.fate(id), Fate::Landed);
        assert_eq!(self.health(), Readiness::of(HealthStatus::Healthy));
    }

    fn set_all_habits(&mut self, habit: Habit) {
        self.machine.programs.stand_in = habit;
        for reviewer in self.setup.reviewer_names() {
            self.set_habit(reviewer.as_str(), habit);
        }
    }
}
