//! Which reviews and checks of a proposal are due, from whom, and in which order
//! (`ledger-spec/steps.md`). These are duties: no verdict depends on this file.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::acceptance::ConditionKind;
use super::condition_report::ConditionReport;
use super::report::{Opinion, ProposalReport, State};
use super::slot::Slot;
use super::tally::Tally;
use crate::charter::{Charter, CheckName, ConditionName, MemberName, Workflow};
use crate::id::{Digest, EntryId};
use crate::ledger::Verdict;

/// A check that needs more passes, and can still get them.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DueCheck {
    /// The name of the check.
    pub name: CheckName,
    /// The holders that have not reported, in the order of their turns.
    pub holders: Vec<MemberName>,
    /// How many passes are missing.
    pub wanted: usize,
    /// Whether the charter names its command.
    pub has_command: bool,
    /// Whether nobody has reported a failure, and the first one would be final.
    pub has_no_spare_run: bool,
}

impl DueCheck {
    /// How many turns a member waits before it runs the check. `None` if its report is not needed.
    pub fn turn_of(&self, member: &MemberName) -> Option<usize> {
        let index = self.holders.iter().position(|holder| holder == member)?;
        Some((index + 1).saturating_sub(self.wanted))
    }

    /// How many turns pass until every holder has had one.
    pub fn turns(&self) -> usize {
        (self.holders.len() + 1).saturating_sub(self.wanted)
    }
}

/// Returns whether a step is open: each step before it is satisfied, has succeeded early, or is not
/// touched.
///
/// `step` names a requirement or check, and `None` means the reviews of the quorum. `conditions`
/// are those that the change touches.
pub fn is_step_open(
    workflow: &Workflow,
    step: Option<&ConditionName>,
    conditions: &[ConditionReport],
) -> bool {
    let before: &[ConditionName] = match step {
        Some(name) => workflow.step(name).map_or(&[], |step| &step.after),
        None => &workflow.review_after,
    };
    conditions
        .iter()
        .filter(|condition| !condition.satisfied && !condition.awaits_approvals)
        .filter_map(|condition| condition.name.as_ref())
        .all(|name| !before.contains(name))
}

impl ProposalReport {
    /// Returns whether a quorum approves the proposal, its approval rule is met, or a member
    /// overrides it.
    pub fn has_quorum(&self) -> bool {
        self.meets_approval_rule()
    }

    /// Returns whether the proposal has the approvals that its charter asks of every proposal, or an
    /// override. That can be a single approval, and says nothing about requirements.
    pub fn meets_approval_rule(&self) -> bool {
        let mut conditions = self.conditions.iter();
        conditions.any(|condition| condition.kind == ConditionKind::Quorum && condition.satisfied)
    }

    /// Returns the checks that the proposal needs and has not passed.
    pub(super) fn open_checks(&self) -> impl Iterator<Item = &ConditionReport> {
        let conditions = self.conditions.iter();
        conditions.filter(|it| it.kind == ConditionKind::Check && !it.satisfied)
    }

    /// Returns the holders of a check whose last report is a failure, and that have not succeeded
    /// early since.
    pub(super) fn failed_holders(&self, check: &ConditionReport) -> BTreeSet<&MemberName> {
        let mut failed = BTreeSet::new();
        for result in self.checks.iter().filter(|result| !result.passed) {
            let member = &result.member;
            let is_holder = check.missing.contains(member) || check.taken_back.contains(member);
            if is_holder
                && check.name.as_ref() == Some(&result.check)
                && !check.succeeded_early.contains(member)
            {
                failed.insert(member);
            }
        }
        failed
    }

    fn open_steps(&self, charter: &Charter) -> impl Iterator<Item = &ConditionReport> {
        self.conditions.iter().filter(move |step| {
            !step.satisfied
                && !step.awaits_approvals
                && is_step_open(charter.workflow(), step.name.as_ref(), &self.conditions)
        })
    }

    /// Returns whether so many holders report a failure that tools give the check up.
    fn is_given_up(&self, charter: &Charter, check: &ConditionReport) -> bool {
        let failed = self.failed_holders(check);
        let others = check.missing.iter().filter(|it| !failed.contains(it));
        let runners = others.filter(|holder| !only_waives(charter, check, holder));
        let able = domains(charter, runners.chain(&check.by)).len();
        failed.len() > charter.threshold().f.max(1) || (!failed.is_empty() && able < check.needed)
    }
}

impl Tally {
    fn charter_of(&self, report: &ProposalReport) -> Option<&Charter> {
        Some(&self.dag.charter(report.charter)?.charter)
    }

    /// Returns the members whose review is due. Leaves out those that rejected or abstained.
    ///
    /// The author is asked last. Her tool approves in the entry after the proposal, and a reader
    /// can come between the two.
    pub fn due_reviewers(&self, report: &ProposalReport) -> BTreeSet<MemberName> {
        let (Some(charter), Some(proposal)) = (self.charter_of(report), self.proposal(report.id))
        else {
            return BTreeSet::new();
        };
        let mut reviewers = BTreeSet::new();
        for step in report.open_steps(charter) {
            if step.kind != ConditionKind::Check {
                reviewers.extend(step.missing.iter().cloned());
            }
        }
        for opinion in &report.opinions {
            if opinion.verdict != Verdict::Approve {
                reviewers.remove(&opinion.member);
            }
        }
        if report.opinions.is_empty() && reviewers.len() > 1 {
            reviewers.remove(&proposal.author);
        }
        if self.parts(report.id).is_empty() {
            reviewers.extend(self.due_about_objections(report, &proposal.author));
        }
        reviewers
    }

    /// Returns the members that should look at a proposal because of an objection:
    /// - its member, if it has rejected another proposal;
    /// - approvers that signed before it;
    /// - members that can overrule it, if the quorum does not ask them anyway.
    fn due_about_objections(
        &self,
        report: &ProposalReport,
        author: &MemberName,
    ) -> BTreeSet<MemberName> {
        let mut due = BTreeSet::new();
        for objection in self.objections(report.id) {
            if objection.rejected != self.first_version(report.id) && !objection.is_final {
                due.insert(objection.member.clone());
            }
            if !objection.is_about_this_change {
                continue;
            }
            for Opinion {
                member, verdict, ..
            } in &report.opinions
            {
                let is_uninformed = !self.has_reviewed_since(member, report.id, &objection);
                if *verdict == Verdict::Approve && is_uninformed && member != author {
                    due.insert(member.clone());
                }
            }
            if report.meets_approval_rule() {
                let others = objection.may_overrule.into_iter();
                due.extend(others.filter(|it| self.opinion(it, report.id).is_none()));
            }
        }
        due
    }

    /// Returns the open checks of a proposal that can still pass.
    pub fn due_checks(&self, report: &ProposalReport) -> Vec<DueCheck> {
        let Some(charter) = self.charter_of(report) else {
            return Vec::new();
        };
        let mut due = Vec::new();
        for step in report.open_steps(charter) {
            if let (ConditionKind::Check, Some(name)) = (step.kind, &step.name)
                && !report.is_given_up(charter, step)
            {
                let failed = report.failed_holders(step);
                let holders = step
                    .missing
                    .difference(&step.succeeded_early)
                    .filter(|holder| {
                        !failed.contains(holder) && !only_waives(charter, step, holder)
                    });
                let holders = self.in_turns(charter, report.id, name, holders.cloned().collect());
                let succeeded = domains(charter, step.by.union(&step.succeeded_early));
                let wanted = step.needed.saturating_sub(succeeded.len());
                let command = charter.workflow().step(name).and_then(|it| it.run.as_ref());
                due.push(DueCheck {
                    name: name.clone(),
                    has_no_spare_run: failed.is_empty()
                        && domains(charter, &holders).len() <= wanted,
                    has_command: command.is_some(),
                    holders,
                    wanted,
                });
            }
        }
        due
    }

    /// Sorts the holders of a check into the order of their turns.
    fn in_turns(
        &self,
        charter: &Charter,
        id: EntryId,
        check: &CheckName,
        mut holders: Vec<MemberName>,
    ) -> Vec<MemberName> {
        let base = self.proposal(id).map(|proposal| proposal.slot.base);
        let earlier = base.map_or(Vec::new(), |base| self.check_results(base));
        let mut checks = charter.rules().checks.iter();
        let avoids_authors =
            !self.parts(id).is_empty() && checks.any(|it| it.name == *check && it.not_author);
        holders.sort_by_cached_key(|holder| {
            (
                avoids_authors && !self.is_preferred_for_batch(charter, id, check, holder),
                !earlier.iter().any(|result| result.member == *holder),
                Digest::of(format!("{id} {check} {holder}").as_bytes()),
            )
        });
        // Two passes from one fault domain count once.
        let mut seen = BTreeSet::new();
        let (first, spare): (Vec<_>, Vec<_>) = holders
            .into_iter()
            .partition(|holder| seen.insert(charter.member(holder).map(|it| &it.domain)));
        [first, spare].concat()
    }

    /// Returns whether a holder wrote no part of a batch, and did not miss its turn on the base.
    ///
    /// Why the second condition: a member that is away writes nothing, and would delay every batch.
    fn is_preferred_for_batch(
        &self,
        charter: &Charter,
        batch: EntryId,
        check: &CheckName,
        holder: &MemberName,
    ) -> bool {
        let wrote = |id, name: &MemberName| {
            let member = charter.member(name);
            member.is_some_and(|member| self.is_written_by(id, &member.domain))
        };
        if wrote(batch, holder) {
            return false;
        }
        let Some(base) = self
            .proposal(batch)
            .and_then(|it| self.proposal(it.slot.base))
        else {
            return true;
        };
        let mut reports = self.check_results(base.id);
        reports.retain(|report| report.check == *check);
        let has_missed_turn = base.proposer != *holder
            && !wrote(base.id, holder)
            && reports.iter().all(|report| report.member != *holder)
            && reports.iter().any(|report| wrote(base.id, &report.member));
        !has_missed_turn
    }

    /// Returns the version of a change on which a check cannot pass. `None` if there is none.
    pub fn version_that_cannot_pass(&self, id: EntryId) -> Option<EntryId> {
        self.reports_with_failures(id).find_map(|report| {
            let charter = self.charter_of(&report)?;
            let mut checks = report.open_checks();
            let is_given_up = checks.any(|check| report.is_given_up(charter, check));
            is_given_up.then_some(report.id)
        })
    }

    /// Returns the reports on the versions of a change that lack a check which a holder reports as
    /// failed.
    pub(super) fn reports_with_failures(
        &self,
        id: EntryId,
    ) -> impl Iterator<Item = ProposalReport> {
        self.versions(id)
            .filter(|version| self.check_results(*version).iter().any(|it| !it.passed))
            .filter(|version| !self.claims_other_checks(*version))
            .filter_map(|version| self.report(version))
            .filter(|report| {
                let mut checks = report.open_checks();
                checks.any(|check| !report.failed_holders(check).is_empty())
            })
    }

    /// Returns the check that a member runs now. `None` if it is not the member's turn.
    ///
    /// `candidates` are from [`Tally::order_of_checks`]. `turns_passed` says for how many turns the
    /// member has waited for a check, or `None` to leave the check out.
    pub fn next_check(
        &self,
        candidates: &[ProposalReport],
        member: &MemberName,
        mut turns_passed: impl FnMut(EntryId, &CheckName) -> Option<usize>,
    ) -> Option<(EntryId, CheckName)> {
        for report in candidates {
            let mut awaits_others = false;
            for due in self
                .due_checks(report)
                .into_iter()
                .filter(|due| due.has_command)
            {
                let Some(passed) = turns_passed(report.id, &due.name) else {
                    continue;
                };
                if due.turn_of(member).is_some_and(|turn| turn <= passed) {
                    return Some((report.id, due.name));
                }
                awaits_others |= passed < due.turns();
            }
            // Only one proposal wins the slot, so a run on a rival would be in vain. But a member
            // does not wait for a proposal that it has seen fail.
            let saw_it_fail = report
                .checks
                .iter()
                .any(|it| it.member == *member && !it.passed);
            if awaits_others && report.meets_approval_rule() && !saw_it_fail {
                break;
            }
        }
        None
    }

    /// Returns the open proposals of a slot on which a command is due, in the order of their runs.
    pub fn order_of_checks(&self, slot: &Slot) -> Vec<ProposalReport> {
        let mut open: Vec<_> = self
            .rivals(slot)
            .filter(|rival| self.ref_change(rival.id).is_some_and(|it| it.to.is_some()))
            .filter_map(|rival| self.report(rival.id))
            .filter(|report| report.state == State::Open)
            .filter(|report| self.due_checks(report).iter().any(|due| due.has_command))
            .collect();
        open.sort_by_cached_key(|report| {
            let parts = self.parts(report.id);
            let oldest = parts.iter().map(|part| self.age(*part)).min();
            (
                !report.meets_approval_rule(),
                !self.is_reviewed(report.id),
                self.keeps_failing(report.id),
                Reverse(report.checks.iter().filter(|it| it.passed).count()),
                oldest.unwrap_or_else(|| self.age(report.id)),
                Reverse(parts.len()),
                report.id,
            )
        });
        open
    }
}

/// Returns whether a member holds a check only to waive it: she is an owner, the check has a command,
/// and others can give all passes.
fn only_waives(charter: &Charter, check: &ConditionReport, holder: &MemberName) -> bool {
    let step = check
        .name
        .as_ref()
        .and_then(|it| charter.workflow().step(it));
    let holders = check
        .missing
        .iter()
        .chain(&check.by)
        .chain(&check.taken_back);
    charter.is_owner(holder)
        && step.is_some_and(|step| step.run.is_some())
        && domains(charter, holders.filter(|it| !charter.is_owner(it))).len() >= check.needed
}

/// Returns the fault domains of members.
fn domains<'a>(
    charter: &Charter,
    names: impl IntoIterator<Item = &'a MemberName>,
) -> BTreeSet<&MemberName> {
    let members = names.into_iter().filter_map(|name| charter.member(name));
    members.map(|member| &member.domain).collect()
}
