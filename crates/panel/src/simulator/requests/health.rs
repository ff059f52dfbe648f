//! Health is bad while a panel's own faults keep requests from being cleared, and good afterwards.

use std::time::Duration;

use git_quorum_forge::{CheckState, Error};

use super::world::{PROPOSER, World};
use crate::service::forge::MirrorCondition;
use crate::service::panel::readiness::assess;
use crate::service::state::{HealthStatus, Readiness};
use crate::simulator::panel::{Habit, minutes};

/// How long a fault can stay unnoticed: an idle poll, and one minute after the first failure.
const NOTICE_TIME: Duration = Duration::from_secs(140);

/// What keeps a single panel from clearing anything.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Fault {
    ExpiredToken,
    ReadOnlyToken,
    GitDenied,
    LockedBranch,
    /// All its reviewers behave like this.
    Reviewers(Habit),
}

pub(crate) const FAULTS: [Fault; 8] = [
    Fault::ExpiredToken,
    Fault::Reviewers(Habit::NoLogin),
    Fault::ReadOnlyToken,
    Fault::Reviewers(Habit::Crashes),
    Fault::GitDenied,
    Fault::Reviewers(Habit::NoQuota),
    Fault::Reviewers(Habit::NotInstalled),
    Fault::LockedBranch,
];

impl World {
    /// Returns the health of a running panel.
    pub(crate) fn health_of(&self, index: usize) -> Readiness {
        let panel = &self.panels[index];
        let running = panel.running.as_ref().unwrap();
        let tally = &panel.machine.disk.ledger.tally;
        assess(tally, &running.process.health, Some(&running.tasks.driver))
    }

    #[track_caller]
    pub(crate) fn assert_health(&self, index: usize, status: HealthStatus) {
        let health = self.health_of(index);
        assert_eq!(health.status, status, "panel {index}: {health}");
    }

    /// Checks a single panel after a time in which the schedule has changed nothing.
    pub(crate) fn check_health_after(&self, pause: Duration) {
        if self.site.outage.is_some()
            && self.panel().running.is_some()
            && pause > Duration::from_secs(70)
        {
            self.assert_health(0, HealthStatus::Failing);
        }
    }

    /// Lets a fault hold a new request up, and then ends the fault without a restart.
    pub(crate) fn check_health_through(&mut self, fault: Fault) {
        self.assert_health(0, HealthStatus::Healthy);
        self.set_fault(Some(fault));
        let number = self.open_good_request();
        let head = self.site.head(number);
        self.run_for(NOTICE_TIME);
        // The retries in between must not look like a recovery.
        for _ in 0..12 {
            assert!(!self.site.is_green(head), "{fault:?} holds nothing up");
            assert!(self.health_of(0).is_failing(), "{fault:?} is not noticed");
            self.run_for(Duration::from_secs(10));
        }
        self.set_fault(None);
        self.run_for(minutes(8));
        assert!(self.site.is_green(head), "{fault:?} does not end");
        self.assert_health(0, HealthStatus::Healthy);
    }

    /// Opens a request that conflicts with nothing, and whose CI passes.
    pub(crate) fn open_good_request(&mut self) -> u64 {
        self.site.first_run = Some(CheckState::Success);
        self.site.open(&format!("health{}:1", self.now), "good")
    }

    fn set_fault(&mut self, fault: Option<Fault>) {
        let site = &mut self.site;
        let panel = &mut self.panels[0];
        let habits = &mut panel.machine.programs.habits;
        match fault {
            Some(Fault::ExpiredToken) => site.outage = Some(Error::Unauthorized),
            Some(Fault::ReadOnlyToken) => site.refuses_writes_of = Some(PROPOSER),
            Some(Fault::GitDenied) => {
                let words = "denied".to_owned();
                site.git_outage = Some(MirrorCondition::Denied { words });
            }
            Some(Fault::LockedBranch) => panel.files.is_branch_locked = true,
            Some(Fault::Reviewers(habit)) => {
                habits.extend(panel.roster.reviewers.iter().map(|it| (it.clone(), habit)));
            }
            None => {
                site.outage = None;
                site.refuses_writes_of = None;
                site.git_outage = None;
                panel.files.is_branch_locked = false;
                habits.clear();
            }
        }
    }
}
