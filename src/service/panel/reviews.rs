//! Which reviewers run on a change, and what the panel signs for them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use super::checks::Tests;
use super::history::{History, rejecters};
use super::round::{PanelJob, Round, seconds};
use super::settings::Settings;
use super::slots::Priority;
use crate::backoff::Backoff;
use crate::charter::{Charter, MemberName};
use crate::client::Result;
use crate::client::changes::notices::{COULD_NOT_REVIEW, is_disputed, kind_for_person};
use crate::client::changes::proposal::ProposalView;
use crate::client::changes::status::{Blocker, Duty};
use crate::client::runtime::events::EventKind;
use crate::consensus::{ConditionKind, ConditionReport};
use crate::id::{Digest, EntryId};
use crate::ledger::{Statement, Verdict};
use crate::service::reviewer::no_result::{NoResult, Reaction};
use crate::service::reviewer::program::Program;
use crate::service::reviewer::prompt::{Assignment, verdict_key};
use crate::service::reviewer::reading::Reading;
use crate::service::state::health::{ReviewerHealth, ReviewerState, RunningJob};
use crate::service::state::memory::Memory;
use crate::wording::with_commas;

/// After how many rejected versions a change waits for the person.
const VERSIONS: usize = 3;

/// The longest pause after a run without a result, in units of the first one.
const LONGEST_PAUSE: u32 = 180;

/// The reviewers of a panel, and their runs.
pub(super) struct Reviews {
    programs: BTreeMap<MemberName, Arc<Program>>,
    memory: Memory,
    runs_per_day: u32,
    /// After how long without a reviewer's result a quorum is enough.
    wait: Duration,
    attempts: BTreeMap<(Digest, MemberName), Attempt>,
    /// The reviewers that lack quota or a login.
    outages: BTreeMap<MemberName, Failure>,
    /// The reviewers that the owner has paused.
    paused: BTreeSet<MemberName>,
    /// Why the last run of a reviewer had no result.
    causes: BTreeMap<MemberName, String>,
}

/// One reviewer's runs on one change.
struct Attempt {
    change: EntryId,
    /// When its first run was due. An `Instant` does not count the time that a machine sleeps.
    since: Instant,
    job: Option<PanelJob<std::result::Result<Reading, NoResult>>>,
    /// Also on disk, unless that is full.
    reading: Option<Reading>,
    failure: Option<Failure>,
}

struct Failure {
    last: NoResult,
    backoff: Backoff,
}

/// Where the reviewers of a panel stand on one change.
#[derive(Default)]
struct Standing {
    /// The verdicts that are not signed yet.
    unsigned: Vec<(MemberName, Reading)>,
    /// The reviewers without a verdict.
    unread: Vec<MemberName>,
    is_rejected: bool,
}

impl Reviews {
    pub fn new(settings: &Settings, programs: BTreeMap<MemberName, Arc<Program>>) -> Result<Self> {
        Ok(Self {
            programs,
            memory: Memory::open(&settings.directory)?,
            runs_per_day: settings.reviews_per_day,
            wait: Duration::from_secs(settings.wait_for_reviewer),
            attempts: BTreeMap::new(),
            outages: BTreeMap::new(),
            paused: BTreeSet::new(),
            causes: BTreeMap::new(),
        })
    }

    /// Ends the runs of paused reviewers. After a pause, a reviewer starts afresh.
    pub fn set_paused(&mut self, paused: BTreeSet<MemberName>) {
        self.attempts
            .retain(|(_, name), attempt| !paused.contains(name) || attempt.reading.is_some());
        self.outages.retain(|name, _| !paused.contains(name));
        self.paused = paused;
    }

    pub fn jobs(&self) -> impl Iterator<Item = &RunningJob> {
        let jobs = self.attempts.values().filter_map(|it| it.job.as_ref());
        jobs.map(|job| &job.description)
    }

    pub fn health(&self, round: &Round<'_>) -> BTreeMap<MemberName, ReviewerHealth> {
        let mut all = BTreeMap::new();
        for name in self.programs.keys() {
            let outage = self.outages.get(name);
            let state = match outage.map(|it| &it.last) {
                _ if self.paused.contains(name) => ReviewerState::Paused,
                _ if self.jobs().any(|job| job.member == *name) => ReviewerState::Reviewing,
                Some(last) if last.reaction == Reaction::WaitForQuota => ReviewerState::OutOfQuota,
                Some(last) if last.needs_login() => ReviewerState::NeedsLogin,
                Some(_) => ReviewerState::CannotStart,
                None => ReviewerState::Ready,
            };
            let health = ReviewerHealth {
                state,
                cause: self.causes.get(name).cloned(),
                retry_at: outage.map(|it| seconds(it.backoff.end())),
                today: self.memory.usage_today(name, round.date),
            };
            all.insert(name.clone(), health);
        }
        all
    }

    /// Takes the results of the runs that have ended, and ends those on changes that are not `open`.
    pub fn collect(&mut self, round: &mut Round<'_>, open: &[&ProposalView]) {
        let tally = &round.session.loaded.tally;
        let changes = open.iter().filter_map(|it| tally.ref_change(it.change_id));
        let digests: Vec<_> = changes.map(verdict_key).collect();
        self.attempts
            .retain(|(digest, _), _| digests.contains(digest));
        // Pauses are in proportion to the wait: 20 s, 5 minutes and 1 minute by default.
        let unit = (self.wait / 30).max(Duration::from_secs(1));
        for ((_, name), attempt) in &mut self.attempts {
            let Some(result) = attempt.job.as_mut().and_then(PanelJob::take) else {
                continue;
            };
            attempt.job = None;
            match result.unwrap_or_else(|error| Err(error.into())) {
                Ok(reading) => {
                    self.outages.remove(name);
                    self.causes.remove(name);
                    if let Err(error) = self.memory.count_usage(name, &reading, round.date) {
                        tracing::debug!(%error, "the usage was not saved");
                    }
                    let verdict = reading.verdict.as_str().to_owned();
                    round.report(EventKind::Reviewed, name, attempt.change, verdict);
                    (attempt.reading, attempt.failure) = (Some(reading), None);
                }
                Err(last) => {
                    let kind = EventKind::Unreviewed;
                    round.report(kind, name, attempt.change, last.to_string());
                    self.causes.insert(name.clone(), last.cause.clone());
                    let (earlier, first) = match last.reaction {
                        Reaction::WaitForQuota => (self.outages.remove(name), unit * 15),
                        Reaction::TellPerson => (self.outages.remove(name), unit * 3),
                        _ => (attempt.failure.take(), unit),
                    };
                    let mut backoff = earlier.map(|it| it.backoff).unwrap_or_default();
                    // Runs that fail side by side count as one failure.
                    if backoff.left(round.now).is_zero() {
                        backoff.fail(round.now, first, unit.saturating_mul(LONGEST_PAUSE));
                    }
                    if let Reaction::WaitForQuota | Reaction::TellPerson = last.reaction {
                        self.outages.insert(name.clone(), Failure { last, backoff });
                    } else {
                        attempt.failure = Some(Failure { last, backoff });
                    }
                }
            }
        }
    }

    /// Returns the reviewers that may judge a change by this author.
    fn reviewers(&self, round: &Round<'_>, author: &MemberName) -> Result<Vec<MemberName>> {
        let (_, charter) = round.session.charter()?;
        let names = self.programs.keys();
        let able = names.filter(|name| *name != author && charter.member(name).is_some());
        Ok(able.cloned().collect())
    }

    /// Takes one open change a step further.
    pub fn advance(
        &mut self,
        round: &mut Round<'_>,
        view: &ProposalView,
        tests: Tests,
    ) -> Result<()> {
        let (id, reviewers) = (view.change_id, self.reviewers(round, &view.proposer)?);
        let Some(speaker) = reviewers.first() else {
            return Ok(());
        };
        let change = match (kind_for_person(round.session, view), view.parts.is_empty()) {
            (None, true) => round.session.loaded.tally.ref_change(id),
            (Some(kind), _) if view.status.blocker == Some(Blocker::Reviews) => {
                round.leave_to_person(speaker, id, &format!("programs never judge {kind}"));
                None
            }
            _ => None,
        };
        let Some(digest) = change.map(verdict_key) else {
            return Ok(());
        };
        let standing = self.standing(round, view, digest, &reviewers)?;
        if standing.is_rejected {
            return self.sign_rejections(round, id, standing);
        }
        let mut lacking = round.session.report(view.id)?.conditions;
        lacking.retain(|it| it.kind != ConditionKind::Check && !it.satisfied);
        let speaker = standing.unread.first().unwrap_or(speaker);
        let absent = self.absent(digest, &standing.unread);
        if absent.len() == standing.unread.len() {
            let is_needed = !can_pass_without(&lacking, &standing.unread)
                || standing.unread.iter().any(|name| objects(view, name));
            if !absent.is_empty() && is_needed {
                let why = format!("no quorum without {}", with_commas(&absent));
                round.leave_to_person(speaker, id, &why);
            } else if !standing.unsigned.is_empty() {
                for (name, reading) in &standing.unsigned {
                    round.sign(name, Statement::Review(reading.review(id, &absent)));
                }
                return Ok(());
            } else if let Some(why) = only_for_owner(round.session.charter()?.1, view, &lacking) {
                round.leave_to_person(speaker, id, &why);
            }
        }
        let has_verdict = standing.unread.len() < reviewers.len();
        if is_review_due(view, &lacking, &reviewers, tests)
            && let Some(why) = self.start(round, view, (digest, has_verdict), &standing.unread)?
        {
            round.leave_to_person(speaker, id, &why);
        }
        Ok(())
    }

    /// A review in the ledger comes before a remembered verdict. So the person can sign with the key
    /// of a reviewer in its place.
    fn standing(
        &self,
        round: &Round<'_>,
        view: &ProposalView,
        digest: Digest,
        reviewers: &[MemberName],
    ) -> Result<Standing> {
        let mut standing = Standing::default();
        let has_objections = round
            .session
            .charter()
            .is_ok_and(|(_, it)| it.policy().objections);
        for name in reviewers {
            let signed = round.session.loaded.tally.opinion(name, view.change_id);
            // An approval is due again if a new charter has ended it. The objection of another
            // member is not a reason: a program neither reads nor overrules one.
            let is_due = view.status.duties_of(name).any(|it| *it == Duty::Review)
                && !view.approvals.contains(name);
            if signed.is_some() && !is_due {
                let is_answered = has_objections && !objects(view, name);
                standing.is_rejected |= signed == Some(Verdict::Reject) && !is_answered;
                continue;
            }
            let attempt = self.attempts.get(&(digest, name.clone()));
            let known = attempt.and_then(|attempt| attempt.reading.clone());
            match known.map_or_else(
                || self.memory.record(digest, name).reading(),
                |it| Ok(Some(it)),
            )? {
                Some(reading) => {
                    standing.is_rejected |= reading.verdict == Verdict::Reject;
                    standing.unsigned.push((name.clone(), reading));
                }
                None => standing.unread.push(name.clone()),
            }
        }
        Ok(standing)
    }

    fn sign_rejections(
        &mut self,
        round: &mut Round<'_>,
        id: EntryId,
        standing: Standing,
    ) -> Result<()> {
        for (name, reading) in standing.unsigned {
            if reading.verdict == Verdict::Reject {
                round.sign(&name, Statement::Review(reading.review(id, &[])));
            }
        }
        if self.memory.rejections(round.now).all(|it| it.change != id) {
            let history = History::of(round.session, &self.memory, id, round.now)?;
            self.memory
                .add_rejection(history.into_rejection(round.now))?;
        }
        Ok(())
    }

    /// Returns those of the `unread` that are paused or have had no result for too long, each with the cause.
    fn absent(&self, digest: Digest, unread: &[MemberName]) -> Vec<String> {
        let mut absent = Vec::new();
        for name in unread {
            if self.paused.contains(name) {
                absent.push(format!("{name} (paused by the owner)"));
            } else if let Some(attempt) = self.attempts.get(&(digest, name.clone()))
                && attempt.job.is_none()
                && attempt.since.elapsed() >= self.wait
                && let Some(failure) = attempt.failure.as_ref().or(self.outages.get(name))
                && failure.last.reaction != Reaction::LeaveToPerson
            {
                absent.push(format!("{name} ({})", failure.last.cause));
            }
        }
        absent
    }

    /// Starts the `unread` reviewers that may run now. Returns why the change needs the person, if
    /// it does.
    fn start(
        &mut self,
        round: &mut Round<'_>,
        view: &ProposalView,
        (digest, has_verdict): (Digest, bool),
        unread: &[MemberName],
    ) -> Result<Option<String>> {
        let (id, author, now) = (view.change_id, &view.proposer, round.now);
        let (mut ready, mut is_begun) = (Vec::new(), has_verdict);
        for name in unread.iter().filter(|name| !self.paused.contains(name)) {
            let key = (digest, name.clone());
            if self.attempts.get(&key).is_some_and(|it| it.job.is_some()) {
                is_begun = true;
                continue;
            }
            let own = self.attempts.get(&key).and_then(|it| it.failure.as_ref());
            if let Some(own) = own.filter(|it| it.last.reaction == Reaction::LeaveToPerson) {
                return Ok(Some(own.last.cause.clone()));
            }
            let mut failures = self.outages.get(name).into_iter().chain(own);
            let Some(pause) = failures.find(|it| !it.backoff.left(now).is_zero()) else {
                ready.push((name, own.is_some()));
                continue;
            };
            round.comment(name, id, format!("{COULD_NOT_REVIEW}{}", pause.last.cause));
            round.is_waiting = true;
            self.attempts.entry(key).or_insert_with(|| Attempt::new(id));
        }
        if ready.is_empty() {
            return Ok(None);
        }
        let history = History::of(round.session, &self.memory, id, now)?;
        if history.rejected_versions() >= VERSIONS {
            return Ok(Some(too_many_versions()));
        }
        if self.memory.runs_today(author, round.date) >= self.runs_per_day {
            if !is_begun {
                let limit = self.runs_per_day;
                return Ok(Some(format!(
                    "{author} has had the {limit} reviews of a day"
                )));
            }
            // Some verdicts alone are worth nothing, so each other reviewer still gets one run.
            ready.retain(|(_, is_retry)| !is_retry);
        }
        for (name, is_retry) in ready {
            let priority = if is_retry {
                Priority::Early
            } else {
                Priority::Review
            };
            let (Some(program), Some(slot)) =
                (self.programs.get(name).cloned(), round.slot(priority))
            else {
                continue;
            };
            let assignment = Assignment::of(round.session, id, &history.earlier())?;
            self.memory.count_run(author, name, round.date)?;
            let record = self.memory.record(digest, name);
            let description = round.describe(name, Some(id), None);
            let job = round.start(slot, description, move |stop| {
                let result = program.review(&assignment, &record.0, stop);
                if let Ok(reading) = &result
                    && let Err(error) = record.save(reading)
                {
                    tracing::debug!(%error, "a verdict was not saved");
                }
                Ok(result)
            });
            let attempt = self.attempts.entry((digest, name.clone()));
            attempt.or_insert_with(|| Attempt::new(id)).job = Some(job);
            round.report(EventKind::Reviewing, name, id, String::new());
        }
        Ok(None)
    }

    /// Leaves rejected changes to the person if they are disputed, or if they were the last try.
    pub fn end_loops(&self, round: &mut Round<'_>) {
        let session = round.session;
        let tally = &session.loaded.tally;
        for rejection in self.memory.rejections(round.now) {
            let id = rejection.change;
            if tally.is_withdrawn(id) || tally.is_reviewed(id) {
                continue;
            }
            let mut own = rejecters(session, id).filter(|it| self.programs.contains_key(&it.0));
            if rejection.versions >= VERSIONS {
                if let Some((name, _)) = own.next() {
                    round.leave_to_person(&name, id, &too_many_versions());
                }
            } else if let Some((name, _)) = own.find(|it| is_disputed(session, id, it.1)) {
                round.leave_to_person(&name, id, "the author disputes a finding");
            }
        }
    }
}

impl Attempt {
    fn new(change: EntryId) -> Self {
        Self {
            change,
            since: Instant::now(),
            job: None,
            reading: None,
            failure: None,
        }
    }
}

fn objects(view: &ProposalView, member: &MemberName) -> bool {
    view.status.objections.iter().any(|it| it.member == *member)
}

fn too_many_versions() -> String {
    format!("{VERSIONS} versions were rejected")
}

/// Returns whether paying for reviews of a change can take it further. `lacking` are its
/// conditions on approvals that are not satisfied.
fn is_review_due(
    view: &ProposalView,
    lacking: &[ConditionReport],
    reviewers: &[MemberName],
    tests: Tests,
) -> bool {
    let mut asked = lacking.iter().flat_map(|condition| &condition.missing);
    match tests {
        _ if view.status.blocker == Some(Blocker::FailedCheck) => false,
        Tests::Pending => false,
        // The charter's order of steps is about the latest version, which may not be tested yet.
        Tests::Passed => {
            asked.any(|member| reviewers.contains(member))
                || reviewers.iter().any(|name| objects(view, name))
        }
        Tests::Later => {
            let mut due = view.status.due_from(&Duty::Review);
            due.any(|member| reviewers.contains(member))
        }
    }
}

/// Returns whether the other members can still give all approvals that a change needs.
fn can_pass_without(lacking: &[ConditionReport], absent: &[MemberName]) -> bool {
    lacking.iter().all(|condition| {
        let others = condition.missing.iter().filter(|it| !absent.contains(it));
        condition.by.len() + others.count() >= condition.needed
    })
}

/// Says what a change waits for, if only owners can give the approvals that it lacks.
fn only_for_owner(
    charter: &Charter,
    view: &ProposalView,
    lacking: &[ConditionReport],
) -> Option<String> {
    let mut missing = BTreeSet::from_iter(lacking.iter().flat_map(|condition| &condition.missing));
    missing.extend(view.status.objections.iter().map(|it| &it.member));
    if missing.is_empty() || !missing.iter().all(|name| charter.is_owner(name)) {
        return None;
    }
    Some(format!("{} must approve it", with_commas(missing)))
}
