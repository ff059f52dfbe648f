//! How far a change is with each check, reviewer and requirement.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionKind, ConditionReport};
use git_quorum_core::ledger::Verdict;
use git_quorum_team::Result;
use git_quorum_team::changes::checks::test_result::{TestResult, TestedAs, test_results};
use git_quorum_team::changes::discussion::finding_state::standing_findings;
use git_quorum_team::changes::discussion::findings::SignedFinding;
use git_quorum_team::changes::messages::relayed::RelayedAct;
use git_quorum_team::changes::refs::conflict_queue::QueuePlace;
use git_quorum_team::changes::standing::proposal::ProposalView;

use super::Reader;

/// A change with its steps.
pub struct Progress {
    pub view: ProposalView,
    /// The branch that its author has named.
    pub branch: Option<String>,
    /// When its first version was proposed, in seconds since 1970. `None` until it is.
    pub proposed: Option<u64>,
    /// The checks, then the reviewers, then the requirements.
    pub steps: Vec<Step>,
    /// The findings in its standing rejections, the blocking ones first.
    pub findings: Vec<SignedFinding>,
}

pub struct Step {
    pub name: MemberName,
    pub kind: StepKind,
    pub state: StepState,
    /// The latest result of a check. `None` for other steps too.
    pub result: Option<TestResult>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum StepKind {
    Check,
    Review,
    Requirement,
}

/// The most telling state comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum StepState {
    Failed,
    /// A job of the panel works on it.
    Running,
    Passed,
    /// The member has approved only to pass on a maintainer's act.
    Relayed(RelayedAct),
    /// The reviewer program has answered. Its panel signs an approval only with those of the others.
    Unsigned,
    Abstained,
    Due,
    /// It is nobody's turn.
    Idle,
}

impl Reader {
    pub(super) fn progress(&self, mut view: ProposalView) -> Result<Progress> {
        // A change with nobody ahead of it and no turn just waits for its author.
        if let Some(health) = &self.health
            && let Some(QueuePlace::Turn | QueuePlace::Behind(_)) =
                health.work.line.place_of(view.change_id)
        {
            view.status.set_place(
                &self.session.loaded.tally,
                &health.work.line,
                view.change_id,
            );
        }
        let mut steps = self.reviews(&view)?;
        let results = test_results(&self.session.loaded.tally, view.id);
        for condition in &view.conditions {
            let result = results
                .iter()
                .find(|it| condition.name.as_ref() == Some(&it.check));
            let (kind, state) = match condition.kind {
                ConditionKind::Check => {
                    (StepKind::Check, self.check_state(&view, condition, result))
                }
                _ => (StepKind::Requirement, requirement_state(&view, condition)),
            };
            // A requirement that is named after its only holder would repeat that member's step.
            let is_shown = |name| kind != StepKind::Check && steps.iter().any(|it| it.name == name);
            if let Some(name) = condition.name.clone().filter(|it| !is_shown(it.clone())) {
                steps.push(Step {
                    name,
                    kind,
                    state,
                    result: result.cloned(),
                });
            }
        }
        steps.sort_by_key(|step| step.kind);
        Ok(Progress {
            branch: view.branch.clone(),
            proposed: self.session.time_of(view.change_id),
            findings: standing_findings(&self.session, view.id),
            steps,
            view,
        })
    }

    /// Returns a step for each member beside the author who may approve, and for each other member that has reviewed.
    fn reviews(&self, view: &ProposalView) -> Result<Vec<Step>> {
        let (_, charter) = self.session.charter()?;
        let mut states = BTreeMap::new();
        let is_undecided = view.status.blocker().is_some() && !view.state.is_decided();
        if is_undecided && view.parts.is_empty() {
            let holders = charter.approval_of_changes().holders();
            for holder in holders.filter(|it| it.name != view.proposer) {
                states.insert(
                    holder.name.clone(),
                    self.unreviewed_state(view, &holder.name),
                );
            }
        }
        for opinion in self.session.loaded.tally.opinions(view.id) {
            let state = match opinion.verdict {
                // A new charter can end an approval.
                Verdict::Approve if view.open_steps.reviewers.contains(&opinion.member) => continue,
                Verdict::Approve => match view
                    .status
                    .relayed
                    .iter()
                    .find(|it| it.member == opinion.member)
                {
                    Some(relayed) => StepState::Relayed(relayed.act),
                    None => StepState::Passed,
                },
                Verdict::Reject => StepState::Failed,
                Verdict::Abstain => StepState::Abstained,
            };
            states.insert(opinion.member, state);
        }
        let kind = StepKind::Review;
        let steps = states.into_iter();
        Ok(Vec::from_iter(steps.map(|(name, state)| Step {
            name,
            kind,
            state,
            result: None,
        })))
    }

    /// A verdict that cannot be read counts as none here. The health of the panel names it.
    fn unreviewed_state(&self, view: &ProposalView, voter: &MemberName) -> StepState {
        if self.is_reviewing(view, voter) {
            StepState::Running
        } else if let Some(record) = self.record(view.id, voter)
            && matches!(record.reading(), Ok(Some(_)))
        {
            StepState::Unsigned
        } else if view.open_steps.reviewers.contains(voter) {
            StepState::Due
        } else {
            StepState::Idle
        }
    }

    fn check_state(
        &self,
        view: &ProposalView,
        check: &ConditionReport,
        result: Option<&TestResult>,
    ) -> StepState {
        let is_it = |name: &MemberName| check.name.as_ref() == Some(name);
        let is_running = |name| self.running_check(view, name).is_some();
        // The version that has failed need not be the latest one.
        let has_failed = result.is_some_and(|it| !it.passed && it.tested != TestedAs::InBatch);
        if check.satisfied {
            StepState::Passed
        } else if check.name.as_ref().is_some_and(is_running) {
            StepState::Running
        } else if has_failed || view.failures.iter().any(|it| is_it(&it.check)) {
            StepState::Failed
        } else if view.open_steps.checks.iter().any(|it| is_it(&it.name)) {
            StepState::Due
        } else {
            StepState::Idle
        }
    }
}

fn requirement_state(view: &ProposalView, requirement: &ConditionReport) -> StepState {
    if requirement.satisfied {
        StepState::Passed
    } else if requirement.missing.is_disjoint(&view.open_steps.reviewers) {
        StepState::Idle
    } else {
        StepState::Due
    }
}
