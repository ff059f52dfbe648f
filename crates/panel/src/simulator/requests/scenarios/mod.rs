//! One story for each rule. Most end with a check of all promises.

mod branches;
mod budget;
mod ci;
mod commands;
mod ending_approvals;
mod expected_ci;
mod failures;
mod health;
mod help;
mod intake;
mod liar;
mod liveness;
mod local;
mod machines;
mod maintainers;
mod merged;
mod merging;
mod objections;
mod observations;
mod page;
mod publishing;
mod recovery;
mod versions;

use std::time::Duration;

use git_quorum_core::id::EntryId;
use git_quorum_forge::CheckState;
use git_quorum_repository::backoff::time_between;
use git_quorum_team::Code;
use git_quorum_team::changes::versions::notices::needs_person;

use super::world::{Setup, World};
use crate::simulator::forge::page::Page;
use crate::simulator::panel::{Habit, minutes, name};

/// Returns a panel of three voters that has read its forge.
fn world() -> World {
    world_with(Setup::default())
}

/// The same with a fourth voter, so that q is 3 and f is 1.
fn world_with_liar() -> World {
    world_with(Setup {
        has_liar: true,
        ..Setup::default()
    })
}

/// The same as `start` makes it with two maintainers. Only `r1` finds bugs.
fn team() -> World {
    let mut world = world_with(Setup {
        has_objections: true,
        has_maintainers: true,
        ..Setup::default()
    });
    for reviewer in ["r2", "r3"] {
        world.set_habit(reviewer, Habit::ApprovesAll);
    }
    world
}

fn world_with(setup: Setup) -> World {
    let mut world = World::new(setup);
    world.run_for(minutes(1));
    world
}

impl World {
    /// Gives the panel time for a poll, a review, and all that follows.
    fn wait(&mut self) {
        self.run_for(minutes(2));
    }

    /// Lets time pass until a condition holds, and returns how much.
    #[track_caller]
    fn time_until(&mut self, condition: impl Fn(&Self) -> bool) -> Duration {
        let start = self.now;
        while !condition(self) {
            assert!(
                time_between(start, self.now) < minutes(10),
                "it never happens"
            );
            self.run_for(Duration::from_millis(250));
        }
        time_between(start, self.now)
    }

    /// Opens a request that changes one line, and waits until it is green.
    #[track_caller]
    fn cleared(&mut self, line: &str) -> u64 {
        let number = self.site.open(line, "good");
        self.expect_green(number);
        number
    }

    /// Waits, and asserts the state of a request's status and a part of its text.
    #[track_caller]
    fn expect(&mut self, number: u64, state: CheckState, text: &str) {
        self.wait();
        let status = self.site.status(self.site.head(number));
        let is_right = status.is_some_and(|it| it.state == state && it.description.contains(text));
        assert!(is_right, "#{number} has {status:?}");
    }

    #[track_caller]
    fn expect_green(&mut self, number: u64) {
        self.expect(number, CheckState::Success, "Cleared by ");
    }

    /// Returns the only proposal of a request.
    #[track_caller]
    fn only_proposal(&self, number: u64) -> EntryId {
        let proposals = self.proposals(number);
        assert_eq!(proposals.len(), 1, "#{number} has {proposals:?}");
        proposals[0]
    }

    fn is_revoked(&self, id: EntryId) -> bool {
        let tally = self.tally();
        tally.are_from_least_quorum(tally.revocations(id))
    }

    /// Asserts that a request has one proposal, which nobody has withdrawn or revoked.
    #[track_caller]
    fn assert_undisturbed(&self, number: u64) {
        let id = self.only_proposal(number);
        assert!(!self.tally().is_withdrawn(id));
        assert_eq!(self.tally().revocations(id).len(), 0);
    }

    /// Asserts that the last proposal of a request is left to the owner for this reason.
    #[track_caller]
    fn assert_needs_owner(&self, number: u64, text: &str) {
        let why = needs_person(self.tally(), self.proposals(number).pop().unwrap());
        assert!(why.as_ref().is_some_and(|it| it.contains(text)), "{why:?}");
    }

    /// Restarts the panel with programs for only these of its voters.
    fn set_reviewers(&mut self, reviewers: &[&str]) {
        self.panels[0].roster.reviewers = reviewers.iter().copied().map(name).collect();
        self.restart();
    }

    fn set_habit(&mut self, reviewer: &str, habit: Habit) {
        self.panels[0]
            .machine
            .programs
            .habits
            .insert(name(reviewer), habit);
    }

    fn page(&self, number: u64) -> &Page {
        &self.site.pulls[&number].page
    }

    /// Opens a request with a bug, and waits until it is red.
    #[track_caller]
    fn with_bug(&mut self, line: &str) -> u64 {
        let number = self.site.open(line, super::panel::BUG);
        self.expect(number, CheckState::Failure, "objections of r1");
        number
    }

    #[track_caller]
    fn assert_summary(&self, number: u64, words: &str) {
        let summary = &self.page(number).summary().body;
        assert!(summary.contains(words), "{summary}");
    }

    /// Waits, and asserts a part of the panel's last answer.
    #[track_caller]
    fn expect_answer(&mut self, number: u64, words: &str) {
        self.wait();
        let answers = self.page(number).answers();
        assert!(
            answers.last().is_some_and(|it| it.contains(words)),
            "{answers:#?}"
        );
    }

    fn error_codes(&self) -> Vec<Code> {
        self.panel()
            .tasks()
            .errors
            .iter()
            .map(|it| it.code)
            .collect()
    }

    fn gaps(&self) -> usize {
        self.branch().open_gaps().len()
    }
}
