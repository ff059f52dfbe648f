//! What a panel does next (`ledger-spec/steps.md`, "Panels").
//!
//! The planner compares a [`Situation`] with the results of its jobs, and returns a [`Plan`]. It
//! knows no file, thread or clock, so the simulator runs it too. Everything that must outlast a
//! crash is in the situation: a new planner loses only running jobs, pauses and turns.

mod attempts;
mod change_queue;
mod checks;
mod contender;
mod design;
mod disputes;
mod history;
mod kept_findings;
mod load;
mod main_checks;
mod order;
mod plan;
mod referral;
mod rejections;
mod remembered;
mod review_text;
mod reviews;
mod situation;
mod turns;

use attempts::Attempts;
use checks::Checks;
pub(crate) use checks::candidates_for_landing;
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
pub(crate) use history::History;
pub(crate) use kept_findings::kept_findings;
pub(crate) use load::{Load, Priority};
use main_checks::MainChecks;
pub(crate) use main_checks::checks_with_commands;
pub(crate) use order::order_changes;
use plan::Planning;
#[cfg(all(test, feature = "ci"))]
pub(crate) use plan::ReviewId;
pub(crate) use plan::{JobId, JobResult, NewJob, Plan, ReviewKind, Work, is_due, pause_after_step};
pub(crate) use situation::{
    Guard, MainBranch, OpenChange, Roster, Situation, TestEnvironment, Tester, budget_holder,
    was_merged_before,
};

use turns::Turns;

use crate::service::state::{MainCheck, ReviewerHealth};

/// The jobs of a panel, and their results.
pub(crate) struct Planner {
    roster: Roster,
    attempts: Attempts,
    turns: Turns,
    checks: Checks,
    main: MainChecks,
}

impl Planner {
    pub(crate) fn new(roster: Roster) -> Self {
        Self {
            roster,
            attempts: Attempts::default(),
            turns: Turns::default(),
            checks: Checks::default(),
            main: MainChecks::default(),
        }
    }

    /// Ends and grants the turns that the next plan respects. `overlap` says whether two changes edit
    /// the same lines. That takes merges, so it is only called for a waiter and those ahead of it.
    pub(crate) fn take_turns(
        &mut self,
        situation: &Situation<'_>,
        overlap: impl FnMut(EntryId, EntryId) -> bool,
    ) {
        let unchecked = self.checks.unchecked_changes(situation.tally);
        self.turns
            .advance(situation, &self.roster, &unchecked, overlap);
    }

    /// Takes the `results` of the jobs that have ended, and returns what to do now. `load` counts the
    /// jobs of all panels. Jobs for a landing come first, and then the oldest change.
    pub(crate) fn plan(
        &mut self,
        situation: &Situation<'_>,
        load: Load,
        results: Vec<JobResult>,
    ) -> Plan {
        let mut planning = Planning::new(situation, &self.roster, load);
        for result in results {
            match result {
                JobResult::Review(id, result) => self.attempts.finish(&planning, &id, result),
                JobResult::Check(id, result) => {
                    self.main.observe(situation.tally, &id, &result);
                    self.checks.finish(&planning, &id, result);
                }
                JobResult::Main(check, result) => {
                    self.checks.observe(&result);
                    self.main.finish(&mut planning, &check, result);
                }
            }
        }
        planning.tests = Vec::from_iter(self.checks.running().chain(self.main.running()).cloned());
        let rejected = rejections::unsettled(&planning);
        self.attempts.end_unwanted(&mut planning, &rejected);
        if self.roster.reads_first {
            for change in &situation.changes {
                reviews::advance_for_team(&mut planning, &mut self.attempts, change);
            }
        } else {
            self.turns.announce(&mut planning);
            change_queue::plan_renewals(&mut planning);
            self.checks.end_unwanted(&mut planning);
            self.checks.report(&mut planning);
            self.checks.test_again(&mut planning);
            self.checks.test_for_landing(&mut planning);
            for change in &situation.changes {
                let tests = self.checks.test_early(&mut planning, change);
                reviews::advance(&mut planning, &mut self.attempts, change, tests);
            }
        }
        for rejection in rejected {
            rejections::advance(&mut planning, &mut self.attempts, rejection);
        }
        reviews::retry(&mut planning, &mut self.attempts);
        self.main.advance(&mut planning);
        planning.plan
    }

    /// Returns how a reviewer is doing. The planner does not know its usage.
    pub(crate) fn reviewer_health(
        &self,
        situation: &Situation<'_>,
        name: &MemberName,
    ) -> ReviewerHealth {
        let has_stand_in = self.roster.with_stand_in.contains(name);
        self.attempts.health(situation, name, has_stand_in)
    }

    /// Returns why checks get no result, while a change waits for one.
    pub(crate) fn obstacle_to_checks(&self) -> Option<&str> {
        self.checks.obstacle()
    }

    /// Returns the known results of checks on the main branch.
    pub(crate) fn results_on_main(&self) -> impl Iterator<Item = &MainCheck> {
        self.main.results()
    }
}
