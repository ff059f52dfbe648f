//! Questions, with what was answered and what is proposed.

use std::collections::BTreeSet;

use git_quorum_audit::grounds::grounds;
use git_quorum_core::charter::MemberName;
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
pub use crate::changes::reading::cited_answers::CitedAnswer;
use crate::hints;
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::EntryId;
use git_quorum_repository::time::rfc3339;

use crate::changes::versions::open::is_pending;
use crate::design::is_topic;
use crate::error::{Error, Result};
use crate::list::Bounded;
use crate::session::Session;

/// Questions of the ledger.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct QuestionList {
    /// The questions, the earliest first.
    pub questions: Bounded<QuestionView>,
}

/// A question, and how far its answer is.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct QuestionView {
    /// The id.
    pub id: EntryId,
    /// The short name. Several questions may have the same.
    pub slug: MemberName,
    /// The question in one line.
    pub title: String,
    /// The description.
    pub text: String,
    /// Answers to choose from.
    pub options: Vec<String>,
    /// How members understand the question until it is answered.
    pub reading: Option<String>,
    /// Who asked.
    pub member: MemberName,
    /// When it was asked, as the member claims.
    pub time: String,
    /// The decided answers, the first one first. The last one stands, and the others are
    /// superseded.
    pub answers: Vec<AnswerView>,
    /// Proposed answers that can still be decided.
    pub proposed: Vec<EntryId>,
    /// Whether its asker withdrew it. Others may still answer it.
    pub withdrawn: bool,
    /// The answer to another question with the same short name, which settles this one too.
    pub settled_by: Option<AnswerView>,
}

impl QuestionView {
    /// The answer that stands. `None` if nothing was decided yet.
    pub fn answer(&self) -> Option<&AnswerView> {
        self.answers.last()
    }
}

/// A decided answer.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct AnswerView {
    /// The proposal.
    pub id: EntryId,
    /// The answer in one line.
    pub answer: String,
    /// The reasons.
    pub text: String,
    /// Who proposed it.
    pub proposer: MemberName,
    /// The members whose approvals counted.
    pub approvals: BTreeSet<MemberName>,
    /// The members whose override replaced the approvals of a quorum. Absent if there are none.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub overridden_by: BTreeSet<MemberName>,
}

/// Lists questions with their answers. `typed` is the short name or the first digits of the id of
/// one question.
pub fn questions(
    session: &Session,
    typed: Option<&str>,
    limit: usize,
) -> Result<Answer<QuestionList>> {
    let tally = &session.loaded.tally;
    let ids = match typed {
        Some(typed) => vec![session.find_question(typed)?],
        None => {
            let mut ids: Vec<_> = tally.questions().map(|(id, _)| id).collect();
            ids.retain(|id| session.has_answer(*id) || !tally.question(*id).is_some_and(is_topic));
            ids.sort_by_cached_key(|id| (session.time_of(*id), *id));
            ids
        }
    };
    let Bounded { shown, more } = Bounded::first(ids, limit);
    let views = shown.into_iter().map(|id| session.question_view(id));
    let shown: Vec<_> = views.collect::<Result<_>>()?;
    let next = match (typed, shown.as_slice()) {
        (Some(_), [one]) if session.is_open_question(one.id) => Some(match one.proposed.first() {
            Some(proposal) => hints::show(*proposal),
            None => hints::answer(one.id),
        }),
        _ => None,
    };
    let view = QuestionList {
        questions: Bounded { shown, more },
    };
    Ok(Answer::yes(view).next(next).notes(session.notes.clone()))
}

impl Session {
    fn question_view(&self, id: EntryId) -> Result<QuestionView> {
        let (tally, dag) = (&self.loaded.tally, self.loaded.tally.dag());
        let missing = || Error::internal(format!("Question {id} is not known."));
        let asked = tally.question(id).ok_or_else(missing)?;
        let entry = dag.entry(dag.find(id).ok_or_else(missing)?);
        let chain = tally.chain(&Subject::Question(id)).ok_or_else(missing)?;
        let withdrawal = self.question_withdrawal(id);
        let mut proposed = Vec::new();
        for answer in tally.rivals(&chain.next) {
            if is_pending(tally, answer.id) && Some(answer.id) != withdrawal {
                proposed.push(answer.id);
            }
        }
        let answers = chain.decided.iter().filter_map(|id| self.answer_view(*id));
        Ok(QuestionView {
            id,
            slug: asked.slug.clone(),
            title: asked.title.clone(),
            text: asked.text.clone(),
            options: asked.options.clone(),
            reading: asked.reading.clone(),
            member: entry.member.clone(),
            time: rfc3339(entry.time),
            answers: answers.collect(),
            proposed,
            withdrawn: withdrawal.is_some(),
            settled_by: match self.settling_answer(id) {
                Some(answer) if !self.has_answer(id) => self.answer_view(answer),
                _ => None,
            },
        })
    }

    fn answer_view(&self, id: EntryId) -> Option<AnswerView> {
        let tally = &self.loaded.tally;
        let content = tally.content_of(id)?.as_answer()?;
        let grounds = grounds(tally, tally.decision(id)?.charter, id);
        Some(AnswerView {
            id,
            answer: content.title.clone(),
            text: content.text.clone(),
            proposer: tally.proposal(id)?.proposer.clone(),
            approvals: grounds.approvers,
            overridden_by: grounds.overriders,
        })
    }

    /// How many questions members still have to answer.
    pub fn unanswered_questions(&self) -> usize {
        let ids = self.loaded.tally.questions().map(|(id, _)| id);
        ids.filter(|id| self.is_open_question(*id)).count()
    }
}
