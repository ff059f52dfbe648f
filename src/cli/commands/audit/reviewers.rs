//! The measures of the reviewers as a table, for the terminal, Markdown and HTML.

use super::text::duration;
use crate::analysis::reviewers::Reviewer;
use crate::cli::style::{Role, Text};
use crate::client::evidence::audit::REVIEWERS_NOT_SHOWN;

/// The names of the columns.
pub const HEAD: [&str; 12] = [
    "member", "approved", "after", "lines", "text", "evidence", "rejected", "found", "missed",
    "faulty", "undone", "spot",
];

/// What the columns mean.
pub const LEGEND: &str = "\
after, lines, text: medians of the time to an approval, of the changed lines, and of its characters.
found, missed, faulty: it rejected, approved or proposed a change that was given up after a rejection.
undone: it approved a change that was reverted, or rejected after its decision. spot: spot checks.";

/// Returns the cells of a reviewer's row.
pub fn cells(reviewer: &Reviewer) -> [String; HEAD.len()] {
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

/// Returns what stands out about a reviewer, each with its name.
pub fn signs(reviewer: &Reviewer) -> impl Iterator<Item = String> {
    let signs = reviewer.signs.iter();
    signs.map(|sign| format!("{}: {sign}", reviewer.member))
}

pub fn text(reviewers: &[Reviewer]) -> Text {
    if reviewers.is_empty() {
        return Text::from("Nobody proposed a change of a ref in this period.");
    }
    let rows: Vec<_> = reviewers.iter().map(cells).collect();
    let mut widths = HEAD.map(str::len);
    for row in &rows {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = cell.len().max(*width);
        }
    }
    let head = aligned(&HEAD.map(str::to_owned), &widths);
    let mut lines = vec![Text::of(Role::Hint, format!("  {head}"))];
    for (reviewer, row) in reviewers.iter().zip(&rows) {
        lines.push(if reviewer.signs.is_empty() {
            Text::from(format!("  {}", aligned(row, &widths)))
        } else {
            Text::of(Role::Bad, format!("! {}", aligned(row, &widths)))
        });
    }
    for sign in reviewers.iter().flat_map(signs) {
        lines.push(Text::of(Role::Bad, format!("! {sign}")));
    }
    lines.push(Text::of(Role::Faint, LEGEND));
    lines.push(Text::from(REVIEWERS_NOT_SHOWN));
    Text::lines(lines)
}

/// Aligns the name to the left, and the numbers to the right.
fn aligned(row: &[String; HEAD.len()], widths: &[usize; HEAD.len()]) -> String {
    let ([name, numbers @ ..], [name_width, widths @ ..]) = (row, widths);
    let mut line = format!("{name:<name_width$}");
    for (number, width) in numbers.iter().zip(widths) {
        line += &format!("  {number:>width$}");
    }
    line
}
