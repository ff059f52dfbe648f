//! How each check of a change ended.

use std::collections::BTreeMap;

use git_quorum_audit::evidence_line::{EvidenceLine, MaintainerAct, NoCi};
use git_quorum_audit::second_person::command_without_consent;
use git_quorum_core::charter::{CiNames, MemberName, Threshold};
use git_quorum_core::consensus::{ConditionKind, Tally, head_of_report};
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Statement;
use schemars::JsonSchema;
use serde::Serialize;

use super::testimony::Testimony;
use crate::changes::checks::earlier_failures::failures_elsewhere;
use crate::evidence::facts::{CheckFact, ProposalFacts};
use crate::session::witnesses::{Claim, Witnesses};

/// A check of a change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct CheckRecord {
    /// The name of the check.
    pub name: MemberName,
    /// How it ended.
    pub outcome: CheckOutcome,
    /// How many reports of a failure it had, although it passed. Those on other versions with the same
    /// edits count too. Absent if there are none.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub failures: usize,
    /// The runs of the forge's CI that passed, as one text. For a pull request, witnesses must confirm them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passed_runs: Option<String>,
    /// The same for the runs that the forge skipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub skipped_runs: Option<String>,
    /// The command that the charter named for it at that time. Absent unless it has passed, and the
    /// charter has another command now, or none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub former_command: Option<String>,
    /// The command that it has passed with, if one person has chosen that, and the consent of a second
    /// one is missing. Absent otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command_without_consent: Option<String>,
    /// What it waited for. `None` unless it has passed, and the charter named the forge's CI for it.
    #[serde(skip)]
    pub ci: Option<CiNames>,
    /// Who waived it, with their sources apart.
    #[serde(skip)]
    pub(crate) waived_by: Vec<Claim>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

/// How a check ended.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[serde(tag = "state", rename_all = "kebab-case")]
#[non_exhaustive]
pub enum CheckOutcome {
    /// It ran and passed.
    Passed,
    /// It failed, and nobody waived it.
    #[non_exhaustive]
    Failed {
        /// The first line of the report.
        failure: String,
    },
    /// Somebody let it pass without a successful run.
    #[non_exhaustive]
    Waived {
        /// Logins of maintainers, or a member.
        by: Vec<String>,
        /// The reason that they gave.
        reason: String,
        /// The first line of the last report of a failure. `None` if there is none.
        failure: Option<String>,
    },
    /// No run was needed.
    #[non_exhaustive]
    NotRun {
        /// Why not.
        cause: NoCi,
    },
    /// The ledger has no result for the merged head.
    NoResult,
}

impl CheckOutcome {
    /// Says how the check ended.
    pub fn words(&self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Failed { .. } => "FAILED",
            Self::Waived { .. } => "WAIVED",
            Self::NotRun { .. } => "did not run",
            Self::NoResult => "had no result",
        }
    }
}

/// How an author's own pass on a batch has counted for a check that excludes authors.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AuthorsPass {
    /// She ran the charter's command, and more than f members passed the batch. Watchers do that.
    Routine,
    /// It was no run of that command, or all members that passed the batch may be faulty.
    Irregular,
}

impl AuthorsPass {
    /// Returns the worse kind if there are several such passes, and `None` if there are none.
    /// `has_command` says whether the charter named a command for the check of a pass.
    pub(crate) fn of(
        facts: &ProposalFacts,
        has_command: impl Fn(&CheckFact) -> bool,
    ) -> Option<Self> {
        let f = Threshold::of(facts.decision.as_ref()?.voters).f;
        let passes = facts.counted_passes();
        let mut worst = None;
        for own in passes.iter().filter(|it| it.by_author) {
            let has_run = !own.by_hand && has_command(own);
            let testers = passes.iter().filter(|it| it.name == own.name).count();
            let kind = if has_run && testers > f {
                Self::Routine
            } else {
                Self::Irregular
            };
            worst = worst.max(Some(kind));
        }
        worst
    }
}

/// Returns the checks of a change. If the merged `head` is known, reports on others do not count.
pub(super) fn checks_of(testimony: &Testimony<'_>, head: Option<Oid>) -> Vec<CheckRecord> {
    let Testimony { tally, facts, .. } = *testimony;
    let witnesses = Witnesses::for_proposal(tally, facts.proposal);
    let mut records = Vec::new();
    for condition in &facts.conditions {
        if condition.kind == ConditionKind::Check
            && let Some(name) = condition.name.clone()
        {
            let mut reports = Vec::from_iter(&facts.checks);
            reports.retain(|it| it.name == name && applies(tally, it, head) == Some(true));
            let (outcome, waived_by) = outcome(&witnesses, &reports);
            let mut record = CheckRecord {
                name,
                outcome,
                failures: 0,
                passed_runs: None,
                skipped_runs: None,
                ci: None,
                former_command: None,
                command_without_consent: None,
                waived_by,
            };
            if matches!(record.outcome, CheckOutcome::Passed) {
                record.failures = reports.iter().filter(|it| !it.passed).count();
                record.former_command = former_command(testimony, &record.name);
                record.command_without_consent =
                    command_without_consent(tally, testimony.charter_id, &record.name)
                        .map(str::to_owned);
                // The proposals of a pull request are tested on different heads.
                if !tally.is_for_forge(facts.proposal) {
                    let id = facts.proposal;
                    let tested = tally.deciding_batch(id).unwrap_or(id);
                    record.failures += failures_elsewhere(tally, id, tested, &record.name);
                }
                record.ci = testimony.charter.ci_of(&record.name);
                add_runs(&mut record, &witnesses, &reports);
            }
            records.push(record);
        }
    }
    records
}

fn former_command(testimony: &Testimony<'_>, check: &MemberName) -> Option<String> {
    let tally = testimony.tally;
    let then = testimony.charter.command_of(check)?;
    let in_force = tally.dag().charter(tally.charter_in_force())?;
    if in_force.charter.command_of(check) == Some(then) {
        return None;
    }
    Some(then.to_owned())
}

fn add_runs(record: &mut CheckRecord, witnesses: &Witnesses<'_>, reports: &[&CheckFact]) {
    let last = BTreeMap::from_iter(reports.iter().map(|it| (&it.member.name, &it.evidence)));
    let claims = last.into_iter().flat_map(|(member, evidence)| {
        EvidenceLine::all_in(evidence).map(move |line| (member, line))
    });
    let lines = match record.ci {
        // The charter trusts each holder of such a check with the pass itself.
        Some(_) => claims.map(|(_, line)| line).collect(),
        None => witnesses.confirmed(claims),
    };
    for line in lines {
        match line {
            EvidenceLine::CiPassed(runs) => record.passed_runs = Some(runs.to_owned()),
            EvidenceLine::CiSkipped(runs) => record.skipped_runs = Some(runs.to_owned()),
            _ => {}
        }
    }
}

/// Returns whether a report is by a holder of its check, and names no other head.
fn applies(tally: &Tally, fact: &CheckFact, head: Option<Oid>) -> Option<bool> {
    let dag = tally.dag();
    let entry = dag.entry(dag.find(fact.entry)?);
    let charter = &dag.charter(entry.charter)?.charter;
    let check = charter
        .rules()
        .checks
        .iter()
        .find(|it| it.name == fact.name)?;
    let named = entry
        .statements
        .iter()
        .find_map(|statement| match statement {
            Statement::Check(report) if report.evidence == fact.evidence => head_of_report(report),
            _ => None,
        });
    // An owner's waiver outlasts an update of the head.
    let fits =
        head.is_none() || named.is_none() || named == head || charter.may_override(&entry.member);
    Some(fits && check.by.include(charter.member(&entry.member)?))
}

/// Also returns who waived the check.
fn outcome(witnesses: &Witnesses<'_>, reports: &[&CheckFact]) -> (CheckOutcome, Vec<Claim>) {
    let is_believed = |fact: &CheckFact| {
        !witnesses.include(&fact.member.name) || witnesses.confirm(&signers_of(fact, reports))
    };
    let mut last = BTreeMap::from_iter(reports.iter().map(|it| (&it.member.name, *it)));
    if last.values().any(|it| is_believed(it)) {
        last.retain(|_, it| is_believed(it));
    }
    let failure = reports
        .iter()
        .filter(|it| !it.passed)
        .max_by_key(|it| is_believed(it))
        .map(|it| {
            witnesses
                .attribute(first_line(it), &signers_of(it, reports))
                .to_string()
        });
    if let Some(waiver) = last.values().find(|it| it.by_hand) {
        let people = waived_by(witnesses, waiver, &signers_of(waiver, reports));
        let outcome = CheckOutcome::Waived {
            by: Claim::texts(&people),
            reason: waiver.text.clone(),
            failure,
        };
        return (outcome, people);
    }
    let outcome = match (
        last.values().find(|it| it.passed && is_believed(it)),
        failure,
    ) {
        (Some(pass), _) => match NoCi::of(&pass.evidence) {
            Some(cause) => CheckOutcome::NotRun { cause },
            None => CheckOutcome::Passed,
        },
        (None, Some(failure)) => CheckOutcome::Failed { failure },
        (None, None) => CheckOutcome::NoResult,
    };
    (outcome, Vec::new())
}

/// Returns the members whose reports would give the same record as this one.
fn signers_of<'a>(fact: &CheckFact, reports: &[&'a CheckFact]) -> Vec<&'a MemberName> {
    let agreeing = reports.iter().filter(|it| agree(fact, it));
    agreeing.map(|it| &it.member.name).collect()
}

fn agree(one: &CheckFact, other: &CheckFact) -> bool {
    if one.passed != other.passed || one.by_hand != other.by_hand {
        false
    } else if one.by_hand {
        one.text == other.text
            && MaintainerAct::all_in(&one.evidence) == MaintainerAct::all_in(&other.evidence)
    } else if one.passed {
        NoCi::of(&one.evidence) == NoCi::of(&other.evidence)
    } else {
        first_line(one) == first_line(other)
    }
}

fn first_line(fact: &CheckFact) -> &str {
    fact.text.lines().next().unwrap_or_default()
}

fn waived_by(witnesses: &Witnesses<'_>, waiver: &CheckFact, signers: &[&MemberName]) -> Vec<Claim> {
    let acts = MaintainerAct::all_in(&waiver.evidence);
    if acts.is_empty() || !witnesses.include(&waiver.member.name) {
        return vec![Claim::established(&waiver.member.name)];
    }
    acts.iter()
        .map(|it| witnesses.attribute(&it.login, signers))
        .collect()
}
