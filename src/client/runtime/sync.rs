//! Exchanging entries and casting the votes that are due; and waiting for a proposal.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

use super::renew::finish_and_renew;
use crate::charter::MemberName;
use crate::client::answer::Answer;
use crate::client::changes::lost::LostProposal;
use crate::client::changes::proposal::{ProposalState, ProposalView};
use crate::client::changes::proposal_step::{after_objection, next_for};
use crate::client::error::Result;
use crate::client::list::{Bounded, SHOWN};
use crate::client::session::Session;
use crate::client::session::participant::Participant;
use crate::client::{Code, Context, NextStep, WriteOptions};
use crate::consensus::{Subject, Waiting};
use crate::id::EntryId;
use crate::ledger::Round;
use crate::repo::Repo;

/// The longest sleep of [`wait`] between two polls of the remote.
const POLL: Duration = Duration::from_secs(2);

/// How long [`wait`] sleeps after a poll that found new entries, when nothing is due earlier.
const SOON: Duration = Duration::from_millis(250);

/// The shortest sleep between two polls.
pub(crate) const SHORTEST: Duration = Duration::from_millis(20);

/// What a vote waits for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct WaitingView {
    /// The subject of the slot.
    pub subject: Subject,
    /// The round.
    pub round: Round,
    /// The guide of the round, if the vote waits for its prevote.
    pub guide: Option<MemberName>,
    /// Milliseconds until the member goes on without it.
    pub left_ms: u64,
}

impl WaitingView {
    fn of(waiting: &Waiting) -> Self {
        Self {
            subject: waiting.slot.subject.clone(),
            round: waiting.round,
            guide: waiting.guide.clone(),
            left_ms: u64::try_from(waiting.left.as_millis()).unwrap_or(u64::MAX),
        }
    }

    fn all(participant: &Participant) -> Vec<Self> {
        participant.waiting().iter().map(Self::of).collect()
    }
}

/// What an exchange brought.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Synced {
    /// Entries that were appended, in order.
    pub entries: Vec<EntryId>,
    /// What was carried over to the latest decision: the member's own proposals, and batches.
    pub renewed: Vec<ProposalView>,
    /// How many entries are known.
    pub known: usize,
    /// What votes wait for.
    pub waiting: Vec<WaitingView>,
    /// Open proposals.
    pub proposals: Bounded<ProposalView>,
    /// Proposals of the member that lost, until the member proposes again or withdraws them.
    pub lost: Bounded<LostProposal>,
    /// How many things the member can do now. `git quorum next` lists them.
    pub tasks: usize,
}

/// Fetches, casts every vote that is due, and pushes. An observer only fetches. Without network,
/// forgets what former remotes showed.
///
/// The answer is no when something could not be exchanged. Everything else was done then.
pub fn sync(participant: &mut Participant) -> Result<Answer<Synced>> {
    if !participant.has_remote() {
        participant.forget_former_remotes()?;
    }
    let renewed = finish_and_renew(participant)?;
    participant.fetch_landings()?;
    let session = participant.session();
    let renewed = renewed.into_iter().map(|id| session.view(id));
    let proposals = session.open_proposals(SHOWN)?;
    let (lost, agenda) = match participant.member() {
        Some(member) => {
            let lost = session.lost_proposals(member, SHOWN)?;
            let agenda = session.agenda(member, &proposals.shown, &lost.shown, usize::MAX)?;
            (lost, agenda.tasks.shown)
        }
        None => Default::default(),
    };
    let view = Synced {
        entries: participant.appended().to_vec(),
        renewed: renewed.collect::<Result<_>>()?,
        known: session.loaded.tally.dag().entries().len(),
        waiting: WaitingView::all(participant),
        proposals,
        lost,
        tasks: agenda.len(),
    };
    let open = &view.proposals.shown;
    // A vote waits for others, but a proposal without enough reviews waits for those first.
    let is_under_vote = open
        .iter()
        .any(|proposal| proposal.state == ProposalState::Approved);
    let next = if is_under_vote && !view.waiting.is_empty() {
        Some(NextStep::Sync)
    } else if let Some(task) = agenda.first() {
        Some(task.step.clone())
    } else if let Some(proposal) = open.first() {
        next_for(proposal, participant.member()).filter(|step| participant.session().can_take(step))
    } else {
        None
    };
    let answer = if session.is_exchange_incomplete() {
        Answer::no(Code::ExchangeIncomplete, view).next(session.after_incomplete_exchange())
    } else {
        Answer::yes(view).next(next)
    };
    Ok(answer.notes(session.notes.clone()))
}

/// How often a command looks at the remote: soon again after each new entry, because the members
/// answer each other, and then less and less often.
#[derive(Debug, Default)]
pub(crate) struct Pace {
    known: usize,
    pause: Duration,
}

impl Pace {
    /// Returns how long to sleep after a poll that found this many entries in the ledger, at most
    /// `longest`.
    pub(crate) fn after(&mut self, known: usize, longest: Duration) -> Duration {
        self.pause = if known == self.known {
            self.pause.saturating_mul(2).min(longest)
        } else {
            SOON.min(longest)
        };
        self.known = known;
        self.pause
    }
}

/// What to wait for.
#[derive(Debug, Clone)]
pub struct Wait {
    /// The proposal's id, or its first digits.
    pub proposal: String,
    /// How long to wait at most. `None` means without end.
    pub timeout: Option<Duration>,
}

/// A proposal that was waited for.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Waited {
    /// The proposal.
    pub id: EntryId,
    /// The proposal as it is now.
    pub proposal: ProposalView,
    /// What the member's own votes wait for.
    pub waiting: Vec<WaitingView>,
    /// Who rejects the proposal or reports a failed check, and the start of the reason. Empty if
    /// nobody does.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(default)]
    pub objection: String,
    /// Why the proposal cannot go on. Absent unless it is the member's own, and has lost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost: Option<LostProposal>,
}

/// Waits until a proposal is settled, and casts the votes that are due meanwhile. `progress` is
/// called before each sleep.
///
/// The answer is no when the proposal is settled but not decided, and when the time is over. It is yes
/// when the ref has everything that the proposal would bring.
pub fn wait(
    repo: &Repo,
    context: &Context,
    options: &WriteOptions,
    request: &Wait,
    mut progress: impl FnMut(&Waited),
) -> Result<Answer<Waited>> {
    let deadline = request
        .timeout
        .and_then(|timeout| i64::try_from(timeout.as_millis()).ok())
        .and_then(|timeout| context.clock.now().checked_add(timeout));
    let mut pace = Pace::default();
    let polling = repo.polling();
    loop {
        let session = Session::open(polling.clone(), context)?;
        let mut participant = Participant::open(session, context, options)?;
        let asked = participant.session().proposal(&request.proposal)?;
        finish_and_renew(&mut participant)?;
        let id = participant.session().loaded.tally.current_version(asked);
        let mut view = Waited {
            id,
            proposal: participant.session().view(id)?,
            waiting: WaitingView::all(&participant),
            objection: participant.session().objection(id),
            lost: None,
        };
        let notes = participant.session().notes.clone();
        let state = view.proposal.state;
        if state.is_decided() || state == ProposalState::Contained {
            let next = next_for(&view.proposal, participant.member())
                .filter(|step| participant.session().can_take(step));
            return Ok(Answer::yes(view).next(next).notes(notes));
        }
        if !state.is_open() {
            view.lost = own_loss(&participant, id)?;
            let next = view
                .lost
                .as_ref()
                .map_or(NextStep::Show(view.proposal.change_id), LostProposal::next);
            return Ok(Answer::no(Code::NotDecided, view).next(next).notes(notes));
        }
        let left = deadline.map(|end| {
            let left = end.saturating_sub(context.clock.now());
            Duration::from_millis(u64::try_from(left).unwrap_or(0))
        });
        if left.is_some_and(|left| left.is_zero()) {
            let is_open = state == ProposalState::Open;
            let next = if is_open && !view.objection.is_empty() {
                Some(after_objection(&view.proposal, participant.member()))
            } else {
                next_for(&view.proposal, participant.member())
            };
            return Ok(Answer::no(Code::Timeout, view).next(next).notes(notes));
        }
        progress(&view);
        let known = participant.session().loaded.tally.dag().entries().len();
        let usual = pace.after(known, POLL);
        let soonest_ms = view.waiting.iter().map(|wait| wait.left_ms).min();
        let due = soonest_ms.map_or(usual, Duration::from_millis);
        let pause = due.clamp(SHORTEST, usual).min(left.unwrap_or(POLL));
        // The lock on the sign state must not be held while nothing is done.
        drop(participant);
        context.clock.sleep(pause);
    }
}

/// Finds a proposal among the member's own that lost.
fn own_loss(participant: &Participant, id: EntryId) -> Result<Option<LostProposal>> {
    let session = participant.session();
    let lost = match participant.member() {
        Some(member) => session.lost_proposals(member, usize::MAX)?.shown,
        None => Vec::new(),
    };
    Ok(lost.into_iter().find(|lost| lost.id == id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_looks_soon_after_news_and_then_less_often() {
        let mut pace = Pace::default();
        let pauses = [3, 3, 3, 3, 3, 4, 4].map(|known| pace.after(known, POLL).as_millis());
        assert_eq!(pauses, [250, 500, 1000, 2000, 2000, 250, 500]);
    }
}
