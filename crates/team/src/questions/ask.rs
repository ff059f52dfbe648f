//! Asking a question, and proposing its answer.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Slot, State, Subject};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{AnswerProposal, Ask, Statement};
use git_quorum_repository::hint::Hint;
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::changes::discussion::comments::answer_under_way;
use crate::changes::planning::propose_request::check_title;
use crate::changes::proposing::propose::Proposed;
use crate::changes::reviewing::response::ProposalAnswer;
use crate::changes::signing::draft::approve;
use crate::changes::versions::open::{is_pending, open_changes};
use crate::design::is_topic;
use crate::error::{Error, Result};
use crate::session::Session;
use crate::session::writer::Writer;
use crate::withdrawn_question::WITHDRAWN;
use crate::{Code, hints};

/// A question that was asked.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Asked {
    /// The question.
    pub id: EntryId,
    /// Its short name.
    pub slug: MemberName,
    /// Whether the member had asked the same before.
    pub existing: bool,
}

/// An answer to propose.
#[derive(Debug, Clone)]
pub struct ProposeAnswer {
    /// The short name of the question, or the first digits of its id.
    pub question: String,
    /// The answer: one line, at most 200 bytes.
    pub answer: String,
    /// The reasons, at most 16384 bytes.
    pub text: String,
    /// Whether the proposer approves the answer at once.
    pub approve: bool,
}

/// What a new question would meet.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AskPlan {
    /// The short name.
    pub slug: MemberName,
    /// Questions that have this short name already. One answer can settle all of them.
    pub same_slug: Vec<EntryId>,
}

/// What a new answer would change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AnswerPlan {
    /// The question.
    pub question: EntryId,
    /// The question in one line.
    pub title: String,
    /// The answer that the new one would supersede. `None` if nothing was decided yet.
    pub supersedes: Option<EntryId>,
    /// Open proposals that rest on that answer. They could not be renewed any more.
    pub outdated: Vec<EntryId>,
    /// How many members must approve the answer.
    pub q: usize,
}

/// Lists the questions that have the same short name as a new one. Signs nothing.
pub fn plan_question(session: &Session, question: &Ask) -> Result<Answer<AskPlan>> {
    check_title(&question.title)?;
    let known = session.loaded.tally.questions();
    let same_slug = known.filter(|(_, asked)| asked.slug == question.slug);
    let plan = AskPlan {
        slug: question.slug.clone(),
        same_slug: same_slug.map(|(id, _)| id).collect(),
    };
    Ok(Answer::yes(plan).notes(session.notes.clone()))
}

/// Says what a new answer would change. Signs nothing.
pub fn plan_answer(session: &Session, request: &ProposeAnswer) -> Result<Answer<AnswerPlan>> {
    let (_, proposal) = next_answer(session, request)?;
    let tally = &session.loaded.tally;
    let question = proposal.question;
    let Some(asked) = tally.question(question) else {
        return Err(Error::internal("A listed question could not be read."));
    };
    let supersedes = if proposal.base == question {
        None
    } else {
        Some(proposal.base)
    };
    let mut outdated = Vec::new();
    for other in open_changes(tally) {
        if let Some(change) = tally.ref_change(other.id)
            && change.because.contains(&proposal.base)
        {
            outdated.push(other.id);
        }
    }
    let plan = AnswerPlan {
        question,
        title: asked.title.clone(),
        supersedes,
        outdated,
        q: session.charter()?.1.approval_of_changes().needed(),
    };
    Ok(Answer::yes(plan).notes(session.notes.clone()))
}

/// Asks a question, and pushes. The same question again adds nothing.
pub fn ask(writer: &mut Writer, question: Ask) -> Result<Answer<Asked>> {
    let question = writer.masked(question);
    check_title(&question.title)?;
    let existing = find_question(writer, &question);
    let slug = question.slug.clone();
    let id = match existing {
        Some(id) => id,
        None => append(writer, Statement::Ask(question), "question")?,
    };
    writer.finish(&[])?;
    let view = Asked {
        id,
        slug,
        existing: existing.is_some(),
    };
    let session = writer.session();
    let mut questions = session.loaded.tally.questions();
    let has_twin =
        questions.any(|(other, asked)| other != id && asked.slug == view.slug && !is_topic(asked));
    // One answer settles all questions with one name, so the asker should read the others first.
    let next = if has_twin {
        hints::list_questions()
    } else if is_for_owner(writer)? {
        Hint::words(format!(
            "this question waits for the owner. To settle it yourself, run `git quorum withdraw {}`, \
             and then: git quorum decide {} CHOICE",
            id.short(),
            view.slug
        ))
    } else {
        hints::answer(id)
    };
    Ok(Answer::yes(view).next(next).notes(session.notes.clone()))
}

/// Returns whether the member is an author of a panel, whose programs judge no ordinary answer.
fn is_for_owner(writer: &Writer) -> Result<bool> {
    let session = writer.session();
    Ok(session.is_author_of_panel() && !session.charter()?.1.is_owner(writer.member()))
}

/// Appends a statement that has the id of its entry. `what` names it in the error.
pub(super) fn append(writer: &mut Writer, statement: Statement, what: &str) -> Result<EntryId> {
    let appended = writer.append(vec![statement], None)?;
    appended.ok_or_else(|| Error::internal(format!("The {what} was not appended.")))
}

/// The member's own question that asks for the same.
fn find_question(writer: &Writer, question: &Ask) -> Option<EntryId> {
    let session = writer.session();
    for (id, asked) in session.loaded.tally.questions() {
        if asked == question && session.asker(id) == Some(writer.member()) {
            return Some(id);
        }
    }
    None
}

/// Withdraws a question of the member, and pushes. Nobody is asked to answer it any more, but others
/// may still do so. Withdrawing it again adds nothing. The reason may be blank.
pub fn withdraw_question(
    writer: &mut Writer,
    question: EntryId,
    reason: &str,
) -> Result<Answer<ProposalAnswer>> {
    let session = writer.session();
    let short = question.short();
    if let Some(asker) = session.asker(question)
        && asker != writer.member()
    {
        let message = format!("Question {short} is by {asker}, so only {asker} can withdraw it.");
        return Err(Error::new(Code::WouldNotCount, message).hint(hints::list_questions()));
    }
    if session
        .loaded
        .tally
        .question(question)
        .is_some_and(is_topic)
    {
        let message = "This is a topic. Only a design decision that is pending or in force can \
                       be withdrawn.";
        let next = match answer_under_way(session, question) {
            Some(pending) => hints::withdraw(pending),
            None => Hint::words("see what holds: git quorum decide"),
        };
        return Err(Error::new(Code::WouldNotCount, message).hint(next));
    }
    if session.has_answer(question) {
        let message = format!("Question {short} has a decided answer.");
        return Err(Error::new(Code::AlreadyDecided, message).hint(hints::list_questions()));
    }
    let id = match session.question_withdrawal(question) {
        Some(id) => id,
        None => {
            // Older programs take the withdrawal for an answer, and ask for approvals.
            let reason = writer.masked(reason.to_owned());
            let text = format!("The question is withdrawn. Do not approve this.\n\n{reason}");
            let proposal = AnswerProposal {
                base: question,
                question,
                text: text.trim_end().to_owned(),
                title: WITHDRAWN.to_owned(),
            };
            append(writer, Statement::ProposeAnswer(proposal), "withdrawal")?
        }
    };
    writer.finish(&[])?;
    ProposalAnswer::with_step(writer, id, |_| None)
}

/// Proposes the answer to a question, approves the proposal, and pushes. The same proposal again
/// adds nothing. A later answer supersedes the one before.
pub fn propose_answer(writer: &mut Writer, request: &ProposeAnswer) -> Result<Answer<Proposed>> {
    let (slot, proposal) = next_answer(writer.session(), request)?;
    let proposal = writer.masked(proposal);
    let existing = find_answer(writer, &slot, &proposal);
    let id = match existing {
        Some(id) => id,
        None => append(writer, Statement::ProposeAnswer(proposal), "proposal")?,
    };
    if request.approve {
        approve(writer, id)?;
    }
    writer.finish(&[])?;
    Proposed::answer(writer, id, existing.is_some(), step_in_panel(writer, id)?)
}

/// Returns who approves an answer that a panel's programs do not judge. `None` in a team.
fn step_in_panel(writer: &Writer, id: EntryId) -> Result<Option<Hint>> {
    if is_for_owner(writer)? {
        return Ok(Some(hints::ask_owner(id)));
    }
    let session = writer.session();
    if !session.is_author_of_panel() || session.loaded.tally.state(id) != Some(State::Open) {
        return Ok(None);
    }
    Ok(Some(Hint::words(format!(
        "reviewer programs judge no answer, so approve it yourself: git quorum approve {} --as {} \
         --override -m WHY",
        id.short(),
        writer.member()
    ))))
}

/// The next answer to a question, and its slot. Fails if it repeats the last decided answer.
fn next_answer(session: &Session, request: &ProposeAnswer) -> Result<(Slot, AnswerProposal)> {
    check_title(&request.answer)?;
    let question = session.find_question(&request.question)?;
    let tally = &session.loaded.tally;
    let Some(chain) = tally.chain(&Subject::Question(question)) else {
        return Err(Error::internal("The question has no chain of answers."));
    };
    if !chain.rivals.is_empty() {
        let message = "The question has two decided answers, so nothing can follow.";
        return Err(Error::new(Code::AgreementBroken, message).hint(hints::verify()));
    }
    let proposal = AnswerProposal {
        base: chain.next.base,
        question,
        text: request.text.clone(),
        title: request.answer.clone(),
    };
    let last_decided = tally.content_of(proposal.base);
    if last_decided.is_some_and(|answer| answer.title() == proposal.title) {
        let message = "This is the answer that was decided last.";
        return Err(Error::new(Code::NothingToPropose, message));
    }
    Ok((chain.next, proposal))
}

/// The member's own open proposal of the same answer.
fn find_answer(writer: &Writer, slot: &Slot, wanted: &AnswerProposal) -> Option<EntryId> {
    let tally = &writer.session().loaded.tally;
    for rival in tally.rivals(slot) {
        if rival.proposer == *writer.member()
            && let Some(content) = tally.content_of(rival.id)
            && content.as_answer() == Some(wanted)
            && is_pending(tally, rival.id)
        {
            return Some(rival.id);
        }
    }
    None
}
