//! The report on the conditions of acceptance: who satisfies each, and who still could.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::acceptance::{ConditionKind, Conditions, Touched};
use crate::charter::{ConditionName, Member, MemberName};

/// A condition of acceptance, and how far a proposal meets it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schemars", derive(schemars::JsonSchema))]
pub struct ConditionReport {
    /// What the condition asks for.
    pub kind: ConditionKind,
    /// The name of the requirement or check. `None` for the quorum or the approval rule.
    pub name: Option<ConditionName>,
    /// How many members are needed. Except in a quorum, they must be of as many fault domains.
    pub needed: usize,
    /// The members that approved or reported a pass.
    pub by: BTreeSet<MemberName>,
    /// The members that could still do so. Leaves out those whose last retraction is final.
    pub missing: BTreeSet<MemberName>,
    /// The members that took their approval or passed check back.
    pub taken_back: BTreeSet<MemberName>,
    /// Whether the condition is satisfied.
    pub satisfied: bool,
    /// Whether the approval rule is satisfied only because all changed paths are trusted. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub trusted: bool,
    /// The holders of a check whose run has succeeded early. That is no pass, so they run it again
    /// after the approvals.
    #[serde(skip)]
    pub succeeded_early: BTreeSet<MemberName>,
    /// Whether the check would be satisfied if those runs were passes. It then holds no later step back.
    #[serde(skip)]
    pub awaits_approvals: bool,
}

impl Conditions<'_> {
    /// Returns the report on each condition: the quorum, then requirements and checks by name. For
    /// a batch, each report on approvals is about the part that has the least.
    pub(super) fn reports(&self) -> Vec<ConditionReport> {
        if !self.is_batch() {
            let mut reports = vec![self.quorum_report()];
            for touched in self.known_touched() {
                reports.push(self.report(touched));
            }
            return reports;
        }
        let parts = self.parts().unwrap_or_default();
        let mut least: BTreeMap<_, ConditionReport> = BTreeMap::new();
        for report in parts.iter().flat_map(Self::reports) {
            let key = (report.kind, report.name.clone());
            let known = least.entry(key).or_insert_with(|| report.clone());
            if (report.satisfied, report.by.len()) < (known.satisfied, known.by.len()) {
                *known = report;
            }
        }
        let mut reports: Vec<_> = least.into_values().collect();
        if self.checks_batches() {
            reports.retain(|report| report.kind != ConditionKind::Check);
            for check in self.checks_of_batch() {
                reports.push(self.report(check));
            }
        }
        reports
    }

    fn quorum_report(&self) -> ConditionReport {
        let threshold = self.threshold();
        let by = owned(self.approvers(None));
        let members = by.iter().filter_map(|it| self.electorate.member(it));
        let groups = BTreeSet::from_iter(members.map(|it| threshold.group_of(it)));
        let trusted = self.relies_on_trust();
        let mut missing = BTreeSet::new();
        for member in self.electorate.members() {
            let may_help = self.counts_for_threshold(member)
                && !self.is_earlier_author_for_rule(member, None)
                && !self.approval_by(member).is_over();
            if may_help && !groups.contains(threshold.group_of(member)) {
                missing.insert(member.name.clone());
            }
        }
        ConditionReport {
            kind: ConditionKind::Quorum,
            name: None,
            needed: threshold.needed(),
            missing,
            taken_back: &owned(self.ever_given().approvers(None)) - &by,
            satisfied: threshold.is_met_by(&by) || !self.overrides(None).is_empty() || trusted,
            trusted,
            by,
            succeeded_early: BTreeSet::new(),
            awaits_approvals: false,
        }
    }

    fn report(&self, touched: Touched<'_>) -> ConditionReport {
        let satisfying = self.satisfying(touched, None);
        let domains: BTreeSet<_> = satisfying.iter().map(|member| &member.domain).collect();
        let mut missing = BTreeSet::new();
        for member in self.electorate.members() {
            let may_help = self.is_holder(touched, member)
                && !self.is_earlier_author(touched.condition, member, None)
                && !self.support_by(touched, member).is_over();
            if may_help && !domains.contains(&member.domain) {
                missing.insert(member.name.clone());
            }
        }
        let by = names(&satisfying);
        ConditionReport {
            kind: touched.kind,
            name: Some(touched.condition.name.clone()),
            needed: touched.condition.count,
            missing,
            taken_back: &names(&self.ever_given().satisfying(touched, None)) - &by,
            satisfied: domains.len() >= touched.condition.count,
            trusted: false,
            by,
            succeeded_early: BTreeSet::new(),
            awaits_approvals: false,
        }
    }

    /// Returns whether enough members are left that can satisfy each condition. A member whose last
    /// retraction is final cannot.
    pub(super) fn can_still_be_satisfied(&self) -> bool {
        // Few members change their mind twice, and in a large team few say anything.
        let judges = self.judges();
        let mut members = judges.iter().filter_map(|it| self.electorate.member(it));
        if !members.any(|member| self.is_over(member)) {
            return true;
        }
        self.reports().iter().all(|report| {
            let mut able = BTreeSet::new();
            for name in report.by.union(&report.missing) {
                let Some(member) = self.electorate.member(name) else {
                    continue;
                };
                able.insert(match report.kind {
                    ConditionKind::Quorum => self.threshold().group_of(member),
                    ConditionKind::Requirement | ConditionKind::Check => &member.domain,
                });
            }
            report.satisfied || able.len() >= report.needed
        })
    }

    /// Returns whether the member has retracted an approval or a passed check for good.
    fn is_over(&self, member: &Member) -> bool {
        let mut touched = self.known_touched().into_iter();
        self.approval_by(member).is_over()
            || touched.any(|touched| self.support_by(touched, member).is_over())
    }
}

fn names(members: &[&Member]) -> BTreeSet<MemberName> {
    members.iter().map(|member| member.name.clone()).collect()
}

fn owned(names: BTreeSet<&MemberName>) -> BTreeSet<MemberName> {
    names.into_iter().cloned().collect()
}
