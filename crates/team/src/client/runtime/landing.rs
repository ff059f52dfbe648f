//! The landing step of a tick, and the turns in which watchers take it (ADR 0050).

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error as _;
use std::time::Duration;

use crate::backoff::time_left;
use crate::charter::MemberName;
use crate::client::changes::landing::land::land;
use crate::client::error::{Error, Result};
use crate::client::session::participant::Participant;
use crate::client::session::remote::LandingForbidden;
use crate::client::{Code, Note, Outcome};
use crate::consensus::Tally;
use crate::gate::RefusalCode;
use crate::id::{Digest, EntryId};
use crate::ledger::LaneRef;
use crate::ledger::limits::RENEWAL_DISTANCE;
use crate::store::{
    Purpose, PushOutcome, RefUpdate, holds_first_versions, kept_on_remote, purpose_of_ref,
};

/// The most proposal refs that one push deletes.
const MAX_DELETIONS: usize = 100;

/// For how long a live lock or a race can explain that landings fail.
const PASSING_TROUBLE: Duration = Duration::from_secs(5);

/// How long the first member has to land a decision. That is enough for a poll, a fetch and a push
/// over ssh, at 100 ms a round trip.
const TURN: Duration = Duration::from_secs(5);

/// Lands decisions without anybody beside it. By default it does so at once.
#[derive(Default)]
pub struct Lander {
    /// Whether a member leaves each decision to the one whose turn comes first.
    takes_turns: bool,
    /// Whether it lands only while the clone's settings leave that to nobody else.
    obeys_settings: bool,
    /// Since when each ref has waited for another member, by its first decision that has not landed.
    waiting_since: BTreeMap<EntryId, i64>,
    /// How much longer the last call has left a decision to that member.
    pub time_until_turn: Option<Duration>,
    /// Whether the host has refused a landing of this member.
    was_forbidden: bool,
    /// Whether the remote has refused to delete proposal refs.
    keeps_proposals: bool,
}

impl Lander {
    /// Returns a lander that stands back for a landing account, or for a panel elsewhere.
    pub fn of_member() -> Self {
        Self {
            obeys_settings: true,
            ..Self::default()
        }
    }

    /// Returns the same lander, for a watcher that runs beside those of the other members.
    pub fn in_turns(self) -> Self {
        Self {
            takes_turns: true,
            ..self
        }
    }

    /// Lands everything that can land, if it is time. Fails if some decision did not.
    pub fn land(&mut self, participant: &mut Participant, now: i64) -> Result<()> {
        self.time_until_turn = None;
        if self.obeys_settings && !participant.session().may_land() {
            return Ok(());
        }
        let Some(wait) = self.wait_for_turn(participant, now)? else {
            self.delete_spent_proposals(participant);
            return Ok(());
        };
        if !wait.is_zero() {
            self.time_until_turn = Some(wait);
            return Ok(());
        }
        let answer = land(participant, None).inspect_err(|error| {
            let is_forbidden = error.source().is_some_and(|it| it.is::<LandingForbidden>());
            self.was_forbidden |= is_forbidden && participant.member().is_some();
        })?;
        if let (Outcome::No(code), Some(stuck)) = (answer.outcome, answer.view.stuck.first()) {
            let name = &stuck.name;
            let message = format!("No decision can move {name}. `git quorum verify` says why.");
            return Err(Error::new(code, message));
        }
        Ok(())
    }

    /// Returns what a member should know once the host has refused her landing.
    pub fn advice(&self) -> Option<Note> {
        self.was_forbidden
            .then(|| Note::ToDo(LandingForbidden.to_string()))
    }

    /// Starts the timers of new decisions. Returns how long it takes until it is time to land one, or
    /// `None` if no ref is behind.
    fn wait_for_turn(&mut self, participant: &Participant, now: i64) -> Result<Option<Duration>> {
        let tally = &participant.session().loaded.tally;
        let mut waiting_since = BTreeMap::new();
        for name in tally.proposed_refs() {
            // A decision that only deletes a ref waits for `land`.
            if let Some(progress) = tally.ref_progress(name, participant.current(name.as_str())?)
                && progress.moves.iter().any(|next| next.to.is_some())
                && let Some(&decision) = progress.ahead.first()
            {
                let since = self.waiting_since.get(&decision).copied();
                waiting_since.insert(decision, since.unwrap_or(now));
            }
        }
        self.waiting_since = waiting_since;
        let waits = self.waiting_since.iter().map(|(decision, since)| {
            if self.lands_at_once(participant, *decision) {
                Duration::ZERO
            } else {
                time_left(Some(*since), TURN, now)
            }
        });
        Ok(waits.min())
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
        !self.was_forbidden && first_to_land(tally, decision).as_ref() == Some(member)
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
