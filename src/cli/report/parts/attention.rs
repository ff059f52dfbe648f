//! What needs attention. Each change is listed once, with all that was irregular about it.

use std::collections::{BTreeMap, BTreeSet};

use super::facts::{Extent, Facts};
use crate::cli::report::document::{Block, Cell, Item, Link, Section, Severity};
use crate::cli::texts::{bypass, defects, earlier, merges, records};
use crate::client::Bounded;
use crate::client::evidence::audit::ReportWithMerges;
use crate::client::evidence::audit::report::{DecisionRow, Question};
use crate::client::evidence::merges::cause::GapCause;
use crate::client::evidence::records::{ChangeRecord, ChangeState, Weight};
use crate::client::evidence::verify::{ViolationKind, ViolationView};
use crate::wording::{counted, fault_kind, fault_rule, with_and};

impl Item {
    fn new(severity: Severity, label: &'static str, subject: impl Into<Cell>) -> Self {
        Self {
            severity,
            label,
            subject: subject.into(),
            details: Vec::new(),
        }
    }

    fn with_details(mut self, details: impl IntoIterator<Item = String>) -> Self {
        self.details.extend(details);
        self
    }
}

/// Lists the first `limit` items, the most serious first.
pub fn section(mut items: Vec<Item>, limit: usize) -> Option<Section> {
    items.sort_by_key(|it| it.severity);
    let Bounded { shown, more } = Bounded::first(items, limit);
    Section::of(
        "What needs attention",
        vec![Block::Items(shown), Block::left_out(more)],
    )
}

pub fn of(facts: &Facts<'_>) -> Vec<Item> {
    let mut items = of_ledger(facts);
    items.extend(facts.records.iter().filter_map(|it| of_change(facts, it)));
    items
}

/// Adds what only the decisions show, such as a charter that weakens a rule.
pub fn of_audit(facts: &Facts<'_>, view: &ReportWithMerges) -> Vec<Item> {
    let report = &view.report;
    let mut items = of_ledger(facts);
    if !report.population.is_complete {
        let text = "the counts of decisions do not add up, so this report may lack some";
        items.push(Item::new(Severity::Unknown, "INCOMPLETE", text.to_owned()));
    }
    let violating = BTreeSet::from_iter(facts.violations.iter().flat_map(|it| &it.decisions));
    let mut of_decisions = BTreeMap::new();
    for row in &report.decisions {
        let id = row.dossier.proposal;
        if !violating.contains(&id)
            && let Some(item) = of_decision(view, row, facts.extent)
        {
            of_decisions.insert(id, item);
        }
    }
    for record in facts.records {
        if let Some(item) = of_change(facts, record) {
            let same = record.proposal.and_then(|id| of_decisions.remove(&id));
            items.push(item.with_details(same.into_iter().flat_map(|it| it.details)));
        }
    }
    items.extend(
        report
            .decisions
            .iter()
            .filter_map(|row| of_decisions.remove(&row.dossier.proposal)),
    );
    items
}

fn of_decision(view: &ReportWithMerges, row: &DecisionRow, extent: Extent) -> Option<Item> {
    let label = row.exceptions.iter().find_map(|it| label_of(*it, extent))?;
    let dossier = &row.dossier;
    let subject = Cell {
        text: format!(
            "\"{}\" by {}, {}",
            dossier.title,
            dossier.proposer.name,
            records::day(&dossier.proposed)
        ),
        link: Some(Link::Decision(dossier.proposal)),
    };
    let questions = row
        .exceptions
        .iter()
        .filter(|it| label_of(**it, extent).is_some());
    let meanings = questions.map(|question| match view.powers.get(&dossier.proposal) {
        Some(powers) if *question == Question::WeakensRule => format!(
            "easier to meet than before, or dropped: {}",
            with_and(
                powers
                    .weakened
                    .iter()
                    .map(|name| format!("the rule \"{name}\""))
            )
        ),
        _ => question.meaning().to_owned(),
    });
    Some(
        Item::new(Severity::Exception, label, subject)
            .with_details(meanings.chain(row.problem.clone())),
    )
}

/// Returns `None` for a plain fact, and for whatever a record or a violation says already.
fn label_of(question: Question, extent: Extent) -> Option<&'static str> {
    match question {
        Question::NotCompared => Some("Not compared"),
        Question::CheckedByAuthor => Some("Tested by its author"),
        Question::WeakensRule | Question::WeakensPolicy => Some("Rules weakened"),
        Question::Rewrite
        | Question::PassedByHand
        | Question::Overridden
        | Question::Overruled
        | Question::StandingObjection
            if extent == Extent::None =>
        {
            Some("Exception")
        }
        _ => None,
    }
}

/// Returns what concerns a whole ref, a member or a ledger.
fn of_ledger(facts: &Facts<'_>) -> Vec<Item> {
    let mut items = Vec::from_iter(
        facts
            .violations
            .iter()
            .filter_map(|it| of_violation(facts, it)),
    );
    for moved in facts.moves {
        let item = Item::new(
            Severity::Breach,
            "MOVED WITHOUT A DECISION",
            bypass::outcome(moved),
        );
        items.push(item.with_details(bypass::content_lines(&moved.content)));
    }
    for (name, content) in facts.early_commits {
        let commits = counted(content.commits.shown.len() + content.commits.more, "commit");
        let text = format!(
            "{} has {commits} dated after the ledger was created, and before any approved change",
            name.short()
        );
        items.push(
            Item::new(Severity::Unknown, "NO APPROVAL ON RECORD", text)
                .with_details(bypass::commit_lines(content)),
        );
    }
    for view in facts.faults {
        let fault = &view.fault;
        let proof = format!(
            "fault {}, {} ({}); for the proof: git quorum faults",
            fault.id.short(),
            fault_kind(fault.kind),
            fault_rule(fault)
        );
        items.push(
            Item::new(Severity::Breach, "FAULTY MEMBER", view.text.clone()).with_details([proof]),
        );
    }
    for ledger in facts.earlier.iter().filter(|it| !it.passes()) {
        let severity = if ledger.findings.is_empty() {
            Severity::Unknown
        } else {
            Severity::Breach
        };
        items.push(
            Item::new(severity, "HANDOVER", earlier::summary(ledger))
                .with_details(earlier::details(ledger)),
        );
    }
    for branch in facts.branches {
        let about = |it| {
            format!(
                "on {}, {}",
                branch.name.short(),
                merges::acknowledgement(it)
            )
        };
        for point in &branch.starting_points {
            let lost = (!point.lost.shown.is_empty()).then(|| merges::lost(&point.lost));
            items.push(
                Item::new(
                    Severity::Exception,
                    "Starting point",
                    about(&point.acknowledgement),
                )
                .with_details(lost),
            );
        }
        for rule in &branch.standing_rules {
            items.push(Item::new(Severity::Exception, "Standing rule", about(rule)));
        }
    }
    items
}

/// Returns `None` if the violation only sums up gaps, which have items of their own.
fn of_violation(facts: &Facts<'_>, violation: &ViolationView) -> Option<Item> {
    if facts.freshness.may_explain(violation) {
        let name = violation.name.as_ref()?.short();
        let text = format!(
            "run `git quorum sync` before you judge {name}, because `git pull` does not fetch the ledger"
        );
        return Some(Item::new(Severity::Unknown, "NOT SYNCED", text));
    }
    let mut details = Vec::from_iter(violation.content.iter().flat_map(bypass::content_lines));
    if let Some(branch) = facts.branch_of(violation) {
        if violation.kind == ViolationKind::NotBacked && branch.counts.open_gaps > 0 {
            return None;
        }
        details.extend(
            branch
                .rewrite
                .iter()
                .filter(|it| !it.lost.shown.is_empty())
                .map(|it| merges::lost(&it.lost)),
        );
    }
    let severity = facts.severity_of(violation);
    let label = if severity == Severity::Breach {
        "VIOLATION"
    } else {
        "MISSING"
    };
    Some(Item::new(severity, label, violation.text.clone()).with_details(details))
}

/// Names the most serious thing about a change. Returns `None` if it needs no attention.
pub fn concern(record: &ChangeRecord) -> Option<(Severity, &'static str)> {
    let worst = record
        .exceptions
        .iter()
        .find(|it| it.weight == Weight::Attention);
    Some(match (record.gap(), worst) {
        (Some(gap), _) if gap.acknowledged.is_some() => (Severity::Exception, "Acknowledged gap"),
        (Some(gap), _) if gap.cause == GapCause::MissingObjects => (Severity::Unknown, "MISSING"),
        (Some(_), _) => (Severity::Breach, "OPEN GAP"),
        _ if record.state == ChangeState::Missing => {
            (Severity::Exception, "Approved, but left out")
        }
        (None, Some(exception)) => (Severity::Exception, exception.kind.label()),
        (None, None) if !record.known_defects.is_empty() => (Severity::Exception, "Known defect"),
        (None, None) => return None,
    })
}

fn of_change(facts: &Facts<'_>, record: &ChangeRecord) -> Option<Item> {
    if facts.freshness.may_lack(record) {
        return None;
    }
    let (severity, label) = concern(record)?;
    let subject = Cell {
        text: format!(
            "{} by {}, {}, {} on {}",
            records::quoted_title(record),
            record.author,
            records::day(&record.time),
            records::commit(record),
            record.name.short()
        ),
        link: record.proposal.map(Link::Decision),
    };
    let item = Item::new(severity, label, subject)
        .with_details(records::irregularities(
            record,
            &record.known_defects,
            Some(label),
        ))
        .with_details(defects::lines(&record.known_defects));
    Some(item)
}
