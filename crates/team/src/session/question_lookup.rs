//! Finds the question that a user names, and those that a member should help to answer.

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::with_commas;

use super::{Session, find_id};
use crate::{Code, Error, Result, hints};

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

    /// Who asked a question.
    pub fn asker(&self, question: EntryId) -> Option<&MemberName> {
        let dag = self.loaded.tally.dag();
        dag.find(question).map(|index| &dag.entry(index).member)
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
}
