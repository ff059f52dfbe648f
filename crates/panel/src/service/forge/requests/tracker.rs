//! Keeps the plan for a panel's pull requests up to date, and prepares their visits.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::{Period, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::backoff::time_left;
use git_quorum_repository::store::charter_in_force;
use git_quorum_team::changes::forge::attendance::Attendance;
use git_quorum_team::logs::MaskedLog;
use git_quorum_team::{Code, Error, Result};

use super::attempts::Attempts;
use super::failures::rate_limit;
use super::reader::{Reader, Wanted};
use super::reconciler::{Action, History, Input, LiveProposal, NewProposal, Plan, reconcile};
use super::settings::RequestSettings;
use super::signing::SigningPlan;
use super::visit::{Observed, RequestVisit};
use super::waits::Waits;
use crate::service::forge::publication::Offer;
use crate::service::forge::publishing::{Publishing, Reception};
use crate::service::forge::schedule::{Pace, Schedule, Urgency};
use crate::service::state::request::OpenRequest;

/// The owner hears of the limit on writes if it holds them up for longer than this.
const NOTABLE_WAIT: Duration = Duration::from_secs(60);

/// For how long after a new entry or a new wait the other machines are likely to answer.
const ANSWER_TIME: Duration = Duration::from_secs(60);

/// What pull-request mode needs from a panel's clone.
pub(crate) trait RequestClone {
    /// Stores a log that a planned report names, so that it is sent with that report.
    fn store_log(&self, _log: &MaskedLog) {}

    /// Lets the panel's gated repository follow the forge's branch.
    fn follow(&mut self, branch: &RefName, value: Oid) -> Result<()>;

    /// Walks each branch from its value.
    fn histories<'s>(&'s mut self, branches: &[(&'s Period, Oid)]) -> Result<Vec<impl History>>;

    /// Writes the commit of a planned proposal.
    fn proposal(&mut self, new: &NewProposal) -> Result<RefProposal>;
}

/// The branches in pull-request mode.
pub(crate) struct RequestTracker {
    settings: RequestSettings,
    pub periods: Vec<Period>,
    /// The member that proposes requests.
    proposer: MemberName,
    /// The members whose keys the panel has.
    members: Vec<MemberName>,
    reader: Reader,
    plan: Plan,
    /// The number of entries and the running reviews on which the plan rests. `None` if it is stale.
    basis: Option<(usize, BTreeSet<EntryId>)>,
    attempts: Attempts,
    /// What failed in the last visit.
    errors: Vec<Error>,
    /// Why no plan could be made at the last attempt.
    planning_error: Option<Error>,
    /// Why the last push of the ledger failed.
    publishing_error: Option<Error>,
    /// Whether the branch of a request has had a push since the ledger had its turn.
    is_ledger_next: bool,
    /// The ids of the accounts of all machines. A single panel has none.
    machines: BTreeSet<String>,
    waits: Waits,
    /// Whether the relay has brought what the other machines have published lately.
    has_lanes: bool,
    /// The number of entries at the last plan, and when that number or the waits last grew.
    entries: usize,
    news_at: Option<i64>,
}

impl RequestTracker {
    pub(crate) fn new(
        settings: &RequestSettings,
        periods: Vec<Period>,
        proposer: &MemberName,
        members: &[MemberName],
    ) -> Self {
        Self {
            settings: settings.clone(),
            periods,
            proposer: proposer.clone(),
            members: members.to_vec(),
            reader: Reader::default(),
            plan: Plan::default(),
            basis: None,
            attempts: Attempts::default(),
            errors: Vec::new(),
            planning_error: None,
            publishing_error: None,
            is_ledger_next: false,
            machines: BTreeSet::new(),
            waits: Waits::default(),
            has_lanes: false,
            entries: 0,
            news_at: None,
        }
    }

    /// Returns the proposals that the panel may review and check.
    pub(crate) fn live(&self) -> &BTreeMap<EntryId, LiveProposal> {
        &self.plan.live
    }

    /// Returns the open requests with their states. It is empty while the forge cannot be read.
    pub(crate) fn open_requests(&self) -> &[OpenRequest] {
        &self.plan.open
    }

    #[cfg(all(test, feature = "ci"))]
    pub(crate) fn plan(&self) -> &Plan {
        &self.plan
    }

    pub(crate) fn poll_interval(&self, now: i64) -> Duration {
        let follows_others = !self.machines.is_empty() && (!self.has_lanes || self.has_news(now));
        if self.plan.is_waiting || follows_others {
            return self.settings.active_interval();
        }
        self.reader.interval(&self.settings, now)
    }

    /// Returns how closely the panel must follow the other machines.
    pub(crate) fn pace(&self, now: i64) -> Pace {
        if self.machines.is_empty() {
            Pace::Idle
        } else if !self.has_lanes || (self.plan.is_waiting && self.has_news(now)) {
            Pace::Hurried
        } else {
            Pace::Busy
        }
    }

    fn has_news(&self, now: i64) -> bool {
        !time_left(self.news_at, ANSWER_TIME, now).is_zero()
    }

    pub(crate) fn set_has_lanes(&mut self, has_lanes: bool) {
        if self.has_lanes != has_lanes {
            self.has_lanes = has_lanes;
            self.basis = None;
        }
    }

    /// Reconciles after a visit, a new entry or a review. Returns what the members sign now.
    pub(crate) fn update(
        &mut self,
        clone: &mut impl RequestClone,
        tally: &Tally,
        reading: BTreeSet<EntryId>,
        now: i64,
    ) -> Result<SigningPlan> {
        let basis = (tally.dag().entries().len(), reading);
        if self.basis.as_ref() != Some(&basis) {
            self.basis = None;
            self.waits.advance(now);
            let reconciled = self.reconcile(clone, tally, &basis.1, now);
            self.run_waits(basis.0, now);
            self.planning_error = reconciled
                .as_ref()
                .err()
                .map(|it| Error::new(it.code, &it.message));
            reconciled?;
            self.basis = Some(basis);
        }
        Ok(SigningPlan::of(&mut self.plan, &self.proposer, |new| {
            clone.proposal(new)
        }))
    }

    /// Returns why requests wait.
    pub(crate) fn failures(&self, schedule: &Schedule, now: i64) -> Vec<Error> {
        let of_visits = self.errors.iter().chain(&self.publishing_error);
        let all = of_visits
            .chain(self.attempts.failures())
            .chain(&self.plan.errors);
        let mut failures = Vec::from_iter(all.map(|it| Error::new(it.code, &it.message)));
        if !self.plan.actions.is_empty()
            && schedule.until_write(Urgency::Low, 0, now) > NOTABLE_WAIT
        {
            failures.push(rate_limit());
        }
        failures
    }

    /// Returns a failure that holds all requests up.
    pub(crate) fn outage(&self) -> Option<&Error> {
        let view = &self.reader.view;
        if !view.is_current || view.values.is_empty() {
            return self.errors.last();
        }
        if self.planning_error.is_some() {
            return self.planning_error.as_ref();
        }
        // Only other machines need the published ledger for a clearance.
        if !self.machines.is_empty() && self.publishing_error.is_some() {
            return self.publishing_error.as_ref();
        }
        self.attempts.denied_status().or_else(|| self.denied_ci())
    }

    /// Returns the forge's refusal if the token may read the CI of no open request.
    fn denied_ci(&self) -> Option<&Error> {
        if self.plan.open.is_empty() || !self.reader.view.ci.is_empty() {
            return None;
        }
        self.errors.iter().rfind(|it| it.code == Code::AccessDenied)
    }

    /// Returns the time until a visit has something to write, or a fetch to make for a signature.
    pub(crate) fn until_work(
        &self,
        schedule: &Schedule,
        publishing: &Publishing,
        now: i64,
    ) -> Option<Duration> {
        if !self.plan.intents.is_empty() || !self.knows_machines() {
            return Some(Duration::ZERO);
        }
        let actions = self.plan.actions.iter();
        let pauses = actions.map(|action| self.pause_before(action, schedule, now));
        pauses
            .chain(publishing.pause(schedule, Duration::ZERO, now))
            .min()
    }

    /// Prepares a visit with at most one push. New requests and the ledger take turns, because a
    /// merge looks like a gap until its receipt is on the forge.
    pub(crate) fn begin_visit(
        &mut self,
        schedule: &Schedule,
        offer: &Offer,
        is_poll: bool,
        now: i64,
    ) -> RequestVisit {
        let actions = self.due_actions(schedule, offer.may_push && self.is_ledger_next, now);
        let mut offered = None;
        if actions.iter().any(Action::pushes) {
            self.is_ledger_next = true;
        } else if offer.may_push {
            self.is_ledger_next = false;
            offered = Some(offer.clone());
        }
        let mut requests = self.plan.requests.clone();
        if self.basis.is_none() || self.reader.view.values.is_empty() || !self.knows_machines() {
            // The reconciler has not seen them.
            requests.extend(self.reader.view.requests.keys());
        }
        // This visit may post a green status, which must be red again before a revocation.
        self.reader.view.prepared.clear();
        let mut reader = self.reader.clone();
        reader.set_machines(&self.machines);
        reader
            .view
            .reported_merges
            .clone_from(&self.plan.reported_merges);
        RequestVisit {
            reader,
            settings: self.settings.clone(),
            branches: self.periods.iter().map(|it| it.name.clone()).collect(),
            actions,
            write_pause: schedule.write_pause(),
            intents: self.plan.intents.clone(),
            wanted: Wanted {
                requests,
                commits: self.plan.commits.clone(),
                awaited_ci: self.plan.awaited_ci.clone(),
                awaited_posts: self.plan.awaited_posts.clone(),
                rereads_ci: is_poll,
            },
            offer: offered,
            now,
        }
    }

    pub(crate) fn record(&mut self, observed: Observed, reception: Option<&Reception>, now: i64) {
        self.basis = None;
        self.reader = observed.reader;
        self.errors = observed.errors;
        for (action, failure) in observed.attempts {
            self.attempts
                .record(action, failure, now, self.settings.active_interval());
        }
        match reception {
            Some(Reception::Complete) => self.publishing_error = None,
            Some(Reception::Failed(condition)) => {
                self.publishing_error = Some(condition.error("publish the ledger"));
            }
            Some(Reception::Incomplete | Reception::CommitsRefused { .. }) | None => {}
        }
    }

    fn knows_machines(&self) -> bool {
        *self.reader.machines() == self.machines
    }

    fn run_waits(&mut self, entries: usize, now: i64) {
        let mut awaited = std::mem::take(&mut self.plan.awaited);
        if !self.has_lanes {
            awaited.clear();
        }
        let has_new_wait = self.waits.run(awaited, now);
        if has_new_wait || self.entries != entries {
            self.entries = entries;
            self.news_at = Some(now);
        }
    }

    fn pause_before(&self, action: &Action, schedule: &Schedule, now: i64) -> Duration {
        let limit = schedule.until_write(action.urgency(&self.reader.view), 0, now);
        let pause = self.attempts.pause_before(action, now).max(limit);
        if action.pushes() {
            return pause.max(schedule.until_push(now));
        }
        pause
    }

    fn due_actions(&self, schedule: &Schedule, mut is_push_taken: bool, now: i64) -> Vec<Action> {
        let mut planned = Vec::from_iter(&self.plan.actions);
        planned.sort_by_key(|it| it.urgency(&self.reader.view));
        let mut due = Vec::new();
        for action in planned {
            // A merge cannot be undone, so it must not follow pauses in which an owner may object.
            let is_late_merge = matches!(action, Action::Merge { .. })
                && !due.is_empty()
                && !schedule.write_pause().is_zero();
            if is_late_merge || (action.pushes() && is_push_taken) {
                continue;
            }
            if self.pause_before(action, schedule, now).is_zero()
                && schedule.admits_write(action.urgency(&self.reader.view), due.len(), now)
            {
                is_push_taken |= action.pushes();
                due.push(action.clone());
            }
        }
        due
    }

    fn reconcile(
        &mut self,
        clone: &mut impl RequestClone,
        tally: &Tally,
        reading: &BTreeSet<EntryId>,
        now: i64,
    ) -> Result<()> {
        let view = &self.reader.view;
        // A review that runs is not cancelled only because the forge is silent.
        self.plan = Plan {
            live: std::mem::take(&mut self.plan.live),
            requests: std::mem::take(&mut self.plan.requests),
            commits: std::mem::take(&mut self.plan.commits),
            ..Plan::default()
        };
        // A machine that was removed must not take itself for a single panel.
        let Some(charter) =
            charter_in_force(tally).filter(|it| it.member(&self.proposer).is_some())
        else {
            return Ok(());
        };
        let attendance = Attendance::of(tally, charter);
        self.machines = attendance
            .machines
            .iter()
            .filter_map(|it| it.account.map(str::to_owned))
            .collect();
        // The last visit may have taken the statuses of a new machine for CI.
        if !self.knows_machines() {
            return Ok(());
        }
        let mut branches = Vec::new();
        for period in &self.periods {
            if let Some(&value) = view.values.get(&period.name) {
                // With several machines the relay does that, and its value can be newer.
                if attendance.machines.is_empty() {
                    clone.follow(&period.name, value)?;
                }
                branches.push((period, value));
            }
        }
        let histories = clone.histories(&branches)?;
        let mut voters = self.members.clone();
        voters.retain(|name| charter.votes(name));
        let mut inputs = Vec::new();
        for (&(period, value), history) in branches.iter().zip(&histories) {
            inputs.push(Input {
                tally,
                charter,
                period,
                settings: &self.settings,
                proposer: &self.proposer,
                voters: &voters,
                attendance: &attendance,
                waits: &self.waits,
                has_lanes: self.has_lanes,
                view,
                value,
                history,
                reading,
                now,
            });
        }
        let Some(mut plan) = reconcile(&inputs) else {
            return Ok(());
        };
        drop(histories);
        for log in &plan.logs {
            clone.store_log(log);
        }
        if view.is_current {
            self.attempts.keep(&plan.actions);
        } else {
            plan.live = std::mem::take(&mut self.plan.live);
            plan.requests.extend(view.requests.keys());
            plan.commits = std::mem::take(&mut self.plan.commits);
        }
        self.plan = plan;
        Ok(())
    }
}
