//! A member's watcher, and the agent that reviews beside it.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Slot, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::backoff::time_between;
use git_quorum_repository::store::holds_first_versions;
use git_quorum_team::changes::agenda::authors_in_turn::AuthorsInTurn;
use git_quorum_team::changes::discussion::former_members::is_closed_now;
use git_quorum_team::changes::signing::draft::append_proposal;
use git_quorum_team::changes::versions::open::{can_go_on, is_pending};
use git_quorum_team::runtime::events::Event;
use git_quorum_team::runtime::jobs::schedule::{Attempt, Schedule, Tester};
use git_quorum_team::runtime::jobs::turns::Turns;
use git_quorum_team::runtime::tick::{Merges as _, Node};
use git_quorum_team::session::watch_mark::CheckOf;
use git_quorum_team::{Result, Workspace as _};

use super::work::{self, Work, is_decided, open_slot, report, say};
use crate::simulator::panel::{Desk, NoRemote, SimWriter, review};

/// What a watcher keeps between its ticks.
#[derive(Default)]
pub(crate) struct Machine {
    turns: Turns,
    job: Option<Job>,
    /// How many runs of the tests it has begun.
    pub runs: usize,
    /// How much longer its runs take until one has ended, in milliseconds.
    pub cold_start: i64,
}

struct Job {
    attempt: Attempt,
    /// When its first run ends, and when all of them have.
    first_ends: i64,
    ends: i64,
    passes: bool,
}

/// A machine of its own that confines the tests, as in the README.
struct Confined;

impl Tester for Confined {
    fn runs_unapproved(&self) -> bool {
        true
    }

    fn is_machine_busy(&self) -> bool {
        false
    }

    fn is_paused(&self, _: &CheckOf) -> bool {
        false
    }

    fn verify(&mut self, _: EntryId) -> Result<bool> {
        Ok(true)
    }
}

/// A watcher during one tick.
pub(crate) struct Watcher<'a> {
    pub writer: &'a mut SimWriter,
    pub machine: &'a mut Machine,
    pub now: i64,
}

impl Watcher<'_> {
    fn start(&mut self, check: &CheckOf) {
        let tally = self.writer.workspace().tally();
        let (time, passes) = work::test(tally, check.0);
        // After a failure, the tests run on the branch, and then once more.
        let further = if passes { 0 } else { 2 * work::RUN };
        let first_ends = self.now + self.machine.cold_start + time;
        self.machine.runs += 1;
        self.machine.job = Some(Job {
            attempt: Attempt::new(tally, self.writer.member(), check, self.now),
            first_ends,
            ends: first_ends + further,
            passes,
        });
    }

    fn report_ended_job(&mut self) {
        let Some(job) = self.machine.job.take_if(|job| job.ends <= self.now) else {
            return;
        };
        let Attempt { id, since, .. } = job.attempt;
        say(self.writer, report(id.proposal, job.passes));
        self.machine.cold_start = 0;
        if job.passes {
            self.machine
                .turns
                .record_run(&id.check, time_between(since, self.now));
        } else {
            self.machine.runs += 2;
        }
    }

    /// Does what version 0.7.0 does, at its most eager. It reads no notice, so it puts any change
    /// into a batch, and ends no slow run. It renews all its unapproved changes.
    pub(crate) fn tick_as_released(&mut self) -> Result<()> {
        let tally = self.writer.workspace().tally();
        self.machine
            .job
            .take_if(|job| !is_pending(tally, job.attempt.id.proposal));
        self.report_ended_job();
        self.writer.finish(&[])?;
        let tally = self.tally().clone();
        let slot = open_slot(&tally);
        let mut is_free =
            !self.writer.is_under_vote(&slot) && !self.writer.yield_to_checks(&slot)?;
        let parts = tally.candidates_for_batch(&slot);
        if is_free && parts.len() > 1 && self.writer.is_turn_for_batch(&slot)? {
            let batch = self.writer.workspace().batch(&parts, &slot)?;
            append_proposal(self.writer, batch.unwrap(), None)?;
            is_free = false;
        }
        for id in open_changes(&tally) {
            if tally.proposal(id).unwrap().author == *self.writer.member()
                && tally.slot_for_renewal(id).is_some()
                && tally.renewals_by_others(id).is_empty()
                && (is_free || !tally.is_reviewed(id))
            {
                let (renewal, _) = self.writer.workspace().renewal(id, &slot)?.unwrap();
                append_proposal(self.writer, renewal, None)?;
                is_free &= !tally.is_reviewed(id);
            }
        }
        let mut candidates = tally.order_of_checks(&slot);
        candidates.retain(|it| it.meets_approval_rule());
        let check = tally.next_check(&candidates, self.writer.member(), |_, _| Some(usize::MAX));
        if let (None, Some(check)) = (&self.machine.job, check) {
            self.start(&check);
        }
        Ok(())
    }
}

impl Node for Watcher<'_> {
    type Workspace = Desk;
    type Remote = NoRemote;

    fn sync(&mut self, _: bool) -> Result<bool> {
        Ok(true)
    }

    fn writer(&mut self) -> Option<&mut SimWriter> {
        Some(self.writer)
    }

    fn tally(&self) -> &Tally {
        self.writer.workspace().tally()
    }

    fn collect_jobs(&mut self) -> Result<Vec<Event>> {
        if let Some(job) = &mut self.machine.job {
            job.attempt.has_failed = !job.passes && job.first_ends <= self.now;
        }
        let tally = self.writer.workspace().tally();
        self.machine
            .job
            .take_if(|job| !job.attempt.is_wanted(tally));
        self.report_ended_job();
        if let Some(job) = &self.machine.job {
            let mut schedule = Schedule::new(self.writer, &mut self.machine.turns, self.now)?;
            let notices = schedule.give_way(&job.attempt)?;
            if !notices.is_empty() {
                self.writer.append(notices, None)?;
                self.machine.job = None;
            }
        }
        Ok(Vec::new())
    }

    fn start_jobs(&mut self, awaited: &BTreeSet<Slot>) -> Result<Vec<Event>> {
        let running = self.machine.job.as_ref().map(|job| &job.attempt);
        let mut schedule = Schedule::new(self.writer, &mut self.machine.turns, self.now)?;
        if let Some(check) = schedule.next(&mut Confined, awaited, running)? {
            self.start(&check);
        }
        Ok(Vec::new())
    }
}

/// Returns the first versions that can still be decided and are not closed, the oldest first.
pub(crate) fn open_changes(tally: &Tally) -> Vec<EntryId> {
    let mut open: Vec<_> = tally
        .unsettled()
        .map(|it| it.id)
        .filter(|id| tally.first_version(*id) == *id && tally.parts(*id).is_empty())
        .filter(|id| !is_decided(tally, *id) && !is_closed_now(tally, *id))
        .filter(|id| can_go_on(tally, *id))
        .collect();
    open.sort_by_cached_key(|id| tally.age(*id));
    open
}

/// Returns the reviews that are due from a member, in their order.
fn reviews_for(tally: &Tally, member: &MemberName) -> Vec<EntryId> {
    let mut due = open_changes(tally);
    due.retain(|id| {
        let version = tally.current_version(*id);
        // Before format 3, nobody can fetch a change that has lost its slot.
        let can_be_read = is_pending(tally, version) || holds_first_versions(tally);
        can_be_read
            && tally
                .due_reviewers(&tally.report(version).unwrap())
                .contains(member)
    });
    let mut turns = AuthorsInTurn::for_member(tally, member);
    let mut placed = Vec::from_iter(
        due.into_iter()
            .map(|id| (turns.take(&tally.proposal(id).unwrap().author), id)),
    );
    placed.sort_by_key(|(place, _)| *place);
    placed.into_iter().map(|(_, id)| id).collect()
}

/// Does the member's first review, unless only junk is due. Returns its verdict.
pub(crate) fn review_next(writer: &mut SimWriter) -> Option<Verdict> {
    let tally = writer.workspace().tally();
    let due = reviews_for(tally, writer.member());
    let verdict = match due.iter().position(|id| !Work::Junk.is_in(tally, *id))? {
        0 => Verdict::Approve,
        _ => Verdict::Reject,
    };
    say(writer, review(due[0], verdict));
    Some(verdict)
}
