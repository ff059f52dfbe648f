//! The landing step of a tick.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::client::changes::landing::land::land;
use crate::client::error::{Error, Result};
use crate::client::session::participant::Participant;
use crate::client::{Code, Outcome};
use crate::gate::RefusalCode;
use crate::id::EntryId;
use crate::ledger::LaneRef;
use crate::ledger::limits::RENEWAL_DISTANCE;
use crate::store::{
    Purpose, PushOutcome, RefUpdate, holds_first_versions, kept_on_remote, purpose_of_ref,
};

/// The most proposal refs that one push deletes.
const MAX_DELETIONS: usize = 100;

/// For how long a live lock or a race can explain that landings fail.
const PASSING_TROUBLE: Duration = Duration::from_secs(5);

/// Lands decisions without anybody beside it.
#[derive(Default)]
pub(crate) struct Lander {
    /// Whether the remote has refused to delete proposal refs.
    keeps_proposals: bool,
}

impl Lander {
    /// Lands everything that can land. Fails if some decision did not.
    pub fn land(&mut self, participant: &mut Participant) -> Result<()> {
        let tally = &participant.session().loaded.tally;
        let mut is_behind = false;
        for name in tally.proposed_refs() {
            let progress = tally.ref_progress(name, participant.current(name.as_str())?);
            // A decision that only deletes a ref waits for `land`.
            is_behind |= progress.is_some_and(|it| it.moves.iter().any(|next| next.to.is_some()));
        }
        if !is_behind {
            self.delete_spent_proposals(participant);
            return Ok(());
        }
        let answer = land(participant, None)?;
        if let (Outcome::No(code), Some(stuck)) = (answer.outcome, answer.view.stuck.first()) {
            let name = &stuck.name;
            let message = format!("No decision can move {name}. `git quorum verify` says why.");
            return Err(Error::new(code, message));
        }
        Ok(())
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
