//! What stays with people: the topics that programs never settle, and the requirements that their
//! decisions never satisfy.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{RefProposal, Verdict};
use git_quorum_repository::store::charter_in_force;

use super::form::{is_design_decision, is_topic};
use super::record::proposals_on;
use crate::withdrawn_question::withdraws_question;

/// Returns whether reviewer programs may judge a proposed answer.
pub(crate) fn is_for_programs(tally: &Tally, id: EntryId) -> bool {
    let answer = tally.content_of(id).and_then(|it| it.as_answer());
    let Some(question) = answer.and_then(|it| tally.question(it.question)) else {
        return false;
    };
    is_design_decision(tally, id) && reserving_question(tally, &question.slug).is_none()
}

/// Returns the question that keeps programs from settling the topic of this name.
pub(crate) fn reserving_question(tally: &Tally, name: &MemberName) -> Option<EntryId> {
    for (id, question) in tally.questions().filter(|(_, it)| it.slug == *name) {
        let asker = &tally.dag().entry(tally.dag().find(id)?).member;
        let answers = proposals_on(tally, id);
        let is_answered = answers.iter().any(|it| has_word_of_owner(tally, it));
        let is_asked =
            !is_topic(question) && !answers.iter().any(|it| is_end_of_question(tally, it));
        if is_owner(tally, asker) || is_answered || is_asked {
            return Some(id);
        }
    }
    None
}

/// Returns whether a proposal withdraws a question that has no answer.
fn is_end_of_question(tally: &Tally, proposal: &Proposal) -> bool {
    withdraws_question(tally, proposal) && !tally.has_decision(&proposal.slot)
}

/// Returns whether an owner has proposed or rejected an answer, or has approved a decided one.
fn has_word_of_owner(tally: &Tally, answer: &Proposal) -> bool {
    is_owner(tally, &answer.proposer)
        || has_verdict_of_owner(tally, answer.id, Verdict::Reject)
        || (tally.is_decided(answer.id) && is_approved_by_owner(tally, answer.id))
}

pub fn is_approved_by_owner(tally: &Tally, id: EntryId) -> bool {
    has_verdict_of_owner(tally, id, Verdict::Approve)
}

fn has_verdict_of_owner(tally: &Tally, id: EntryId, verdict: Verdict) -> bool {
    let opinions = tally.opinions(id);
    opinions
        .iter()
        .any(|it| it.verdict == verdict && is_owner(tally, &it.member))
}

fn is_owner(tally: &Tally, member: &MemberName) -> bool {
    charter_in_force(tally).is_some_and(|it| it.is_owner(member))
}

/// Returns whether the charter asks a change for an answer, and it cites only design decisions that
/// no owner has approved.
pub(crate) fn lacks_answer_of_person(tally: &Tally, change: &RefProposal) -> bool {
    let Some(charter) = charter_in_force(tally) else {
        return false;
    };
    let mut asking = charter.workflow().asking_for_answer();
    let mut cited = change.because.iter();
    !change.because.is_empty()
        && asking.any(|name| change.touches.contains(name))
        && cited.all(|id| is_design_decision(tally, *id) && !is_approved_by_owner(tally, *id))
}
