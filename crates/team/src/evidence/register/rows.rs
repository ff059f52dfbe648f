//! The rows of the report: every decision, and every change that a decided batch brought.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use git_quorum_audit::weakening::{RuleChange, rule_changes, weakens_policy};
use git_quorum_audit::{DecisionAudit, ObjectCheck, Verification, commits_let_in};
use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::repo::Objects;

use super::model::{ListedDecision, Question};
use super::questions::{Suspects, questions_about};
use crate::evidence::audited_decision::problem_of;
use crate::evidence::certificate::certificate_text;
use crate::evidence::facts::proposal_facts;
use crate::evidence::fault_view::convicted;
use crate::evidence::period::Moments;
use crate::evidence::records::history::Records;
use crate::evidence::records::landings::landings;
use crate::evidence::records::record::{ChangeRecord, ChangeState};
use crate::evidence::unexplained::UnexplainedMove;
use crate::session::Session;

/// A proposal that was decided, by votes for itself or as a part of a batch.
pub(super) struct Decided<'a> {
    /// The proposal.
    pub proposal: EntryId,
    /// The decision, which is the batch for a part of one.
    decision: &'a DecisionAudit,
}

/// Returns the decided batch that carries a proposal. Returns `None` for a proposal that was decided
/// itself, and for renewals, because a batch carries the first version.
pub(super) fn carrying_batch(tally: &Tally, id: EntryId) -> Option<EntryId> {
    if tally.is_decided(id) || tally.first_version(id) != id {
        return None;
    }
    tally.deciding_batch(id)
}

/// Lists what was decided, the earliest first. The parts of a batch follow the batch.
pub(super) fn decided<'a>(
    tally: &Tally,
    moments: &Moments<'_>,
    decisions: &'a [DecisionAudit],
) -> Vec<Decided<'a>> {
    let mut all = Vec::new();
    for decision in decisions {
        all.push((moments.of_decision(decision.proposal), decision));
    }
    all.sort_by_key(|(moment, decision)| (*moment, decision.proposal));
    let mut listed = Vec::new();
    for (_, decision) in all {
        let batch = decision.proposal;
        let mut proposals = vec![batch];
        for part in tally.parts(batch) {
            if carrying_batch(tally, *part) == Some(batch) {
                proposals.push(*part);
            }
        }
        listed.extend(
            proposals
                .into_iter()
                .map(|proposal| Decided { proposal, decision }),
        );
    }
    listed
}

/// Makes the rows of the report.
pub(super) struct RowMaker<'a> {
    tally: &'a Tally,
    objects: &'a Objects,
    suspects: Suspects,
    /// The record of each decided change.
    records: HashMap<EntryId, &'a ChangeRecord>,
    states: HashMap<EntryId, ChangeState>,
    commits: BTreeMap<EntryId, usize>,
    unexplained: BTreeSet<EntryId>,
    with_certificates: bool,
}

impl<'a> RowMaker<'a> {
    pub(crate) fn new(
        session: &'a Session,
        verified: &'a Verification,
        changes: &'a Records,
        unexplained: &[UnexplainedMove],
        with_certificates: bool,
    ) -> Self {
        let tally = &session.loaded.tally;
        let mut states = HashMap::new();
        for name in tally.proposed_refs() {
            states.extend(landings(
                tally,
                session.loaded.objects(),
                name,
                &verified.refs,
            ));
        }
        let decided = changes.records.iter().chain(&changes.waiting);
        let records = decided.filter(|it| it.gap().is_none());
        Self {
            tally,
            records: records.filter_map(|it| Some((it.proposal?, it))).collect(),
            objects: session.loaded.objects(),
            suspects: Suspects {
                removed: removed_members(tally),
                convicted: convicted(&verified.faults),
            },
            states,
            commits: commits_let_in(tally, session.loaded.objects()),
            unexplained: unexplained.iter().map(|moved| moved.before).collect(),
            with_certificates,
        }
    }

    /// The row of a proposal. `None` if the proposal is not known.
    pub(crate) fn row(&self, number: usize, found: &Decided<'_>) -> Option<ListedDecision> {
        let id = found.proposal;
        let mut facts = proposal_facts(self.tally, self.objects, id)?;
        // Commits that differ are no merge, and no approval covers them.
        if !matches!(found.decision.objects, ObjectCheck::Same) {
            facts.merges.clear();
        }
        // The commit of its author never reaches the ref, and the batch has made another one.
        if found.decision.proposal != id
            && let Some(commit) = self.records.get(&id).and_then(|record| record.commit)
        {
            facts.to = Some(commit);
            facts.from = self
                .objects
                .parents(commit)
                .unwrap_or_default()
                .first()
                .copied();
        }
        let parts = self.tally.parts_or_itself(id);
        let doubt = parts.iter().find_map(|it| self.records.get(it)?.doubt);
        // The approvals were given to other commits than may have come in.
        if doubt.is_some() {
            facts.approved_by.clear();
            facts.reviews.retain(|it| it.verdict != Verdict::Approve);
            if let Some(decision) = &mut facts.decision {
                decision.approvals.clear();
            }
        }
        let mut problem = doubt.map(|it| format!("its decision {}", it.words()));
        // The commits of a batch are those of its parts, and merges of them.
        if found.decision.proposal == id {
            let (differs, unchecked) = problem_of(self.tally, self.objects, found.decision);
            problem = differs.or(unchecked).or(problem);
        }
        let mut exceptions = Vec::new();
        // Members review the parts of a batch, not the batch itself.
        if self.tally.parts(id).is_empty() {
            let record = self.records.get(&id).copied();
            exceptions = questions_about(self.tally, &facts, record, &self.suspects);
        }
        if problem.is_some() {
            exceptions.push(Question::NotCompared);
        }
        if self.unexplained.contains(&id) {
            exceptions.push(Question::UnexplainedStart);
        }
        if rule_changes(self.tally, id)
            .iter()
            .any(RuleChange::weakens_a_rule)
        {
            exceptions.push(Question::WeakensRule);
        }
        if weakens_policy(self.tally, id) {
            exceptions.push(Question::WeakensPolicy);
        }
        exceptions.sort_unstable();
        let certificate = if self.with_certificates {
            certificate_text(self.tally, id)
        } else {
            None
        };
        Some(ListedDecision {
            number,
            landed: self
                .states
                .get(&found.decision.proposal)
                .map(|it| *it == ChangeState::Landed),
            commits: self.commits.get(&id).copied().unwrap_or_default(),
            problem,
            exceptions,
            certificate,
            facts,
        })
    }
}

/// Returns the members that charters removed for good. A member that only got another key is not
/// among them, unless a charter removed it after that.
fn removed_members(tally: &Tally) -> BTreeSet<MemberName> {
    let lineage = tally.dag().lineage(tally.charter_in_force());
    let mut removed = BTreeSet::new();
    let mut after: Option<&Charter> = None;
    // The latest charter comes first. So what became of the new name is known before the old one.
    for (_, node) in lineage {
        let before = &node.charter;
        for member in before.members() {
            let Some(after) = after.filter(|after| after.member(&member.name).is_none()) else {
                continue;
            };
            let new = after.renamed(before, &member.name);
            if new.is_none_or(|new| removed.contains(new)) {
                removed.insert(member.name.clone());
            }
        }
        after = Some(before);
    }
    removed
}
