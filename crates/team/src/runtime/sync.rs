//! `sync`: fetches, votes, renews and pushes, once.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Subject, Waiting};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Round;
use schemars::JsonSchema;
use serde::Serialize;

use super::old_logs::drop_old_logs;
use crate::Code;
use crate::answer::Answer;
use crate::change_step::ChangeStep;
use crate::changes::agenda::task::Task;
use crate::changes::landing::queue_refresh::refresh_queue;
use crate::changes::landing::renew::vote_and_renew;
use crate::changes::planning::alerts::notes_after_sync;
use crate::changes::planning::proposal_step::next_step;
use crate::changes::proposing::stacking::propose_stacked;
use crate::changes::standing::dormant::Dormant;
use crate::changes::standing::lists::lost_here;
use crate::changes::standing::lost::{LostProposal, explain_lost};
use crate::changes::standing::origins::Origins;
use crate::changes::standing::proposal::{ProposalState, ProposalView};
use crate::error::Result;
use crate::list::{Bounded, SHOWN};
use crate::session::participant::Participant;

/// What a vote waits for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct WaitingView {
    /// The subject of the slot.
    pub subject: Subject,
    /// The round.
    pub round: Round,
    /// The leader of the round, if the vote waits for its prevote.
    pub guide: Option<MemberName>,
    /// Milliseconds until the member goes on without it.
    pub left_ms: u64,
}

impl WaitingView {
    pub(super) fn of(waiting: &Waiting) -> Self {
        Self {
            subject: waiting.slot.subject.clone(),
            round: waiting.round,
            guide: waiting.guide.clone(),
            left_ms: u64::try_from(waiting.left.as_millis()).unwrap_or(u64::MAX),
        }
    }
}

/// What a sync brought.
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
    /// The member's rejected, stale and superseded proposals, until the member replaces or
    /// withdraws them.
    pub lost: Bounded<LostProposal>,
    /// How many things the member can do now. `git quorum next` lists them.
    pub tasks: usize,
}

/// Fetches, casts every vote that is due, and pushes. An observer only fetches. Without network,
/// forgets what former remotes showed.
///
/// The result is negative when something could not be synced. Everything else was done then.
pub fn sync(participant: &mut Participant) -> Result<Answer<Synced>> {
    let answer = sync_ledger(participant)?;
    let session = participant.session();
    Ok(answer
        .notes(session.do_upkeep())
        .notes(session.follow_landings()?))
}

/// The same, but leaves the local branches where they are.
pub fn sync_ledger(participant: &mut Participant) -> Result<Answer<Synced>> {
    if !participant.has_remote() {
        participant.forget_former_remotes()?;
    }
    let renewed = match participant.writer() {
        Some(writer) => {
            let made = vote_and_renew(writer)?.made;
            propose_stacked(writer)?;
            drop_old_logs(
                writer.session(),
                writer.remote_in_use(),
                writer.entry_time(),
            );
            made
        }
        None => Vec::new(),
    };
    participant.fetch_landings()?;
    let session = participant.session();
    if participant.has_remote() {
        refresh_queue(session)?;
    }
    let renewed = renewed.into_iter().map(|id| session.view(id));
    let proposals = session.open_proposals(SHOWN)?;
    let (lost, agenda) = match participant.member() {
        Some(member) => {
            let views = lost_here(
                session,
                &Origins::of(session)?,
                member,
                SHOWN,
                Dormant::Hidden,
            )?;
            let lost = explain_lost(session, views);
            let agenda = session.agenda(member, &proposals.shown)?;
            (lost, agenda.tasks.shown)
        }
        None => Default::default(),
    };
    let view = Synced {
        entries: participant.appended().to_vec(),
        renewed: renewed.collect::<Result<_>>()?,
        known: session.loaded.tally.dag().entries().len(),
        waiting: participant.waiting().iter().map(WaitingView::of).collect(),
        proposals,
        lost,
        tasks: agenda.len(),
    };
    let next = step_after_sync(participant, &view, agenda.first());
    let answer = if session.is_exchange_incomplete() {
        Answer::no(Code::ExchangeIncomplete, view).next(session.after_incomplete_exchange())
    } else {
        Answer::yes(view).next(next.map(|it| it.hint()))
    };
    Ok(answer.notes(notes_after_sync(session, participant.member())))
}

/// Returns the member's first task, or else the step of the first open proposal.
fn step_after_sync(
    participant: &Participant,
    view: &Synced,
    task: Option<&Task>,
) -> Option<ChangeStep> {
    let open = &view.proposals.shown;
    let Some(first) = open.first() else {
        return task.map(|task| task.step.clone());
    };
    // This sync has done what it can, so another one helps only after some time.
    let wait = ChangeStep::OthersSync(first.change_id);
    // A vote waits for others, but a proposal without enough reviews waits for those first.
    let is_under_vote = open.iter().any(|it| it.state == ProposalState::Approved);
    if is_under_vote && !view.waiting.is_empty() {
        return Some(wait);
    }
    let step = match task {
        Some(task) => task.step.clone(),
        None => next_step(participant.session(), first, participant.member())?,
    };
    Some(if step == ChangeStep::Sync { wait } else { step })
}
