//! Withdrawing a design decision (`ledger-spec/design-decisions.md`, "Withdrawing").

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;

use super::decide::{Decide, check_not_reserved, find_decision, sign};
use super::seen_design::SeenDesign;
use crate::changes::discussion::former_members::{give_up_once, is_inherited};
use crate::changes::planning::proposal_step::next_hint;
use crate::changes::planning::shared_key::check_speaks_for;
use crate::changes::reviewing::response::ProposalAnswer;
use crate::changes::reviewing::review::withdraw;
use crate::changes::signing::draft::approve;
use crate::design::{Design, DesignState, REPEAL, is_repeal};
use crate::{Answer, Code, Error, Result, Session, Writer};

/// Withdraws a proposal. With a reason, a design decision in force gets a repeal instead, because
/// a withdrawal would come too late.
pub fn withdraw_or_repeal(
    writer: &mut Writer,
    id: EntryId,
    reason: &str,
) -> Result<Answer<ProposalAnswer>> {
    if let Some(decision) = find_decision(&writer.session().loaded.tally, id)
        && decision.design_text().is_some()
        && decision.state == DesignState::InForce
        && !reason.trim().is_empty()
    {
        let topic = decision.topic().clone();
        return repeal(writer, topic, reason);
    }
    if is_inherited(writer, id) {
        give_up_once(writer, id)?;
        writer.finish(&[])?;
        return ProposalAnswer::of(writer, id);
    }
    check_speaks_for(writer, id, "withdraw")?;
    withdraw(writer, id, reason)
}

/// Returns the design decision that a user means who withdraws a topic: the latest one that is
/// pending or in force. Returns `None` if there is none, and for an ordinary question.
pub fn decision_to_withdraw(
    session: &Session,
    question: EntryId,
    reason: &str,
) -> Result<Option<EntryId>> {
    let tally = &session.loaded.tally;
    let design = Design::on(tally, tally.question(question).map(|it| (question, it)));
    let Some(latest) = design.all().iter().rfind(|it| {
        it.state.is_current() && it.design_text().is_some() && !is_repeal(tally, it.id())
    }) else {
        return Ok(None);
    };
    let topic = latest.topic();
    if latest.state == DesignState::InForce && reason.trim().is_empty() {
        let message = format!(
            "The design decision on {topic} is in force, and others may build on it. Withdrawing \
             it needs a reason."
        );
        let next = Hint::after("say why", format!("git quorum withdraw {topic} -m WHY"));
        return Err(Error::new(Code::WouldNotCount, message).hint(next));
    }
    if !SeenDesign::read(&session.repo)?.contains(latest.id()) {
        let message = format!(
            "Nothing was withdrawn: you have not seen the latest design decision on {topic}."
        );
        let next = Hint::after(
            "read it, and then run this command again",
            format!("git quorum decide {topic}"),
        );
        return Err(Error::new(Code::WouldNotCount, message).hint(next));
    }
    Ok(Some(latest.id()))
}

/// Proposes a repeal on a topic, unless the member's own is pending, and pushes.
fn repeal(writer: &mut Writer, topic: MemberName, reason: &str) -> Result<Answer<ProposalAnswer>> {
    let session = writer.session();
    let is_owner = session.charter()?.1.is_owner(writer.member());
    if !is_owner {
        check_not_reserved(&session.loaded.tally, &topic)?;
    }
    let mut seen = SeenDesign::read(&session.repo)?;
    let request = Decide {
        topic,
        choice: REPEAL.to_owned(),
        details: reason.to_owned(),
    };
    let id = match pending_repeal(writer, &request.topic) {
        Some(id) => id,
        None => sign(writer, &request, &mut seen)?,
    };
    seen.mark(find_decision(&writer.session().loaded.tally, id).as_slice())?;
    approve(writer, id)?;
    writer.finish(&[])?;
    ProposalAnswer::with_step(writer, id, |repeal| {
        let session = writer.session();
        if !session.is_author_of_panel() || repeal.is_done() {
            return next_hint(session, repeal, Some(writer.member()));
        }
        let next = if is_owner {
            format!(
                "reviewer programs leave this to you: git quorum approve {} --as {} --override -m WHY",
                id.short(),
                writer.member()
            )
        } else {
            "go on without waiting; the design decision ends when reviewers approve this".to_owned()
        };
        Some(Hint::words(next))
    })
}

fn pending_repeal(writer: &Writer, topic: &MemberName) -> Option<EntryId> {
    let tally = &writer.session().loaded.tally;
    let own = Design::of(tally).on_topic(topic).into_iter().find(|it| {
        it.state == DesignState::Pending
            && it.proposal.author == *writer.member()
            && is_repeal(tally, it.id())
    })?;
    Some(own.id())
}
