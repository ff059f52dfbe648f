//! What the rules about the last word mean for a member (`ledger-spec/duties.md`).

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::ConditionKind;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;

use crate::changes::planning::proposal_step::after_objection;
use crate::changes::standing::proposal::{ProposalState, ProposalView};
use crate::design::is_design_decision;
use crate::error::{Error, Result};
use crate::note::Note;
use crate::session::Session;
use crate::session::writer::Writer;
use crate::{Code, hints};

/// Refuses an approval, or a report on `check`, that cannot count any more: the member has taken
/// the earlier ones back for good, or has written the change with an earlier key.
pub fn check_may_still_count(
    writer: &Writer,
    id: EntryId,
    check: Option<&MemberName>,
) -> Result<()> {
    let session = writer.session();
    if check.is_none() {
        check_not_author_with_new_key(writer, id)?;
    }
    if !session
        .loaded
        .tally
        .is_taken_back_for_good(id, writer.member(), check)
    {
        return Ok(());
    }
    let short = session.change_id(id).short();
    let what = match check {
        Some(name) => format!("reported twice that {name} fails on {short} after it had passed"),
        None => format!("retracted your approval of {short} twice"),
    };
    let message = format!(
        "You have {what}. That is final, so nothing was signed. Only a new version of the change can \
         get your support."
    );
    let next = after_objection(session, &session.view(id)?, Some(writer.member()));
    Err(Error::new(Code::TakenBack, message).with_step(next))
}

fn check_not_author_with_new_key(writer: &Writer, id: EntryId) -> Result<()> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    if !tally.counts_only_with_new_key(tally.charter_in_force(), id, writer.member()) {
        return Ok(());
    }
    let message = format!(
        "{} was written under your earlier key, so it needs the approval of another member. A new \
         key does not make you another person. Nothing was signed.",
        session.change_id(id).short()
    );
    Err(Error::new(Code::WouldNotCount, message).hint(hints::status(id)))
}

/// Notes for a member that has just judged a proposal: its word is final, or comes too late.
pub(crate) fn notes_on_last_word(
    session: &Session,
    proposal: &ProposalView,
    member: &MemberName,
) -> Vec<Note> {
    let tally = &session.loaded.tally;
    // `None` stands for the approval.
    let mut checks = vec![None];
    for condition in &proposal.conditions {
        if condition.kind == ConditionKind::Check && condition.name.is_some() {
            checks.push(condition.name.clone());
        }
    }
    let mut notes = Vec::new();
    for check in checks {
        if tally.is_taken_back_for_good(proposal.id, member, check.as_ref()) {
            let proposal = proposal.change_id;
            notes.push(Note::TakenBackForGood { proposal, check });
        }
    }
    if speaks_against(session, proposal, member) && is_past_stopping(session, proposal) {
        notes.push(too_late(session, proposal.change_id));
    }
    notes
}

/// Returns the note that says how to undo a proposal. No commit reverts a design decision.
fn too_late(session: &Session, id: EntryId) -> Note {
    if !is_design_decision(&session.loaded.tally, id) {
        return Note::TooLateToStop(id);
    }
    Note::ToDo(format!(
        "This comes too late: the votes for the design decision {} are cast, so it holds until it is \
         replaced or withdrawn with a reason. Run `git quorum decide TOPIC CHOICE -m WHY` or \
         `git quorum withdraw TOPIC -m WHY`. If the owner has rejected it, run \
         `git quorum answer TOPIC ANSWER -m WHY` instead.",
        id.short()
    ))
}

/// Whether the last word of a member does not support the proposal.
fn speaks_against(session: &Session, proposal: &ProposalView, member: &MemberName) -> bool {
    let tally = &session.loaded.tally;
    let opinion = tally.opinion(member, proposal.id);
    let results = tally.check_results(proposal.id);
    let has_failed = results
        .iter()
        .any(|result| result.member == *member && !result.passed);
    let is_given_up = proposal.proposer == *member && tally.is_withdrawn(proposal.id);
    let mut conditions = proposal.conditions.iter();
    let has_taken_back = conditions.any(|condition| condition.taken_back.contains(member));
    opinion == Some(Verdict::Reject) || has_taken_back || has_failed || is_given_up
}

/// Whether the proposal is decided, or a quorum has prevoted it. Then no change of mind stops it.
fn is_past_stopping(session: &Session, view: &ProposalView) -> bool {
    if view.status.is_for_forge {
        return view.state == ProposalState::Landed;
    }
    if view.state != ProposalState::Approved {
        return view.state.is_decided();
    }
    let tally = &session.loaded.tally;
    tally
        .proposal(view.id)
        .is_some_and(|proposal| tally.is_past_doubt(proposal))
}
