//! The process of a panel, in place of `executor`, `survey` and `jobs`. It wakes only for a push, for
//! the end of a job, and at the time that it has asked for.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Proposal, State, Subject, Tally};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::Statement;
use git_quorum_team::changes::discussion::finding_state::TrackedFinding;
use git_quorum_team::changes::hazards::guards::HazardKind;
use git_quorum_team::changes::messages::pause::paused_reviewers;
use git_quorum_team::changes::refs::conflict_queue::ConflictQueue;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::rules::status_in_ledger;
use git_quorum_team::changes::standing::status::ProposalState;
use git_quorum_team::changes::versions::clearance::forge_state;
use git_quorum_team::changes::versions::for_person::kind_for_person_in;
use git_quorum_team::runtime::events::Event;
use git_quorum_team::{Code, Error, Result, Retry, Timers};

use super::edits::{conflicts, overlap};
use super::ledger::{Desk, Ledger, NoRemote, Power, SimWriter, commit};
use super::programs::Programs;
use crate::reviewer::prompt::review_key;
use crate::reviewer::reading::Reading;
use crate::service::forge::requests::{LiveProposal, SigningPlan};
use crate::service::panel::members::{Keys, Members};
use crate::service::panel::planner::{
    Guard, History, JobId, JobResult, Load, MainBranch, OpenChange, Planner, Priority, ReviewId,
    Roster, Situation, Work, candidates_for_landing, kept_findings, order_changes,
    pause_after_step, was_merged_before,
};
use crate::service::state::memory::{Rejection, last_rejections};
use crate::service::state::{MainCheck, ReviewerHealth};

impl JobId {
    pub(crate) fn review(content: Digest, reviewer: &MemberName) -> Self {
        let reviewer = reviewer.clone();
        Self::Review(ReviewId { content, reviewer })
    }
}

pub(crate) const MAIN: &str = "refs/heads/main";

/// The path of a link that leaves the repository.
pub(crate) const ESCAPING: &str = "escaping";

/// The path of a submodule whose address never answers.
pub(crate) const UNANSWERED: &str = "unanswered";

/// The only path that the branch marks as generated.
const EXEMPT: &str = "exempt";

/// What outlasts the process.
#[derive(Clone)]
pub(crate) struct Disk {
    pub ledger: Ledger,
    pub verdicts: BTreeMap<JobId, Reading>,
    pub rejections: Vec<Rejection>,
    /// The runs of reviewers, by author. A schedule ends within a day.
    pub runs: BTreeMap<MemberName, u32>,
    pub timers: BTreeMap<MemberName, Timers>,
    /// The value to which somebody has moved the main branch past the gate.
    pub forced_main: Option<Oid>,
    /// The forge proposals that add a bug. The file of a finding changes when the bug comes or goes.
    pub with_bug: BTreeSet<EntryId>,
}

/// The machine of a panel at one moment.
pub(crate) struct Machine {
    pub disk: Disk,
    pub power: Power,
    pub programs: Programs,
    /// The members for which `start` has made keys since the panel was set up.
    pub new_keys: Vec<MemberName>,
    /// Whether the members can reach the ledger's home.
    pub is_connected: bool,
    /// How often a member has tried to.
    pub syncs: usize,
    /// Whether verdicts cannot be saved.
    pub is_full: bool,
    /// The verdicts that were not saved.
    pub unsaved: BTreeMap<JobId, Reading>,
    /// Milliseconds since 1970.
    pub now: i64,
    pub runs: Vec<Run>,
    pub events: Vec<Event>,
}

/// A job that was started.
#[derive(Debug)]
pub(crate) struct Run {
    pub work: Work,
    pub priority: Priority,
    pub started: i64,
    /// Whether it is a check on a proposal that passes, if it gets to its end.
    pub passes: bool,
    /// When it ended, and how. `None` while it runs.
    pub end: Option<(i64, Ending)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    Result,
    NoResult,
    /// The planner ended it.
    Ended,
    /// The process ended.
    Crashed,
}

struct Running {
    /// Its index among the runs.
    run: usize,
    ends: i64,
    result: JobResult,
}

pub(crate) struct Process {
    roster: Roster,
    planner: Planner,
    members: Members,
    /// The forge proposals that may be reviewed and checked.
    live: BTreeMap<EntryId, LiveProposal>,
    /// With the jobs of other panels.
    pub load: Load,
    jobs: BTreeMap<JobId, Running>,
    started: i64,
    timer: Option<i64>,
    /// When the author of each change last asked for it.
    last_seen: BTreeMap<EntryId, i64>,
    pub conflict_queue: ConflictQueue,
    pub health: BTreeMap<MemberName, ReviewerHealth>,
}

pub(crate) fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap()
}

impl Process {
    pub(crate) fn new(roster: Roster, jobs: usize, now: i64) -> Self {
        let names = roster.reviewers.iter().chain(roster.testers.keys());
        Self {
            members: Members::new(names.cloned()),
            live: BTreeMap::new(),
            planner: Planner::new(roster.clone()),
            roster,
            load: Load::new(jobs),
            jobs: BTreeMap::new(),
            started: now,
            timer: Some(now),
            last_seen: BTreeMap::new(),
            conflict_queue: ConflictQueue::default(),
            health: BTreeMap::new(),
        }
    }

    /// Gives it the keys of these members, in place of those in its roster.
    pub(crate) fn with_keys(self, names: &[MemberName]) -> Self {
        let members = Members::new(names.iter().cloned());
        Self { members, ..self }
    }

    /// Returns the proposals that a reviewer is reading.
    pub(crate) fn reading(&self, machine: &Machine) -> BTreeSet<EntryId> {
        let mut changes = BTreeSet::new();
        for job in self.jobs.values() {
            if let Work::Review { change, .. } = machine.runs[job.run].work {
                changes.insert(change);
            }
        }
        changes
    }

    /// Takes what the driver has planned for the next step.
    pub(crate) fn assign(
        &mut self,
        signing: SigningPlan,
        live: BTreeMap<EntryId, LiveProposal>,
        tally: &Tally,
    ) {
        self.members.assign(signing, tally);
        self.live = live;
    }

    /// Returns when it wakes without a push.
    pub(crate) fn next_wake(&self) -> Option<i64> {
        self.jobs.values().map(|it| it.ends).chain(self.timer).min()
    }

    pub(crate) fn wake_at(&mut self, time: i64) {
        self.timer = Some(time);
    }

    /// Records a request of an author. It wakes the panel if she was away, or hears of her turn.
    pub(crate) fn see_author(&mut self, change: EntryId, now: i64) {
        let before = self.last_seen.insert(change, now);
        if before.is_none_or(|it| now - it >= 60_000)
            || self.conflict_queue.holders().contains(&change)
        {
            self.wake_at(now);
        }
    }

    pub(crate) fn results_on_main(&self) -> Vec<MainCheck> {
        self.planner.results_on_main().cloned().collect()
    }

    /// Ends the process with its jobs.
    pub(crate) fn kill(self, machine: &mut Machine) {
        for job in self.jobs.values() {
            machine.runs[job.run].end = Some((machine.now, Ending::Crashed));
        }
    }

    /// Takes one step, in the order of `Panel::step`. Fails if the process crashes.
    pub(crate) fn step(&mut self, machine: &mut Machine) -> Result<()> {
        let results = self.collect(machine)?;
        let (now, entries) = (machine.now, machine.disk.ledger.len());
        let uptime = Duration::from_millis((now - self.started) as u64);
        let mut situation = machine
            .disk
            .situation(&self.roster, &self.live, now, uptime);
        for (change, seen) in &self.last_seen {
            let ago = Duration::from_millis((now - seen) as u64);
            situation.last_seen.insert(*change, ago);
        }
        if !self.roster.reads_first {
            self.planner.take_turns(&situation, |one, other| {
                overlap(situation.tally, one, other)
            });
        }
        let plan = self.planner.plan(&situation, self.load, results);
        super::promises::check_conflict_queue(situation.tally, &plan);
        self.conflict_queue = plan.conflict_queue.clone();
        for name in &self.roster.reviewers {
            let health = self.planner.reviewer_health(&situation, name);
            self.health.insert(name.clone(), health);
        }
        for id in &plan.end {
            self.remove(machine, id, Ending::Ended);
        }
        for job in plan.start {
            self.start(machine, job.work, job.priority)?;
        }
        machine.events.extend(plan.events);
        for rejection in plan.rejections {
            machine.power.write()?;
            machine.disk.rejections.push(rejection);
        }
        for (id, reading) in plan.verdicts {
            machine.power.write()?;
            machine.remember(JobId::Review(id), reading);
        }
        super::promises::check_statements(machine, &self.roster, &plan.statements);
        self.members.set_queue(&plan.queue);
        let failures = self.members.tick(machine, plan.statements, (now, uptime));
        if machine.power.is_off() {
            return machine.power.write();
        }
        machine.events.extend(failures);
        let timers = [plan.wake_after, self.members.pause(uptime)];
        let pause = pause_after_step(machine.disk.ledger.len() != entries, &timers);
        self.timer = pause.map(|it| now + millis(it));
        Ok(())
    }

    fn start(&mut self, machine: &mut Machine, work: Work, priority: Priority) -> Result<()> {
        if let Work::Review { author, .. } = &work {
            machine.power.write()?;
            *machine.disk.runs.entry(author.clone()).or_default() += 1;
        }
        let (takes, result) = machine
            .programs
            .run(&machine.disk.ledger.tally, &work, machine.now);
        let passes = matches!(&result, JobResult::Check(_, Ok(outcome)) if outcome.passed);
        let running = Running {
            run: machine.runs.len(),
            ends: machine.now + millis(takes),
            result,
        };
        self.load.add(priority);
        let twin = self.jobs.insert(work.id(), running);
        assert!(twin.is_none(), "a job runs twice at once: {work:?}");
        machine.runs.push(Run {
            work,
            priority,
            started: machine.now,
            passes,
            end: None,
        });
        Ok(())
    }

    fn collect(&mut self, machine: &mut Machine) -> Result<Vec<JobResult>> {
        let ended = self.jobs.iter().filter(|(_, job)| job.ends <= machine.now);
        let mut results = Vec::new();
        for id in Vec::from_iter(ended.map(|(id, _)| id.clone())) {
            let ending = match &self.jobs[&id].result {
                JobResult::Review(_, Ok(reading)) => {
                    machine.power.write()?;
                    machine.remember(id.clone(), reading.clone());
                    Ending::Result
                }
                JobResult::Check(_, Ok(_)) | JobResult::Main(_, Ok(_)) => Ending::Result,
                _ => Ending::NoResult,
            };
            results.push(self.remove(machine, &id, ending));
        }
        Ok(results)
    }

    fn remove(&mut self, machine: &mut Machine, id: &JobId, ending: Ending) -> JobResult {
        let job = self
            .jobs
            .remove(id)
            .expect("the planner ends only running jobs");
        self.load.remove(machine.runs[job.run].priority);
        machine.runs[job.run].end = Some((machine.now, ending));
        job.result
    }
}

impl Disk {
    /// Returns the decided value of the main branch.
    pub(crate) fn main(&self) -> MainBranch {
        let (tally, name) = (&self.ledger.tally, MAIN.parse().unwrap());
        let slot = tally
            .next_slot(&Subject::Ref(MAIN.parse().unwrap()))
            .unwrap();
        let decided = tally.ref_change(slot.base).and_then(|it| it.to);
        let commit = self
            .forced_main
            .or(decided)
            .unwrap_or_else(|| commit("first"));
        MainBranch { name, commit }
    }

    pub(crate) fn situation(
        &self,
        roster: &Roster,
        live: &BTreeMap<EntryId, LiveProposal>,
        now: i64,
        uptime: Duration,
    ) -> Situation<'_> {
        let tally = &self.ledger.tally;
        let direct = tally.unsettled().filter(|it| !it.is_for_forge());
        let wanted = live
            .iter()
            .filter(|(id, it)| it.is_verdict_owed || !tally.is_decided(**id));
        let proposals = direct.chain(wanted.filter_map(|(id, _)| tally.proposal(*id)));
        let mut changes = Vec::from_iter(proposals.filter_map(|it| self.open(roster, it)));
        let mut conflicting = BTreeSet::new();
        for lost in changes.extract_if(.., |it| conflicts(tally, it.id)) {
            if !matches!(
                lost.blocker,
                Some(Blocker::Objection | Blocker::FailedCheck)
            ) {
                conflicting.insert(lost.id);
            }
        }
        order_changes(tally, &mut changes);
        Situation {
            tally,
            charter: self.ledger.charter(),
            changes,
            safe_to_check: candidates_for_landing(tally),
            live: live.clone(),
            main: tally.periods().is_empty().then(|| self.main()),
            paused: paused_reviewers(tally),
            conflicting,
            last_seen: BTreeMap::new(),
            rejections: last_rejections(&self.rejections).collect(),
            now,
            uptime,
        }
    }

    fn kept_findings(&self, id: EntryId) -> Vec<TrackedFinding> {
        let tally = &self.ledger.tally;
        if tally.named_request(id).is_none() {
            return Vec::new();
        }
        let history = History::of(tally, id, (&BTreeSet::new(), None), (&[], 0));
        kept_findings(tally, self.ledger.charter(), &history, |old| {
            Some(self.with_bug.contains(&old.change) == self.with_bug.contains(&id))
        })
    }

    /// Describes the latest version of a change that can be decided, as it is or renewed.
    fn open(&self, roster: &Roster, proposal: &Proposal) -> Option<OpenChange> {
        let (tally, version) = (&self.ledger.tally, proposal.id);
        let (id, report) = (tally.first_version(version), tally.report(version)?);
        let renewed = tally.renewals_by_others(id).pop();
        let is_over = renewed.unwrap_or(tally.current_version(id)) != version
            || tally.is_withdrawn(version)
            || tally.is_rejected(tally.charter_in_force(), version);
        let state = match report.state {
            _ if proposal.is_for_forge() => forge_state(tally, proposal),
            _ if is_over => return None,
            _ if tally.undecided_below(version).next().is_some() => ProposalState::Stacked,
            State::Open => ProposalState::Open,
            State::Approved => ProposalState::Approved,
            _ if tally.slot_for_renewal(version).is_none() => return None,
            _ if tally.is_reviewed(version) => ProposalState::Queued,
            _ => ProposalState::Open,
        };
        if !state.is_open() && state != ProposalState::Decided {
            return None;
        }
        let (change, mut verdicts) = (tally.ref_change(id), BTreeMap::new());
        for name in &roster.reviewers {
            let job = review_key(tally, id).map(|key| JobId::review(key, name));
            let reading = job.and_then(|it| self.verdicts.get(&it));
            verdicts.extend(reading.map(|it| (name.clone(), it.clone())));
        }
        if was_merged_before(tally, id) {
            verdicts.retain(|_, reading| reading.rejects());
        }
        let status = status_in_ledger(tally, proposal, &report, state);
        Some(OpenChange {
            id,
            version,
            author: proposal.author.clone(),
            state,
            blocker: status.blocker(),
            kind_for_person: kind_for_person_in(tally, version, false),
            // The text of a simulated change is its path.
            paths: BTreeSet::from_iter(change.map(|it| it.text.clone())),
            fingerprint: None,
            repeats: None,
            guard: match change {
                Some(it) if it.text == ESCAPING => {
                    Guard::Held(HazardKind::EscapingLink.at(ESCAPING))
                }
                Some(it) if it.text == UNANSWERED => Guard::Unknown,
                _ => Guard::Clear,
            },
            due_models: status.due_models.clone(),
            needs_outsider: roster.leaves_to_outsiders(&status),
            verdicts,
            exempt_files: Some(BTreeSet::from([EXEMPT.to_owned()])),
            kept_findings: self.kept_findings(id),
            runs_of_author: self.runs.get(&proposal.author).copied().unwrap_or(0),
        })
    }
}

impl Machine {
    fn remember(&mut self, id: JobId, reading: Reading) {
        if self.is_full {
            self.unsaved.insert(id, reading);
        } else {
            self.unsaved.remove(&id);
            self.disk.verdicts.insert(id, reading);
        }
    }

    pub(crate) fn writer(&self, member: &MemberName, power: Power) -> SimWriter {
        let timers = self.disk.timers.get(member).cloned();
        let timers = timers.unwrap_or_else(|| Timers::new(None, BTreeMap::new()));
        self.disk.ledger.writer(member, self.now, timers, power)
    }
}

impl Keys for Machine {
    type Workspace = Desk;
    type Remote = NoRemote;

    fn tally(&self) -> &Tally {
        &self.disk.ledger.tally
    }

    fn has_key_of(&self, member: &MemberName) -> bool {
        self.new_keys.contains(member)
    }

    fn open(&mut self, member: &MemberName) -> Result<SimWriter> {
        self.syncs += 1;
        if !self.is_connected {
            return Err(Error::new(Code::Unreachable, "The remote is away."));
        }
        Ok(self.writer(member, self.power.clone()))
    }

    fn close(&mut self, writer: SimWriter, _: bool) {
        let member = writer.member().clone();
        let (desk, timers) = writer.into_parts();
        self.disk.ledger = desk.ledger;
        self.disk.timers.insert(member, timers);
    }

    fn check(_: &SimWriter, _: &Statement) -> Result<()> {
        Ok(())
    }

    fn fetch_landings(_: &mut SimWriter) -> Result<()> {
        Ok(())
    }

    fn may_pass(&self, error: &Error) -> bool {
        error.retry() != Retry::Never
    }
}
