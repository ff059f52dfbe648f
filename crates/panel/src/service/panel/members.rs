//! Gives each member of a panel a tick of its own when it has something to sign.
//!
//! A tick fetches and pushes. So a member without statements or votes leaves news to the others.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_audit::provenance::name_panel;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{State, Tally};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_repository::store::charter_in_force;
use git_quorum_team::approver::is_model;
use git_quorum_team::changes::messages::notice_format::Notice;
use git_quorum_team::changes::versions::model_reviews::is_approval_of_model;
use git_quorum_team::runtime::events::{Event, EventKind};
use git_quorum_team::runtime::tick::{Merges, Node, Ticker};
use git_quorum_team::session::test_queue::TestQueue;
use git_quorum_team::{Error, Remote, Result, Retry, Workspace as _, Writer};

use super::forge_duties::{ForgeDuties, digest};
use super::planner::is_due;
use crate::service::forge::requests::SigningPlan;

/// After how long a voter looks at news even if no vote seems due. Rare duties rely on that, such as
/// relaying entries.
const HEARTBEAT: Duration = Duration::from_secs(30);

/// How long a member rests after a failure that no retry fixes.
const REST: Duration = Duration::from_secs(60);

/// How the event for a refused statement begins. The simulator asserts that there is none.
pub(crate) const NOT_SIGNED: &str = "Nothing was signed";

/// The keys of a panel: in a clone, or in the simulator.
pub(crate) trait Keys {
    type Workspace: Merges;
    type Remote: Remote<Self::Workspace>;

    /// Returns the ledger as the last member left it.
    fn tally(&self) -> &Tally;

    /// Returns whether a member's key was made for this panel, even if its settings do not name it.
    fn has_key_of(&self, member: &MemberName) -> bool;

    /// Locks a member's key, and fetches.
    fn open(&mut self, member: &MemberName) -> Result<WriterOf<Self>>;

    /// Releases the key.
    fn close(&mut self, writer: WriterOf<Self>, has_failed: bool);

    /// Fails if the writer must not sign a statement, although it would count.
    fn check(writer: &WriterOf<Self>, statement: &Statement) -> Result<()>;

    /// Fetches again if the last push may have landed a decision.
    fn fetch_landings(writer: &mut WriterOf<Self>) -> Result<()>;

    /// Returns whether a failure can pass without a change of settings or members.
    fn may_pass(&self, error: &Error) -> bool;
}

type WriterOf<K> = Writer<<K as Keys>::Workspace, <K as Keys>::Remote>;

/// The members for which a panel signs. Their timers count the panel's uptime.
pub(crate) struct Members {
    states: BTreeMap<MemberName, MemberState>,
    /// Why no approval was signed at the last tick. `None` if the settings match the charter.
    outdated: Option<String>,
}

#[derive(Default)]
struct MemberState {
    ticker: Ticker,
    /// How many entries the ledger had after its last tick, and when that was.
    last: Option<(usize, Duration)>,
    /// When its next tick is due, whatever happens.
    timer: Option<Duration>,
    /// Whether its last tick failed. Then it gets none before its timer.
    has_failed: bool,
    /// The last failure that no retry fixes.
    reported: Option<String>,
    /// The planner returns the same statements until the ledger has them. These never get there.
    refused: BTreeSet<Digest>,
    forge: ForgeDuties,
    queue: TestQueue,
    /// Whether `queue` has changed since its last tick.
    has_new_queue: bool,
}

impl Members {
    pub(crate) fn new(names: impl IntoIterator<Item = MemberName>) -> Self {
        let mut members = BTreeMap::new();
        for name in names {
            let state = MemberState {
                ticker: Ticker::new(HEARTBEAT),
                ..MemberState::default()
            };
            members.insert(name, state);
        }
        Self {
            states: members,
            outdated: None,
        }
    }

    /// Sets what the members sign about pull requests at their next ticks.
    pub(crate) fn assign(&mut self, mut signing: SigningPlan, tally: &Tally) {
        for (name, state) in &mut self.states {
            state.forge.take_from(&mut signing, tally, name);
        }
    }

    /// Tells the members how the panel's tests stand.
    pub(crate) fn set_queue(&mut self, queue: &TestQueue) {
        for state in self.states.values_mut().filter(|it| it.queue != *queue) {
            state.queue = queue.clone();
            state.has_new_queue = true;
        }
    }

    /// Ticks each member from which something is due, once. Returns the failures.
    pub(crate) fn tick(
        &mut self,
        keys: &mut impl Keys,
        mut statements: BTreeMap<MemberName, Vec<Statement>>,
        (now, uptime): (i64, Duration),
    ) -> Vec<Event> {
        self.outdated = self.new_reviewer(keys).map(|name| {
            format!(
                "The panel approves nothing, because its settings lack the new reviewer {name}. \
                 If this lasts, repeat the `git quorum start` that added it."
            )
        });
        for statement in statements.values_mut().flatten() {
            if let Statement::Review(review) = statement {
                name_panel(&mut review.evidence, self.states.keys());
            }
        }
        let mut events = Vec::new();
        let reviewed = BTreeSet::from_iter(self.states.values().flat_map(|it| it.forge.reviewed()));
        for (name, state) in &mut self.states {
            let mut own = statements.remove(name).unwrap_or_default();
            // The planner did not know these reviews. Its call for a person would come after the
            // review that answers it, and so would never end.
            own.retain(
                |it| !matches!(it, Statement::Comment(it) if reviewed.contains(&it.proposal)),
            );
            own.retain(|statement| !state.refused.contains(&digest(statement)));
            if self.outdated.is_some() {
                own.retain(|statement| !is_approval(statement));
            }
            if state.is_due(keys.tally(), name, !own.is_empty(), uptime) {
                let failures = state.tick(keys, (name, own), (now, uptime));
                events.extend(failures.into_iter().map(|event| event.by(Some(name))));
            }
        }
        events
    }

    /// Returns a voter of this panel that its settings lack. `start` gets the charter decided
    /// before it writes the settings, and the other reviewers must not clear a change in between.
    fn new_reviewer<'k>(&self, keys: &'k impl Keys) -> Option<&'k MemberName> {
        charter_in_force(keys.tally())?
            .voters()
            .map(|it| &it.name)
            .find(|name| !self.states.contains_key(*name) && keys.has_key_of(name))
    }

    /// Returns why the last ticks of members failed.
    pub(crate) fn failures(&self) -> impl Iterator<Item = &str> {
        let states = self.states.values();
        states
            .flat_map(|it| it.ticker.failures().chain(it.reported.as_deref()))
            .chain(self.outdated.as_deref())
    }

    /// Returns how long it takes until a timer of a member ends.
    pub(crate) fn pause(&self, uptime: Duration) -> Option<Duration> {
        let first = self.states.values().filter_map(|state| state.timer).min()?;
        Some(first.saturating_sub(uptime))
    }
}

impl MemberState {
    fn is_due(
        &self,
        tally: &Tally,
        name: &MemberName,
        has_statements: bool,
        uptime: Duration,
    ) -> bool {
        let Some((entries, ticked)) = self.last else {
            return true;
        };
        if self.timer.is_some_and(|timer| timer <= uptime) {
            return true;
        }
        let is_voter = charter_in_force(tally).is_some_and(|it| it.votes(name));
        let has_news = is_voter && entries != tally.dag().entries().len();
        !self.has_failed
            && (has_statements
                || self.forge.are_due(tally, is_voter)
                || (is_voter && self.has_new_queue && has_work_to_carry(tally, &self.queue))
                || (has_news
                    && (uptime >= ticked + HEARTBEAT || has_work_for_voters(tally, &self.queue))))
    }

    fn tick(
        &mut self,
        keys: &mut impl Keys,
        (member, statements): (&MemberName, Vec<Statement>),
        (now, uptime): (i64, Duration),
    ) -> Vec<Event> {
        let mut node = MemberNode {
            keys,
            member,
            statements,
            refused: &mut self.refused,
            forge: &mut self.forge,
            queue: &self.queue,
            writer: None,
        };
        let result = self.ticker.tick(&mut node, now);
        if let Some(writer) = node.writer {
            let has_failed = !result.as_ref().is_ok_and(|tick| tick.failure.is_none());
            keys.close(writer, has_failed);
        }
        self.has_new_queue = false;
        self.last = Some((keys.tally().dag().entries().len(), uptime));
        match result {
            Ok(tick) => {
                self.has_failed = self.ticker.outage.is_some();
                self.timer = tick.timer.and_then(|timer| uptime.checked_add(timer));
                self.reported = None;
                tick.events
            }
            Err(error) => {
                (self.has_failed, self.timer) = (true, Some(uptime + REST));
                if self.reported.replace(error.to_string()) == Some(error.to_string()) {
                    return Vec::new();
                }
                vec![Event::of_remote(EventKind::Failed, error.to_string())]
            }
        }
    }
}

/// One member during one tick.
struct MemberNode<'a, K: Keys> {
    keys: &'a mut K,
    member: &'a MemberName,
    statements: Vec<Statement>,
    refused: &'a mut BTreeSet<Digest>,
    forge: &'a mut ForgeDuties,
    queue: &'a TestQueue,
    /// `None` before the sync.
    writer: Option<WriterOf<K>>,
}

impl<K: Keys> Node for MemberNode<'_, K> {
    type Workspace = K::Workspace;
    type Remote = K::Remote;

    fn sync(&mut self, _: bool) -> Result<bool> {
        let writer = self.writer.insert(self.keys.open(self.member)?);
        writer.test_queue = self.queue.clone();
        Ok(true)
    }

    fn writer(&mut self) -> Option<&mut WriterOf<K>> {
        self.writer.as_mut()
    }

    fn tally(&self) -> &Tally {
        match &self.writer {
            Some(writer) => writer.workspace().tally(),
            None => self.keys.tally(),
        }
    }

    /// Signs the statements that are still due after the sync. Returns an event for each refusal.
    fn collect_jobs(&mut self) -> Result<Vec<Event>> {
        let (mut events, Some(writer)) = (Vec::new(), &mut self.writer) else {
            return Ok(Vec::new());
        };
        for error in self.forge.sign(writer)? {
            let why = format!("{NOT_SIGNED}: {error}");
            events.push(Event::of_remote(EventKind::Failed, why));
        }
        for statement in std::mem::take(&mut self.statements) {
            if !is_due(writer.workspace().tally(), self.member, &statement) {
                continue;
            }
            let tally = writer.workspace().tally();
            let is_advice =
                is_approval_of_model(tally, tally.charter_in_force(), self.member, &statement);
            let checked = K::check(writer, &statement);
            match checked.map(|()| writer.check_counts(statement.clone())) {
                Ok(Ok(())) => {
                    writer.append(vec![statement], None)?;
                }
                Ok(Err(_)) if is_advice => writer.append_uncounted(statement)?,
                Ok(Err(error)) | Err(error) if error.retry() == Retry::Never => {
                    self.refused.insert(digest(&statement));
                    if let Some(id) = statement.proposal() {
                        let (tally, kind) = (writer.workspace().tally(), EventKind::Failed);
                        let why = format!("{NOT_SIGNED}: {error}");
                        events.push(Event::of_proposal_in(tally, id, kind, why));
                        // People would otherwise wait for this review for ever.
                        if charter_in_force(tally).is_some_and(|own| is_model(own, self.member)) {
                            let notice = Notice::CouldNotReview("its review cannot be signed");
                            writer.append(vec![notice.on(id)], None)?;
                        }
                    }
                }
                Ok(Err(error)) | Err(error) => return Err(error),
            }
        }
        Ok(events)
    }

    /// Only the panel's observer lands, so that a refused landing has one backoff.
    fn land(&mut self) -> Result<()> {
        self.writer.as_mut().map_or(Ok(()), K::fetch_landings)
    }

    fn may_pass(&self, error: &Error) -> bool {
        self.keys.may_pass(error)
    }
}

fn is_approval(statement: &Statement) -> bool {
    matches!(statement, Statement::Review(review) if review.verdict == Verdict::Approve)
}

/// Returns whether a proposal waits for votes, or a change for a batch or a renewal.
fn has_work_for_voters(tally: &Tally, queue: &TestQueue) -> bool {
    let mut unsettled = tally.unsettled();
    unsettled.any(|it| tally.state(it.id) == Some(State::Approved))
        || has_work_to_carry(tally, queue)
}

fn has_work_to_carry(tally: &Tally, queue: &TestQueue) -> bool {
    let is_unrenewed = |id: &EntryId| tally.renewals_by_others(*id).is_empty();
    queue.to_renew.iter().any(is_unrenewed) || has_free_slot(tally, queue)
}

/// Returns whether a change that can still pass waits for a slot which nothing holds.
fn has_free_slot(tally: &Tally, queue: &TestQueue) -> bool {
    tally.next_ref_slots().any(|slot| {
        let mut carried = tally.carried_into(&slot).into_iter();
        !queue.busy.contains(&slot)
            && !carried.any(|id| tally.awaits_checks(id) && !queue.deferred.contains(&id))
            && tally
                .waiting_for(&slot)
                .iter()
                .any(|id| tally.version_that_cannot_pass(*id).is_none())
    })
}
