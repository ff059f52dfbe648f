//! The measures of the reviewers.

use git_quorum_repository::analysis::reviewers::Reviewer;
use git_quorum_team::evidence::register::model::Register;
use git_quorum_team::evidence::wording::limits::REVIEWERS_NOT_SHOWN;

use super::details::duration;
use crate::cli::report::document::{Block, Row, Section, Table};

/// The names of the columns.
const HEAD: [&str; 12] = [
    "member", "approved", "after", "lines", "text", "evidence", "rejected", "found", "missed",
    "faulty", "undone", "spot",
];

/// What the columns mean.
const LEGEND: &str = "\
after, lines, text: medians of the time to an approval, of the changed lines, and of its characters.
found, missed, faulty: it rejected, approved or proposed a change that was given up after a rejection.
undone: it approved a change that was reverted, or rejected after its decision. spot: spot checks.";

/// Returns `None` unless the measures were asked for.
pub(crate) fn section(register: &Register) -> Option<Section> {
    let mut rows = Vec::new();
    for reviewer in register.reviewers.as_ref()? {
        let signs = reviewer
            .signs
            .iter()
            .map(|sign| format!("! {}: {sign}", reviewer.member));
        rows.push(Row::new(cells(reviewer)).with_notes(signs.collect()));
    }
    let lines = if rows.is_empty() {
        vec!["Nobody proposed a change of a ref in this period.".to_owned()]
    } else {
        LEGEND
            .lines()
            .chain([REVIEWERS_NOT_SHOWN])
            .map(str::to_owned)
            .collect()
    };
    Section::of(
        "Reviewers",
        vec![Block::Table(Table::new(&HEAD, rows)), Block::Lines(lines)],
    )
}

fn cells(reviewer: &Reviewer) -> [String; HEAD.len()] {
    [
        reviewer.member.to_string(),
        reviewer.approvals.to_string(),
        or_dash(reviewer.seconds.map(duration)),
        or_dash(reviewer.lines),
        or_dash(reviewer.characters),
        reviewer.with_evidence.to_string(),
        reviewer.rejections.to_string(),
        reviewer.found.to_string(),
        reviewer.missed.to_string(),
        reviewer.own_faulty.to_string(),
        (reviewer.reverted + reviewer.rejected_later).to_string(),
        reviewer.spot_checks.to_string(),
    ]
}

fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or("-".to_owned(), |value| value.to_string())
}
