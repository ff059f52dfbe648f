//! Questions, with what was answered and what is proposed.

use std::collections::BTreeSet;

use git_quorum_audit::grounds::grounds;
use git_quorum_core::charter::{Charter, MemberName};
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
pub use crate::changes::reviewing::cited_answers::CitedAnswer;
use crate::hints;
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::EntryId;
use git_quorum_repository::time::rfc3339;
use git_quorum_repository::wording::with_commas;

use crate::Code;
use crate::changes::state::status::is_pending;
use crate::design::is_topic;
use crate::error::{Error, Result};
use crate::list::Bounded;
use crate::session::{Session, find_id};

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
    /// The id of the question with this short name, or whose id begins with these digits. Several
    /// questions with one name count as one question, as long as it is clear which one is meant.
    pub fn find_question(&self, typed: &str) -> Result<EntryId> {
        let tally = &self.loaded.tally;
        let named: Vec<_> = tally
            .questions()
            .filter(|(_, asked)| asked.slug.as_str() == typed)
            .map(|(id, _)| id)
            .collect();
        match named.as_slice() {
            [one] => Ok(*one),
            [] => {
                let ids = tally.questions().map(|(id, _)| id);
                find_id(typed, "question", ids).map_err(|error| {
                    let message = format!("No question here is called {typed:?}.");
                    match error.code {
                        Code::Ambiguous => error,
                        _ => Error::new(Code::NotFound, message).hint(hints::list_questions()),
                    }
                })
            }
            several => {
                if let Some(meant) = self.main_question(several) {
                    return Ok(meant);
                }
                let ids = with_commas(several.iter().map(EntryId::short));
                let message = format!("{} questions are called {typed}: {ids}.", several.len());
                let next = "give the first digits of its id instead";
                Err(Error::new(Code::Ambiguous, message).hint(next))
            }
        }
    }

    /// The time that the author of an entry claims, in seconds since 1970. `None` if the ledger
    /// lacks the entry, as it does that of a stacked change.
    pub fn time_of(&self, id: EntryId) -> Option<u64> {
        let dag = self.loaded.tally.dag();
        Some(dag.entry(dag.find(id)?).time)
    }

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

    /// The questions that a member should help to answer: nobody has answered them or proposed an
    /// answer, and the member or more than f voting members raised them.
    ///
    /// Why more than f: one faulty member could ask a thousand questions.
    pub(crate) fn questions_for(&self, member: &MemberName) -> Vec<EntryId> {
        let tally = &self.loaded.tally;
        let Ok((_, charter)) = self.charter() else {
            return Vec::new();
        };
        let mut due = Vec::new();
        for (id, asked) in tally.questions() {
            // One answer settles all questions with one name.
            let meant = self.find_question(asked.slug.as_str()).unwrap_or(id);
            let is_due = self.is_untouched(id)
                && self.is_untouched(meant)
                && self.is_open_question(id)
                && (self.asker(id) == Some(member) || self.is_raised_by_many(&asked.slug, charter));
            if is_due && !due.contains(&meant) {
                due.push(meant);
            }
        }
        due
    }

    /// Whether nobody has proposed an answer to this very question.
    fn is_untouched(&self, question: EntryId) -> bool {
        let tally = &self.loaded.tally;
        let next = tally.next_slot(&Subject::Question(question));
        next.is_some_and(|slot| slot.base == question && tally.rival_count(&slot) == 0)
    }

    /// Whether more than `f` voting members have asked a question with this name.
    fn is_raised_by_many(&self, slug: &MemberName, charter: &Charter) -> bool {
        let mut voters = BTreeSet::new();
        for (id, asked) in self.loaded.tally.questions() {
            if asked.slug == *slug
                && let Some(asker) = self.asker(id)
                && charter.votes(asker)
            {
                voters.insert(asker);
            }
        }
        voters.len() > charter.threshold().f
    }

    /// Who asked a question.
    pub fn asker(&self, question: EntryId) -> Option<&MemberName> {
        let dag = self.loaded.tally.dag();
        dag.find(question).map(|index| &dag.entry(index).member)
    }

    /// How many questions members still have to answer.
    pub fn unanswered_questions(&self) -> usize {
        let ids = self.loaded.tally.questions().map(|(id, _)| id);
        ids.filter(|id| self.is_open_question(*id)).count()
    }
}
