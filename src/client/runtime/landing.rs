//! Unattended landing: continues after a refusal, and reports each obstacle once.

use std::collections::BTreeSet;

use crate::client::changes::land::land;
use crate::client::changes::proposal::ProposalView;
use crate::client::error::{Error, Result};
use crate::client::session::participant::Participant;
use crate::client::{Code, Outcome};
use crate::id::EntryId;
use crate::ledger::LaneRef;
use crate::store::{PushOutcome, RefUpdate};

/// The pause after the first failed landing, in milliseconds. Each further failure doubles it.
const FIRST_PAUSE: u64 = 1_000;
/// The longest pause between two attempts, in milliseconds.
const LONGEST_PAUSE: u64 = 60_000;
/// The most proposal refs that one push deletes.
const MAX_DELETIONS: usize = 100;

/// A change in whether landing works.
pub(crate) enum LandingNews {
    Failed(Error),
    Recovered,
}

/// The state that unattended landing keeps between attempts.
#[derive(Default)]
pub(crate) struct Lander {
    obstacle: Option<Obstacle>,
    /// Whether the remote has refused to delete proposal refs.
    keeps_proposals: bool,
}

/// Why the last attempt failed, when, and how long to pause after it.
struct Obstacle {
    code: Code,
    at: i64,
    pause: u64,
}

impl Lander {
    /// Lands the decided proposals, unless an attempt has just failed. `now` is in milliseconds.
    pub fn attempt(
        &mut self,
        participant: &mut Participant,
        decided: &[&ProposalView],
        now: i64,
    ) -> Option<LandingNews> {
        if decided.is_empty() {
            self.delete_landed_proposals(participant);
            return self.recover();
        }
        if self
            .obstacle
            .as_ref()
            .is_some_and(|last| now.abs_diff(last.at) < last.pause)
        {
            return None;
        }
        let Err(error) = land_what_can_land(participant, decided) else {
            return self.recover();
        };
        let (is_new, pause) = match &self.obstacle {
            Some(last) => (last.code != error.code, LONGEST_PAUSE.min(2 * last.pause)),
            None => (true, FIRST_PAUSE),
        };
        self.obstacle = Some(Obstacle {
            code: error.code,
            at: now,
            pause,
        });
        if is_new {
            Some(LandingNews::Failed(error))
        } else {
            None
        }
    }

    fn recover(&mut self) -> Option<LandingNews> {
        self.obstacle.take().map(|_| LandingNews::Recovered)
    }

    /// Deletes the refs of landed proposals, which only a gate with `proc-receive` does by itself.
    /// They do no harm, so a failure is not reported.
    fn delete_landed_proposals(&mut self, participant: &mut Participant) {
        if self.keeps_proposals {
            return;
        }
        let refs = &participant.session().loaded.refs;
        let mut deletions = Vec::new();
        for name in participant.remote_ref_names() {
            if deletions.len() < MAX_DELETIONS
                && let Some(LaneRef::Proposal(id)) = refs.read(&name)
                && has_landed(participant, id) == Some(true)
            {
                deletions.push(RefUpdate {
                    name,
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

/// Whether the remote's ref holds this decision or a later one. `None` if that is not known.
fn has_landed(participant: &Participant, id: EntryId) -> Option<bool> {
    let tally = &participant.session().loaded.tally;
    let name = &tally.ref_change(id)?.name;
    let progress = tally.ref_progress(name, participant.current(name.as_str()).ok()?)?;
    Some(tally.is_decided(id) && progress.has_landed(tally.proposal(id)?))
}

/// Fails if some decision did not land.
fn land_what_can_land(participant: &mut Participant, decided: &[&ProposalView]) -> Result<()> {
    let answer = match land(participant, None) {
        Ok(answer) => answer,
        Err(error) => {
            // All refs go in one push, and a refused tag must not hold up a branch.
            let refs: BTreeSet<_> = decided.iter().map(|proposal| &proposal.subject).collect();
            if refs.len() > 1 {
                for proposal in decided {
                    let _ = land(participant, Some(&proposal.id.to_string()));
                }
            }
            return Err(error);
        }
    };
    match (answer.outcome, answer.view.stuck.first()) {
        (Outcome::No(code), Some(stuck)) => {
            let message = format!(
                "No decision can move {}. `git quorum verify` says why.",
                stuck.name
            );
            Err(Error::new(code, message))
        }
        _ => Ok(()),
    }
}
