//! One story for each rule of the planner.

mod checks;
mod conflict_queue;
mod design;
mod directories;
mod disputes;
mod findings;
mod guards;
mod main_branch;
mod models;
mod queues;
mod recovery;
mod renewals;
mod retries;
mod reviewers;
mod reviews;
mod stand_ins;
mod team_settings;

use std::time::Duration;

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Overrule, Statement, Verdict, Withdraw};
use git_quorum_team::changes::checks::test_result::{TestedAs, test_results};
use git_quorum_team::changes::discussion::finding_state::{
    FindingState, TrackedFinding, findings_of,
};
use git_quorum_team::changes::messages::notice_format::Notice;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::runtime::events::EventKind;
use git_quorum_team::runtime::jobs::has_reported;

use super::ledger::{commit, name};
use super::process::{Ending, Run};
use super::programs::{Habit, Quality, Suite, TIME_LIMIT};
use super::promises::{check_repetitions, check_safety};
use super::world::{Fate, OWNER, Setup, TESTS, World, minutes, review};
use crate::service::panel::planner::{History, Priority, ReviewKind, Work, is_due};
use crate::service::restore::{Gap, gap};
use crate::service::state::ReviewerState;

/// Shorter than any job.
const MOMENT: Duration = Duration::from_secs(1);

/// The time of one job at most.
const JOB: Duration = Duration::from_secs(20);

/// Returns a panel that has tested the main branch.
fn panel(setup: Setup) -> World {
    let mut world = World::new(setup, 0);
    world.run_for(minutes(1));
    world
}

fn usual_panel() -> World {
    panel(Setup::default())
}

fn panel_without_tests(reviewers: usize) -> World {
    panel(Setup {
        reviewers,
        has_check: false,
        ..Setup::default()
    })
}

fn owner(why: &str) -> Fate {
    Fate::Owner(why.to_owned())
}

impl World {
    /// Lets five minutes pass, and returns what has become of a change.
    fn settle(&mut self, id: EntryId) -> Fate {
        self.run_for(minutes(5));
        check_safety(self);
        check_repetitions(self);
        self.fate(id)
    }

    fn reviews(&self, of: EntryId) -> Vec<&Run> {
        let runs = self.machine.runs.iter();
        runs.filter(|it| matches!(it.work, Work::Review { change, .. } if change == of))
            .collect()
    }

    fn reviews_by(&self, reviewer: &str) -> Vec<&Run> {
        let runs = self.machine.runs.iter();
        runs.filter(
            |it| matches!(&it.work, Work::Review { id, .. } if id.reviewer == name(reviewer)),
        )
        .collect()
    }

    /// Returns the runs of the check on the versions of a change.
    fn checks(&self, of: EntryId) -> Vec<&Run> {
        let (runs, tally) = (self.machine.runs.iter(), self.tally());
        runs.filter(
            |it| matches!(&it.work, Work::Check(id) if tally.first_version(id.proposal) == of),
        )
        .collect()
    }

    fn runs_on_main(&self) -> Vec<&Run> {
        let runs = self.machine.runs.iter();
        runs.filter(|it| matches!(it.work, Work::Main { .. }))
            .collect()
    }

    fn notices(&self, id: EntryId) -> Vec<String> {
        let tally = self.tally();
        let comments = tally.versions(id).flat_map(|it| tally.comments(it));
        comments.map(|(_, it)| it.text.clone()).collect()
    }

    fn findings(&self, id: EntryId) -> Vec<TrackedFinding> {
        findings_of(self.tally(), self.machine.disk.ledger.charter(), id)
    }

    fn events(&self) -> Vec<EventKind> {
        self.machine.events.iter().map(|it| it.kind).collect()
    }

    fn state_of(&self, reviewer: &str) -> ReviewerState {
        self.process.health[&name(reviewer)].state
    }

    fn withdraw(&mut self, proposal: EntryId) {
        self.say("ann", vec![Statement::Withdraw(Withdraw { proposal })]);
    }

    /// Returns the changes whose findings the first reviewer of a change got.
    fn earlier(&self, id: EntryId) -> Vec<EntryId> {
        match &self.reviews(id)[0].work {
            Work::Review { earlier, .. } => earlier.clone(),
            _ => unreachable!(),
        }
    }

    /// Proposes a change with this title and file, and lets it settle.
    fn try_out(&mut self, author: &str, (title, path): (&str, &str), quality: Quality) -> EntryId {
        let change = self.draft(title, path, quality);
        let id = self.submit(author, change, None);
        self.settle(id);
        id
    }
}

/// Returns the pauses between runs, in seconds.
fn pauses(runs: &[&Run]) -> Vec<i64> {
    let pairs = runs.windows(2);
    Vec::from_iter(pairs.map(|it| (it[1].started - it[0].end.unwrap().0) / 1000))
}

fn endings(runs: &[&Run]) -> Vec<Ending> {
    runs.iter().map(|it| it.end.unwrap().1).collect()
}

/// Returns a change whose early test runs while another change takes its slot.
fn overtaken(world: &mut World) -> EntryId {
    world.machine.programs.slowness = minutes(1);
    let id = world.propose("bob", Quality::Good);
    world.run_for(MOMENT);
    land_by_hand(world);
    id
}

fn land_by_hand(world: &mut World) {
    let id = world.propose("ann", Quality::Good);
    world.waive(id);
    world.approve_with_override(id);
    world.run_for(MOMENT);
    assert_eq!(world.fate(id), Fate::Landed);
}
