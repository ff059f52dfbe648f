//! Pull requests as a running panel sees them: it reconciles after each visit and each new entry, and
//! starts the next visit when one is due.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, TryRecvError, channel};
use std::time::Duration;

use git_quorum_forge::{Error as ForgeError, Forge};

use super::attempts::Attempts;
use super::history::{Branch, Memo};
use super::reader::Reader;
use super::reconciler::{Action, Input, LiveProposal, Plan, reconcile};
use super::settings::RequestSettings;
use super::signing::SigningPlan;
use super::visit::{Visit, VisitReport};
use crate::backoff::{Backoff, time_between};
use crate::charter::MemberName;
use crate::client::runtime::jobs::Alarm;
use crate::client::session::Session;
use crate::client::session::ref_choice::choose_ref;
use crate::client::{Error, Result};
use crate::consensus::Period;
use crate::id::EntryId;
use crate::service::forge::{
    ForgeRemote, MirrorSettings, Publication, Publisher, PushPace, follow_forge,
};

/// The longest pause after a visit that has failed.
const LONGEST_PAUSE: Duration = Duration::from_secs(300);

/// The pull requests of a panel's branch.
pub(crate) struct Requests {
    settings: RequestSettings,
    mirror: MirrorSettings,
    pace: PushPace,
    /// The members whose keys the panel has.
    members: Vec<MemberName>,
    /// `None` until the token is read, and after the forge has refused it.
    forge: Option<Arc<dyn Forge>>,
    reader: Reader,
    memo: Memo,
    plan: Plan,
    /// The number of entries and the running reviews on which the plan rests. `None` if it is stale.
    basis: Option<(usize, BTreeSet<EntryId>)>,
    attempts: Attempts,
    visit: Option<Receiver<VisitReport>>,
    /// When the last visit began. `None` if the next one is due at once.
    visited_at: Option<i64>,
    outage: Backoff,
    /// Why the last visit failed.
    failures: Vec<String>,
    publisher: Publisher,
    /// What the last visit compared with the forge.
    offered: Publication,
    /// When the last visit that pushed has ended.
    pushed_at: i64,
    /// Whether that comparison left refs that the forge lacks.
    is_unpublished: bool,
    /// Whether the branch of a request has had a push since that comparison.
    is_ledger_next: bool,
    stop: Arc<AtomicBool>,
}

/// What the panel tells [`Requests::step`].
pub(crate) struct Step<'a> {
    pub session: &'a Session,
    /// The proposals that a reviewer is reading.
    pub reading: BTreeSet<EntryId>,
    /// Is called when a visit has ended.
    pub alarm: Alarm,
    /// Milliseconds since 1970.
    pub now: i64,
}

impl Requests {
    pub fn new(
        settings: RequestSettings,
        mirror: MirrorSettings,
        pace: PushPace,
        members: Vec<MemberName>,
    ) -> Self {
        Self {
            settings,
            mirror,
            pace,
            members,
            forge: None,
            reader: Reader::default(),
            memo: Memo::default(),
            plan: Plan::default(),
            basis: None,
            attempts: Attempts::default(),
            visit: None,
            visited_at: None,
            outage: Backoff::default(),
            failures: Vec::new(),
            publisher: Publisher::default(),
            offered: Publication::default(),
            pushed_at: 0,
            is_unpublished: false,
            is_ledger_next: false,
            stop: Arc::default(),
        }
    }

    /// Returns the present period of the panel's branch. Returns `None` in direct mode.
    pub fn period(&self, session: &Session) -> Result<Option<Period>> {
        let branch = choose_ref(session, self.mirror.branch.as_deref())?;
        Ok(session.loaded.tally.period(&branch))
    }

    /// Returns the proposals that the panel may review and check.
    pub fn live(&self) -> &BTreeMap<EntryId, LiveProposal> {
        &self.plan.live
    }

    /// Reconciles, and starts a visit if one is due. Returns what the members sign now.
    pub fn step(&mut self, step: Step<'_>, period: &Period) -> Result<SigningPlan> {
        let session = step.session;
        self.take_report(step.now)?;
        if let (Some(copy), Some(value)) = (&self.settings.copy, self.reader.view.value)
            && session.ref_value(period.name.as_str())? != Some(value)
        {
            follow_forge(&session.repo, copy, &period.name, value)?;
        }
        let basis = (session.loaded.tally.dag().entries().len(), step.reading);
        let mut reconciled = Ok(());
        if self.basis.as_ref() != Some(&basis) {
            reconciled = self.reconcile(session, period, &basis.1, step.now);
            if self.mirror.publish_ledger {
                self.publisher.update(session)?;
            }
            self.basis = reconciled.is_ok().then_some(basis);
        }
        // Another visit may fetch what the reconciler lacks.
        if self.pause(step.now).is_some_and(|pause| pause.is_zero()) {
            self.start_visit(session, period, step.alarm, step.now)?;
        }
        reconciled?;
        Ok(SigningPlan::of(
            &mut self.plan,
            session,
            (period, &self.mirror.member),
        ))
    }

    /// Returns why requests wait.
    pub fn failures(&self) -> impl Iterator<Item = &str> {
        let of_visits = self.failures.iter().chain(self.attempts.failures());
        let of_plan = self.plan.errors.iter().map(|error| &error.message);
        of_visits.chain(of_plan).map(String::as_str)
    }

    /// Brings the next poll forward.
    pub fn poll_soon(&mut self) {
        self.visited_at = None;
    }

    /// Returns how long it takes until the next visit is due. `None` while one runs.
    pub fn pause(&self, now: i64) -> Option<Duration> {
        if self.visit.is_some() || self.mirror.paused {
            return None;
        }
        let left = |since: i64, pause: Duration| pause.saturating_sub(time_between(since, now));
        let interval = self.reader.interval(&self.settings, now);
        let mut pause = self
            .visited_at
            .map_or(Duration::ZERO, |at| left(at, interval));
        if !self.plan.intents.is_empty() {
            pause = Duration::ZERO;
        }
        for action in &self.plan.actions {
            pause = pause.min(self.pause_before(action, now));
        }
        if self.has_unpublished_refs() {
            pause = pause.min(self.until_push(now));
        }
        Some(pause.max(self.outage.left(now)))
    }

    fn has_unpublished_refs(&self) -> bool {
        self.is_unpublished || self.offered != *self.publisher.publication()
    }

    fn until_push(&self, now: i64) -> Duration {
        let interval = self.mirror.push_interval();
        interval.saturating_sub(time_between(self.pushed_at, now))
    }

    fn pause_before(&self, action: &Action, now: i64) -> Duration {
        let pause = self.attempts.pause_before(action, now);
        if action.pushes() {
            return pause.max(self.until_push(now));
        }
        pause
    }

    /// Returns the actions of the next visit. At most one of them pushes. New requests and the
    /// ledger take turns, because a merge looks like a gap until its receipt is on the forge.
    fn due_actions(&self, now: i64) -> Vec<Action> {
        let mut is_push_taken = self.is_ledger_next && self.has_unpublished_refs();
        let mut due = Vec::new();
        for action in &self.plan.actions {
            if action.pushes() && is_push_taken {
                continue;
            }
            if self.pause_before(action, now).is_zero() {
                is_push_taken |= action.pushes();
                due.push(action.clone());
            }
        }
        due
    }

    /// Returns what a visit with these actions publishes. `None` if it has no push to spare.
    fn take_publication(&mut self, actions: &[Action], now: i64) -> Option<Publication> {
        if actions.iter().any(Action::pushes) {
            self.is_ledger_next = true;
            return None;
        }
        if !self.until_push(now).is_zero() {
            return None;
        }
        self.is_ledger_next = false;
        self.offered = self.publisher.publication().clone();
        Some(self.offered.clone())
    }

    fn reconcile(
        &mut self,
        session: &Session,
        period: &Period,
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
        let Some(value) = view.value else {
            return Ok(());
        };
        let charter = session.charter()?.1;
        let mut voters = self.members.clone();
        voters.retain(|name| charter.votes(name));
        let mut plan = reconcile(&Input {
            tally: &session.loaded.tally,
            charter,
            period,
            settings: &self.settings,
            proposer: &self.mirror.member,
            voters: &voters,
            view,
            value,
            history: &Branch::walk(session, period, value, &mut self.memo)?,
            reading,
            now,
        });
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

    fn start_visit(
        &mut self,
        session: &Session,
        period: &Period,
        alarm: Alarm,
        now: i64,
    ) -> Result<()> {
        self.visited_at = Some(now);
        let visit = match self.next_visit(session, period, now) {
            Ok(visit) => visit,
            Err(error) => {
                self.outage
                    .fail(now, self.settings.active_interval(), LONGEST_PAUSE);
                self.failures = vec![error.message];
                return Ok(());
            }
        };
        let reader = self.reader.clone();
        // This visit may post a green status, which must be red again before a revocation.
        self.reader.view.prepared.clear();
        let stop = self.stop.clone();
        let (sender, receiver) = channel();
        std::thread::spawn(move || {
            // Only a panel that has ended no longer listens.
            let _ = sender.send(visit.run(reader, &stop));
            alarm();
        });
        self.visit = Some(receiver);
        Ok(())
    }

    fn next_visit(&mut self, session: &Session, period: &Period, now: i64) -> Result<Visit> {
        let forge = match &self.forge {
            Some(forge) => forge.clone(),
            None => {
                let forge = self.settings.connect(session.repo.environment())?;
                self.forge.insert(forge.into()).clone()
            }
        };
        let actions = self.due_actions(now);
        let publication = self.take_publication(&actions, now);
        let mut requests = self.plan.requests.clone();
        if self.basis.is_none() || self.reader.view.value.is_none() {
            // The reconciler has not seen them.
            requests.extend(self.reader.view.requests.keys());
        }
        Ok(Visit {
            forge,
            remote: ForgeRemote::new(&session.repo, &self.mirror)?.paced(&self.pace),
            settings: self.settings.clone(),
            branch: period.name.clone(),
            actions,
            intents: self.plan.intents.clone(),
            requests,
            commits: self.plan.commits.clone(),
            publication,
            now,
        })
    }

    fn take_report(&mut self, now: i64) -> Result<()> {
        let received = match self.visit.as_ref().map(Receiver::try_recv) {
            None | Some(Err(TryRecvError::Empty)) => return Ok(()),
            Some(received) => received,
        };
        self.visit = None;
        let first_pause = self.settings.active_interval();
        let Ok(report) = received else {
            self.outage.fail(now, first_pause, LONGEST_PAUSE);
            return Err(Error::internal("The visit to the forge crashed."));
        };
        self.basis = None;
        self.reader = report.reader;
        self.failures = report.errors;
        for (action, failure) in report.attempts {
            self.attempts.record(action, failure, now, first_pause);
        }
        self.is_unpublished = report.is_unpublished.unwrap_or(self.is_unpublished);
        if report.has_pushed {
            self.pushed_at = now;
        }
        if report.outage.is_some() || self.reader.view.value.is_none() {
            self.outage.fail(now, first_pause, LONGEST_PAUSE);
        } else {
            self.outage = Backoff::default();
        }
        match report.outage {
            Some(ForgeError::Unauthorized) => {
                // The file may get a new token.
                self.forge = None;
                self.failures.push(EXPIRED.to_owned());
            }
            // The number of seconds would make each report news.
            Some(ForgeError::RateLimited { .. }) => self.failures.push(RATE_LIMITED.to_owned()),
            Some(error) => self.failures.push(format!("Pull requests wait: {error}.")),
            None => {}
        }
        Ok(())
    }
}

const EXPIRED: &str = "Pull requests wait, because the forge does not accept the token. It may have \
                       expired. Supply a new one: git quorum start --token-file FILE";

const RATE_LIMITED: &str = "Pull requests wait until the forge's rate limit has passed.";

impl Drop for Requests {
    fn drop(&mut self) {
        // The next panel must not find a visit that still posts.
        self.stop.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_forge::NewRequest;

    use super::*;
    use crate::client::SystemClock;
    use crate::id::Oid;

    fn requests() -> Requests {
        let mirror = "member = 'forge'\nkey = 'key'\nurl = 'forge'";
        let mirror: MirrorSettings = toml::from_str(mirror).unwrap();
        let table = "token_file = 'token'\n\
                     forge = { kind = 'gitea', api = 'https://forge.invalid', owner = 'a', \
                     repository = 'b' }";
        let pace = PushPace::new(mirror.push_interval(), Arc::new(SystemClock::default()));
        Requests::new(toml::from_str(table).unwrap(), mirror, pace, Vec::new())
    }

    fn open(number: u8) -> Action {
        let request = NewRequest {
            title: String::new(),
            body: String::new(),
            branch: number.to_string(),
            target: "main".to_owned(),
        };
        Action::Open(Oid::new([number; 20]), request)
    }

    #[test]
    fn a_burst_of_new_requests_gets_a_push_in_ten_seconds_and_delays_no_other_write() {
        let mut requests = requests();
        requests.plan.actions = Vec::from_iter((0..12).map(open));
        let mut pushes = Vec::new();
        for second in 100..300 {
            let now = second * 1000;
            requests.plan.actions.push(Action::Close(1));
            let due = requests.due_actions(now);
            assert!(due.contains(&Action::Close(1)));
            for _ in due.iter().filter(|it| it.pushes()) {
                pushes.push(second);
                requests.pushed_at = now;
            }
            requests.plan.actions.retain(|it| !due.contains(it));
        }
        assert_eq!(pushes, Vec::from_iter((100..220).step_by(10)));
    }

    #[test]
    fn new_requests_and_the_ledger_take_turns() {
        let mut requests = requests();
        requests.plan.actions = Vec::from_iter((0..12).map(open));
        requests.is_unpublished = true;
        let mut turns = Vec::new();
        for now in [100_000, 110_000, 120_000, 130_000] {
            let due = requests.due_actions(now);
            let publication = requests.take_publication(&due, now);
            turns.push((due.len(), publication.is_some()));
            requests.pushed_at = now;
        }
        assert_eq!(turns, [(1, false), (0, true), (1, false), (0, true)]);
    }
}
