//! Answers the questions of an auditor about each decision. Pure functions over facts.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{MemberKind, MemberName};
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::ledger::Verdict;

use super::model::{Delays, Exception, ListedDecision, Question, changes};
use crate::changes::messages::relayed::RelayedAct;
use crate::evidence::facts::{ProposalFacts, ReviewFact, Signer};
use crate::evidence::records::record::{ChangeRecord, ExceptionKind};
use crate::evidence::records::testimony::Testimony;

/// Members that an auditor wants to know about.
#[derive(Debug, Default)]
pub(super) struct Suspects {
    /// Members that a later charter removed for good.
    pub removed: BTreeSet<MemberName>,
    /// Members that faults convict.
    pub convicted: BTreeSet<MemberName>,
}

/// Returns the questions that the facts answer with yes. None finds what is ordinary for people, or
/// under an approval rule. Only a change of a ref has a `record`.
pub(super) fn questions_about(
    tally: &Tally,
    facts: &ProposalFacts,
    record: Option<&ChangeRecord>,
    suspects: &Suspects,
) -> Vec<Question> {
    let Some(decision) = &facts.decision else {
        return Vec::new();
    };
    let approvals = Vec::from_iter(&facts.approved_by);
    let domains: BTreeSet<_> = approvals.iter().map(|s| &s.domain).collect();
    let votes = decision.votes.iter().map(|vote| &vote.member.name);
    let names: BTreeSet<_> = votes.chain(approvals.iter().map(|s| &s.name)).collect();
    let mut approving = facts
        .reviews
        .iter()
        .filter(|r| r.verdict == Verdict::Approve);
    let has_no_text = approving.all(ReviewFact::is_silent);
    let has_person = approvals.iter().any(|s| s.kind == Some(MemberKind::Human));
    let is_one_enough = facts.rule.as_ref().is_some_and(|it| it.count == 1);
    let has = |kind: ExceptionKind| {
        record.is_some_and(|it| it.exceptions.iter().any(|it| it.kind == kind))
    };
    let is_by_authors_only = has(ExceptionKind::SelfApproval)
        && record.is_some_and(|it| !it.further_authors.is_empty() && it.other_people.is_empty());
    // A person can consent to a charter after its decision, when no rule counts her approval.
    let has_consent = facts.subject == Subject::Charter
        && facts.last_reviews().iter().any(|it| {
            it.verdict == Verdict::Approve
                && it.member.kind == Some(MemberKind::Human)
                && it.member.domain != facts.proposer.domain
        });
    let mut questions = all_questions(true);
    questions.retain(|question| match question {
        Question::OwnDomainOnly if has_consent || is_by_only_approver(tally, facts) => false,
        Question::OwnDomainOnly => {
            is_by_authors_only
                || (!approvals.is_empty() && domains.iter().all(|d| **d == facts.proposer.domain))
        }
        Question::AgentsOnly => {
            !approvals.is_empty() && !has_person && facts.approving_maintainers(tally).is_empty()
        }
        Question::OneDomainOnly => {
            !is_one_enough && (domains.len() == 1 || share_panel(tally, facts, &approvals))
        }
        Question::NoReviewText => !approvals.is_empty() && has_no_text && !has_person,
        Question::Objection => facts.last_reviews().into_iter().any(is_objection),
        Question::TakenBack => !facts.taken_back_by().is_empty(),
        Question::PassedByHand => facts.counted_passes().iter().any(|pass| pass.by_hand),
        Question::CheckedByAuthor => facts.counted_passes().iter().any(|pass| pass.by_author),
        Question::RemovedLater => names.iter().any(|name| suspects.removed.contains(*name)),
        Question::Convicted => names.iter().any(|name| suspects.convicted.contains(*name)),
        Question::Rewrite => facts.rewrite,
        Question::Overridden => !facts.overrides.is_empty(),
        Question::Overruled => !facts.overrulings.is_empty(),
        Question::StandingObjection => {
            // Nobody could have acted on the slow rejection of an earlier version.
            let is_excused = record.is_some()
                && !has(ExceptionKind::OverObjection)
                && !has(ExceptionKind::LateObjection);
            !facts.objections.is_empty() && !is_excused
        }
        // These need more than the facts.
        Question::NotCompared
        | Question::UnexplainedStart
        | Question::WeakensRule
        | Question::WeakensPolicy => false,
    });
    questions
}

/// Returns whether it is a charter that nobody but its author could have approved, such
/// as the one that adds a second approver.
fn is_by_only_approver(tally: &Tally, facts: &ProposalFacts) -> bool {
    let judging = facts
        .decision
        .as_ref()
        .and_then(|decision| tally.dag().charter(decision.charter));
    let Some(charter) = judging.map(|node| &node.charter) else {
        return false;
    };
    let mut approvers = charter
        .members()
        .iter()
        .filter(|member| charter.may_approve(&member.name));
    facts.subject == Subject::Charter
        && facts.rule.is_some()
        && approvers.all(|member| member.name == facts.proposer.name)
}

fn all_questions(has_policy: bool) -> Vec<Question> {
    let mut questions = Question::ALL.to_vec();
    if has_policy {
        questions.extend(Question::OF_POLICY);
    }
    questions
}

fn is_objection(review: &ReviewFact) -> bool {
    review.verdict == Verdict::Reject
        || review
            .relayed()
            .is_some_and(|it| it.act != RelayedAct::Approved)
}

/// Returns whether one panel holds the keys of all these members, whatever their declared domains.
fn share_panel(tally: &Tally, facts: &ProposalFacts, members: &[&Signer]) -> bool {
    let panels = Testimony::of(tally, facts).map_or(Vec::new(), |it| it.panels());
    !members.is_empty()
        && panels
            .iter()
            .any(|panel| members.iter().all(|it| panel.contains(&it.name)))
}

/// Returns the members that approved a proposal, and for each whether it did so without a word.
pub(crate) fn approvers_of(facts: &ProposalFacts) -> BTreeMap<&MemberName, bool> {
    let mut silent = BTreeMap::new();
    for review in &facts.reviews {
        let member = &review.member.name;
        if review.verdict == Verdict::Approve
            && facts.approved_by.iter().any(|it| it.name == *member)
        {
            *silent.entry(member).or_insert(true) &= review.is_silent();
        }
    }
    silent
}

/// Lists the decisions that each question finds.
pub(super) fn exceptions(rows: &[ListedDecision], has_policy: bool) -> Vec<Exception> {
    let mut exceptions = Vec::new();
    for question in all_questions(has_policy) {
        let affected = rows.iter().filter(|row| row.exceptions.contains(&question));
        exceptions.push(Exception {
            question,
            text: question.meaning(),
            decisions: affected.map(|row| row.facts.proposal).collect(),
        });
    }
    exceptions
}

/// Sums up the time from proposals to decisions. `None` without decisions.
///
/// Leaves out batches. They are made when everybody has approved their parts.
pub(super) fn delays(rows: &[ListedDecision]) -> Option<Delays> {
    let decided = changes(rows).filter_map(|row| row.facts.decision.as_ref());
    let mut seconds: Vec<_> = decided.map(|decision| decision.seconds).collect();
    seconds.sort_unstable();
    let middle = seconds.len().saturating_sub(1) / 2;
    Some(Delays {
        shortest: *seconds.first()?,
        median: *seconds.get(middle)?,
        longest: *seconds.last()?,
    })
}
