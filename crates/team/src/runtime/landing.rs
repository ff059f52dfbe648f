//! The landing step of a tick, and the turns in which watchers take it (ADR 0050 and 0066).

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error as _;
use std::time::Duration;

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::LaneRef;
use git_quorum_core::ledger::limits::RENEWAL_DISTANCE;
use git_quorum_gate::RefusalCode;
use git_quorum_repository::backoff::time_left;
use git_quorum_repository::failpoint;
use git_quorum_repository::store::{
    Purpose, PushOutcome, RefUpdate, holds_first_versions, kept_on_remote, purpose_of_ref,
};

use crate::changes::landing::land::{Attempt, land_with};
use crate::changes::standing::reader::may_land;
use crate::error::{Error, Result};
use crate::session::host_answers::HostAnswers;
use crate::session::participant::Participant;
use crate::session::remote::LandingForbidden;
use crate::session::settings::team_author;
use crate::{Code, Note, Outcome};

/// The most proposal refs that one push deletes.
const MAX_DELETIONS: usize = 100;

/// For how long a live lock or a race can explain that landings fail.
const PASSING_TROUBLE: Duration = Duration::from_secs(5);

/// How long the first member has to land a decision. That is enough for a poll, a fetch and a push
/// over ssh, at 100 ms a round trip.
const TURN: Duration = Duration::from_secs(5);

/// How long a watcher gives a landing account after its own first refusal. An idle account polls every
/// ten seconds.
const ACCOUNT_TURN: Duration = Duration::from_secs(15);

/// For how many round timeouts a decision is left to a landing account.
const ACCOUNT_TIMEOUTS: u32 = 10;

/// After how many round timeouts a landing is overdue, so that a member without a vote tries it.
const OVERDUE_TIMEOUTS: u32 = 6;

/// A ref that is behind its decisions.
struct Wait {
    /// The first decision that has not landed.
    decision: EntryId,
    /// When the lander first saw that decision.
    since: i64,
    /// How long it takes until it is time to land it.
    left: Duration,
}

/// Lands decisions without anybody beside it. By default it does so at once.
#[derive(Default)]
pub struct Lander {
    /// Whether a member leaves each decision to the one whose turn comes first.
    takes_turns: bool,
    /// Whether it leaves landing to a landing account, or to a panel elsewhere.
    stands_back: bool,
    /// Since when each ref has waited for another member, by its first decision that has not landed.
    waiting_since: BTreeMap<EntryId, i64>,
    /// How much longer the last call has left a decision to that member.
    pub time_until_turn: Option<Duration>,
    /// The message with which the host has last refused a landing of this member.
    refusal: Option<String>,
    /// When the host first refused a landing of this watcher.
    first_refused: Option<i64>,
    /// Whether the remote has refused to delete proposal refs.
    keeps_proposals: bool,
}

impl Lander {
    /// Returns a lander that stands back for a landing account, or for a panel elsewhere.
    pub fn of_member() -> Self {
        Self {
            stands_back: true,
            ..Self::default()
        }
    }

    /// Returns the same lander, for a watcher that runs beside those of the other members.
    pub(crate) fn in_turns(self) -> Self {
        Self {
            takes_turns: true,
            ..self
        }
    }

    /// Lands everything that can land, if it is time. Fails if some decision did not.
    pub fn land(&mut self, participant: &mut Participant, now: i64) -> Result<()> {
        self.time_until_turn = None;
        if self.stands_back && !may_land(participant.session()) {
            return Ok(());
        }
        let mut waits = self.waits(participant, now)?;
        if waits.is_empty() {
            if !self.leaves_it_to_voters(participant)? {
                self.delete_spent_proposals(participant);
            }
            return Ok(());
        }
        let reserved = self.left_to_others(participant, &waits, now)?;
        let account_turn = failpoint::deadline(ACCOUNT_TURN);
        let after_refusal = time_left(self.first_refused, account_turn, now);
        for (name, wait) in &mut waits {
            let own_turn = wait.left.max(after_refusal);
            wait.left = reserved.get(name).copied().unwrap_or(own_turn);
        }
        let times = Vec::from_iter(waits.values().map(|it| it.left));
        self.time_until_turn = times.iter().copied().filter(|it| !it.is_zero()).min();
        if !times.contains(&Duration::ZERO) {
            return Ok(());
        }
        let landed = self.try_to_land(participant, reserved.into_keys().collect());
        // Only a refusal shows a voter that another account lands. If that account does, all is well.
        if landed.is_err()
            && self.refusal.is_some()
            && self.stands_back
            && self.takes_turns
            && self.first_refused.is_none()
        {
            self.first_refused = Some(now);
            self.time_until_turn = Some(account_turn);
            return Ok(());
        }
        landed
    }

    fn try_to_land(
        &mut self,
        participant: &mut Participant,
        left_out: BTreeSet<RefName>,
    ) -> Result<()> {
        let tries_once = self.tries_once(participant)?;
        if tries_once && let Some(refusal) = &self.refusal {
            return Err(Error::new(Code::Refused, refusal.clone()));
        }
        let attempt = Attempt {
            proposal: None,
            left_out,
            takes_first_refusal: tries_once,
        };
        let answer = land_with(participant, &attempt).inspect_err(|error| {
            let is_forbidden = error.source().is_some_and(|it| it.is::<LandingForbidden>());
            if is_forbidden && participant.member().is_some() {
                self.refusal = Some(error.message.clone());
            }
        })?;
        if let (Outcome::No(code), Some(stuck)) = (answer.outcome, answer.view.stuck.first()) {
            let name = &stuck.name;
            let message = format!("No decision can move {name}. `git quorum verify` says why.");
            return Err(Error::new(code, message));
        }
        // Her next `sync` says why a branch stays behind.
        if team_author(&participant.session().repo)?.is_some() {
            participant.session().follow_landings()?;
        }
        Ok(())
    }

    /// Returns whether this is a command that waits for a member without a vote. The voters' watchers
    /// land too, so her one push is only a help.
    fn tries_once(&self, participant: &Participant) -> Result<bool> {
        Ok(self.stands_back && !self.takes_turns && lacks_vote(participant)?)
    }

    /// Returns whether this is a member without a vote, who lands only what is overdue and tidies
    /// nothing. A forge would refuse her push, and she would read an error about a healthy landing.
    fn leaves_it_to_voters(&self, participant: &Participant) -> Result<bool> {
        Ok(self.stands_back && participant.has_remote() && lacks_vote(participant)?)
    }

    /// Returns what a member should know once the host has refused her landing.
    pub(crate) fn advice(&self) -> Option<Note> {
        let is_news = self.stands_back && self.refusal.is_some();
        is_news.then(|| {
            Note::ToDo(format!(
                "The server has refused a landing. {LandingForbidden}"
            ))
        })
    }

    /// Starts the timers of new decisions, and returns the wait of each ref that is behind.
    fn waits(&mut self, participant: &Participant, now: i64) -> Result<BTreeMap<RefName, Wait>> {
        let tally = &participant.session().loaded.tally;
        let mut waiting_since = BTreeMap::new();
        let mut waits = BTreeMap::new();
        for name in tally.proposed_refs() {
            if let Some(progress) = tally.ref_progress(name, participant.current(name.as_str())?)
                && !progress.moves.is_empty()
                && let Some(&decision) = progress.ahead.first()
            {
                let since = self.waiting_since.get(&decision).copied().unwrap_or(now);
                waiting_since.insert(decision, since);
                let left = if self.lands_at_once(participant, decision) {
                    Duration::ZERO
                } else {
                    time_left(Some(since), TURN, now)
                };
                let wait = Wait {
                    decision,
                    since,
                    left,
                };
                waits.insert(name.clone(), wait);
            }
        }
        self.waiting_since = waiting_since;
        Ok(waits)
    }

    /// Returns the refs that are left to a landing account or to the voters now, each with the time
    /// that remains.
    fn left_to_others(
        &self,
        participant: &mut Participant,
        waits: &BTreeMap<RefName, Wait>,
        now: i64,
    ) -> Result<BTreeMap<RefName, Duration>> {
        let mut reserved = BTreeMap::new();
        let round_timeout = match participant.writer() {
            Some(writer) if self.stands_back => writer.round_timeout()?,
            _ => return Ok(reserved),
        };
        let leaves_it_to_voters = self.leaves_it_to_voters(participant)?;
        let mut answers = HostAnswers::of(participant.session(), participant.remote_name());
        for (name, wait) in waits {
            let timeouts = if answers.is_reserved(name, participant.current(name.as_str())?) {
                ACCOUNT_TIMEOUTS
            } else if leaves_it_to_voters {
                OVERDUE_TIMEOUTS
            } else {
                continue;
            };
            // This command's own timer still ends if the clone's file cannot be written.
            let since = answers.start_waiting(name, wait.decision, wait.since);
            let left = time_left(Some(since), round_timeout.saturating_mul(timeouts), now);
            if !left.is_zero() {
                reserved.insert(name.clone(), left);
            }
        }
        Ok(reserved)
    }

    fn lands_at_once(&self, participant: &Participant, decision: EntryId) -> bool {
        // An observer is the landing account.
        let Some(member) = participant.member() else {
            return true;
        };
        // Without a remote, an attempt costs no connection.
        if !self.takes_turns || !participant.has_remote() {
            return true;
        }
        let tally = &participant.session().loaded.tally;
        self.refusal.is_none() && first_to_land(tally, decision).as_ref() == Some(member)
    }

    /// Deletes proposal refs that have no more use, which only a gate with `proc-receive` does by
    /// itself. They do no harm, so a failure is not reported.
    fn delete_spent_proposals(&mut self, participant: &mut Participant) {
        if self.keeps_proposals {
            return;
        }
        let Some(remote_refs) = participant.remote_refs() else {
            return;
        };
        let loaded = &participant.session().loaded;
        let kept = kept_on_remote(loaded, remote_refs);
        let mut deletions = Vec::new();
        for name in remote_refs.keys() {
            if deletions.len() < MAX_DELETIONS
                && let Some(LaneRef::Proposal(id)) = loaded.refs.read(name)
                && is_spent(participant, id, &kept)
            {
                deletions.push(RefUpdate {
                    name: name.clone(),
                    value: None,
                    rewrite: true,
                });
            }
        }
        if !deletions.is_empty() {
            let outcome = participant.push_once(&deletions);
            self.keeps_proposals = matches!(outcome, Ok(PushOutcome::Refused { .. }));
        }
    }
}

/// Returns whether a participant is a member who does not vote.
fn lacks_vote(participant: &Participant) -> Result<bool> {
    let (_, charter) = participant.session().charter()?;
    Ok(participant.member().is_some_and(|it| !charter.votes(it)))
}

/// Chooses among the members whose precommits made a decision, because they were there a moment ago.
/// The choice changes with each decision, so a member who never lands delays only some of them.
fn first_to_land(tally: &Tally, decision: EntryId) -> Option<MemberName> {
    let members = tally.decision(decision)?.precommits.into_keys();
    members.min_by_key(|member| Digest::of(format!("{decision} {member}").as_bytes()))
}

/// Returns whether landings that have failed for so long need a repair, because of a stale lock or
/// a damaged file. An outage ends by itself, and another account may land what this one may not.
pub(super) fn needs_repair(error: &Error, failing_for: Duration) -> bool {
    let is_about_files = match error.code {
        Code::Busy | Code::Locked | Code::Git | Code::Io => true,
        // The message quotes the gate.
        Code::Refused => error.message.contains(RefusalCode::Unavailable.code()),
        _ => false,
    };
    is_about_files && failing_for >= PASSING_TROUBLE
}

/// Whether a lander deletes the ref of a proposal. `kept` are the first versions that the remote's
/// `kept/` refs reach.
fn is_spent(participant: &Participant, id: EntryId, kept: &BTreeSet<EntryId>) -> bool {
    let tally = &participant.session().loaded.tally;
    match tally.proposal(id).map(|it| purpose_of_ref(tally, it)) {
        Some(Purpose::Landing(decision)) => has_landed(participant, decision) == Some(true),
        Some(Purpose::Keeping(_)) => kept.contains(&id),
        // In earlier versions this also holds for first versions that a batch can still bring.
        Some(Purpose::Spent) => {
            holds_first_versions(tally) || tally.decisions_since(id) > RENEWAL_DISTANCE
        }
        Some(Purpose::Deciding | Purpose::Renewing) | None => false,
    }
}

/// Whether the remote's ref holds this decision or a later one. `None` if that is not known.
fn has_landed(participant: &Participant, id: EntryId) -> Option<bool> {
    let tally = &participant.session().loaded.tally;
    let name = &tally.ref_change(id)?.name;
    let progress = tally.ref_progress(name, participant.current(name.as_str()).ok()?)?;
    Some(tally.is_decided(id) && progress.has_landed(tally.proposal(id)?))
}
