//! What the report says. Its five parts are the verdict, what needs attention, all changes, who had
//! authority, and what it cannot prove.

pub mod attention;
mod authority;
pub mod changes;
pub mod details;
pub mod facts;
mod reviewers;
pub mod verdict;

use super::document::{Block, Document, Section, Severity};
use crate::cli::texts::records::day;
use crate::client::SHOWN;
use crate::client::evidence::audit::ReportWithMerges;
use crate::client::evidence::audit::report::Report;
use crate::wording::counted;
use facts::Facts;

/// Returns the report. Long lists are cut after `limit` items.
pub fn audit(view: &ReportWithMerges, limit: usize) -> Document {
    let ReportWithMerges { report, table, .. } = view;
    let facts = Facts::of_audit(view);
    let items = attention::of_audit(&facts, view);
    let mut verdict = verdict::of(&facts, &items);
    if items.is_empty() && !facts.records.is_empty() {
        verdict
            .details
            .insert(0, "Nothing needs attention.".to_owned());
    }
    if !table.rejected.is_empty() {
        let rejected = counted(table.rejected.len(), "other change");
        verdict
            .details
            .push(format!("Rejected, and not landed: {rejected}."));
    }
    verdict.details.extend(verdict::not_checked(&facts));

    let mut sections = Vec::from_iter(attention::section(items, limit));
    sections.extend(changes::on_each_ref(&facts, &report.exceptions, limit));
    sections.extend(changes::outside(
        "Approved, and not landed yet",
        &table.waiting,
        limit,
    ));
    sections.extend(changes::outside("Rejected changes", &table.rejected, limit));
    sections.extend(details::sample(report));
    sections.extend(reviewers::section(report));
    sections.extend(authority::section(view));
    let limits = Block::Lines(report.not_shown.iter().map(ToString::to_string).collect());
    sections.extend(Section::of("What this report cannot prove", vec![limits]));
    Document {
        title: match &view.repository {
            Some(name) => format!("Audit report for the repository {name}"),
            None => "Audit report".to_owned(),
        },
        scope: scope(report, &facts),
        verdict,
        sections,
    }
}

/// Returns the measures of the reviewers, after the verdict and any breach of the rules.
pub fn only_reviewers(view: &ReportWithMerges) -> Document {
    let mut items = attention::of(&Facts::of_audit(view));
    items.retain(|it| it.severity != Severity::Exception);
    let mut sections = Vec::from_iter(attention::section(items, SHOWN));
    sections.extend(reviewers::section(&view.report));
    Document {
        sections,
        ..audit(view, 0)
    }
}

/// Uses no clock, so that one ledger always gives the same report.
fn scope(report: &Report, facts: &Facts<'_>) -> String {
    let charters = report.charters.iter().map(|it| it.since.as_str());
    let changes = facts.records.iter().map(|it| it.time.as_str());
    let mut times = Vec::from_iter(charters.chain(changes));
    times.extend(
        report
            .decisions
            .iter()
            .filter_map(|it| Some(it.dossier.decision.as_ref()?.time.as_str())),
    );
    times.extend(report.undecided.iter().map(|it| it.proposed.as_str()));
    times.retain(|it| !it.is_empty());
    let first = day(times.iter().min().unwrap_or(&""));
    let last = day(times.iter().max().unwrap_or(&""));
    let only = report
        .name
        .as_ref()
        .map(|name| format!(", only {}", name.short()));
    format!(
        "From {} to {} (UTC){}, in ledger {}.",
        report.from.as_deref().unwrap_or(first),
        report.to.as_deref().unwrap_or(last),
        only.unwrap_or_default(),
        report.ledger.short()
    )
}
