//! All design decisions of a ledger, and what has become of each.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Proposal, Slot, State, Subject, Tally};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{AnswerProposal, Ask, Statement, Verdict};
use git_quorum_repository::store::charter_in_force;
use schemars::JsonSchema;
use serde::Serialize;

use super::form::{DesignText, is_design_decision, is_repeal, is_topic};
use crate::withdrawn_question::withdraws_question;

/// How far a design decision is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DesignState {
    /// Reviewers have not judged it yet, or the quorum has not decided it.
    Pending,
    /// A quorum has decided it. Changes must follow it.
    InForce,
    /// A reviewer or the owner rejects it.
    Rejected,
    /// Another one on its topic has taken its place.
    Replaced,
    /// Its author has withdrawn it, or a quorum has repealed it.
    Withdrawn,
}

impl DesignState {
    /// Returns whether agents should build on it.
    pub(crate) fn is_current(self) -> bool {
        matches!(self, Self::Pending | Self::InForce)
    }
}

/// A design decision, or the decided answer to an ordinary question. That binds changes too.
#[derive(Debug, Clone, Copy)]
pub struct DesignDecision<'a> {
    pub proposal: &'a Proposal,
    pub question: &'a Ask,
    pub answer: &'a AnswerProposal,
    pub state: DesignState,
    /// The decided one whose place it takes.
    pub replaces: Option<EntryId>,
    /// The one that has taken its place, or its repeal.
    pub replaced_by: Option<EntryId>,
}

impl<'a> DesignDecision<'a> {
    pub fn id(&self) -> EntryId {
        self.proposal.id
    }

    pub fn topic(&self) -> &'a MemberName {
        &self.question.slug
    }

    /// Returns what `decide` has recorded. `None` for an ordinary answer.
    pub fn design_text(&self) -> Option<DesignText<'a>> {
        if !is_topic(self.question) {
            return None;
        }
        DesignText::of(self.answer)
    }

    /// Returns all that it says. An ordinary answer comes with its reasons and its question.
    pub fn text(&self) -> String {
        if let Some(design) = self.design_text() {
            return design.text.to_owned();
        }
        let AnswerProposal { title, text, .. } = self.answer;
        let answer = format!("{title}\n{text}");
        format!("{}\nQuestion: {}", answer.trim_end(), self.question.title)
    }
}

/// The design decisions of a ledger. Each comes after those that its author knew.
pub struct Design<'a>(Vec<DesignDecision<'a>>);

impl<'a> Design<'a> {
    pub fn of(tally: &'a Tally) -> Self {
        Self::on(tally, tally.questions())
    }

    /// Returns only those on some questions. That is much faster in a long ledger.
    pub fn on(tally: &'a Tally, questions: impl IntoIterator<Item = (EntryId, &'a Ask)>) -> Self {
        let mut all = Vec::new();
        for (id, question) in questions {
            for proposal in proposals_on(tally, id) {
                let Some(answer) = tally.content(proposal).as_answer() else {
                    continue;
                };
                let is_listed = if tally.is_decided(proposal.id) {
                    !withdraws_question(tally, proposal) && !is_repeal(tally, proposal.id)
                } else {
                    is_design_decision(tally, proposal.id)
                };
                if is_listed {
                    let (state, replaced_by) = fate(tally, proposal);
                    let was_open = answer.base == id || is_repeal(tally, answer.base);
                    all.push(DesignDecision {
                        proposal,
                        question,
                        answer,
                        state,
                        replaces: (!was_open).then_some(answer.base),
                        replaced_by,
                    });
                }
            }
        }
        all.sort_by_key(|it| it.proposal.place.entry);
        let mut design = Self(all);
        design.let_answers_prevail();
        design
    }

    /// Lets the answer to an ordinary question replace the design decision of the same name.
    fn let_answers_prevail(&mut self) {
        let answers = self.in_force().filter(|it| !is_topic(it.question));
        let answers = BTreeMap::from_iter(answers.map(|it| (it.topic(), it.id())));
        for decision in &mut self.0 {
            if decision.state == DesignState::InForce
                && is_topic(decision.question)
                && let Some(answer) = answers.get(decision.topic())
            {
                decision.state = DesignState::Replaced;
                decision.replaced_by = Some(*answer);
            }
        }
    }

    pub fn all(&self) -> &[DesignDecision<'a>] {
        &self.0
    }

    pub fn get(&self, id: EntryId) -> Option<&DesignDecision<'a>> {
        self.0.iter().find(|it| it.id() == id)
    }

    /// Returns those that `decide` has recorded under a name.
    pub(crate) fn on_topic(&self, name: &MemberName) -> Vec<DesignDecision<'a>> {
        let mut found = self.0.clone();
        found.retain(|it| it.topic() == name && is_topic(it.question));
        found
    }

    /// Returns those that are in force or pending.
    pub fn current(&self) -> impl Iterator<Item = &DesignDecision<'a>> {
        self.0.iter().filter(|it| it.state.is_current())
    }

    pub fn in_force(&self) -> impl Iterator<Item = &DesignDecision<'a>> {
        self.0.iter().filter(|it| it.state == DesignState::InForce)
    }

    /// Returns a digest that changes with the ones in force. `None` if there are none.
    pub fn digest(&self) -> Option<Digest> {
        let mut ids = Vec::from_iter(self.in_force().map(|it| *it.id().bytes()));
        ids.sort_unstable();
        (!ids.is_empty()).then(|| Digest::of(ids.as_flattened()))
    }
}

/// Returns the proposed answers to a question, slot by slot.
pub(super) fn proposals_on(tally: &Tally, question: EntryId) -> Vec<&Proposal> {
    let subject = Subject::Question(question);
    let decided = tally.chain(&subject).into_iter().flat_map(|it| it.decided);
    let mut proposals = Vec::new();
    for base in [question].into_iter().chain(decided) {
        let subject = subject.clone();
        proposals.extend(tally.rivals(&Slot { subject, base }));
    }
    proposals
}

/// Returns the state of a proposal, and the one that has replaced it.
fn fate(tally: &Tally, proposal: &Proposal) -> (DesignState, Option<EntryId>) {
    let id = proposal.id;
    let (state, successor) = match tally.state(id) {
        Some(State::Decided) => (DesignState::InForce, tally.superseding_answer(id)),
        Some(State::Approved) => (DesignState::Pending, None),
        _ if has_rejection(tally, id) => (DesignState::Rejected, None),
        Some(State::Open) => (DesignState::Pending, None),
        _ => {
            let winner = tally.decided_in(&proposal.slot).first().copied();
            (DesignState::Withdrawn, revision(tally, proposal).or(winner))
        }
    };
    match successor {
        Some(new) if tally.is_decided(id) && is_repeal(tally, new) => {
            (DesignState::Withdrawn, successor)
        }
        Some(_) => (DesignState::Replaced, successor),
        None => (state, None),
    }
}

/// Returns whether a member who may approve it, or a holder of `override` rejects a proposal.
fn has_rejection(tally: &Tally, id: EntryId) -> bool {
    let Some(charter) = charter_in_force(tally) else {
        return false;
    };
    tally.opinions(id).iter().any(|it| {
        it.verdict == Verdict::Reject
            && (charter.approval_of_changes().has_holder(&it.member)
                || charter.may_override(&it.member))
    })
}

/// Returns the rival whose entry withdraws a proposal.
fn revision(tally: &Tally, old: &Proposal) -> Option<EntryId> {
    let new = tally.rivals(&old.slot).find(|new| {
        let mut statements = tally.dag().entry(new.place.entry).statements.iter();
        new.author == old.author
            && statements.any(|it| matches!(it, Statement::Withdraw(it) if it.proposal == old.id))
    })?;
    Some(new.id)
}
