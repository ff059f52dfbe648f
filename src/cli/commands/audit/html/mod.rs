//! The report as one HTML file. It needs no network, and a policy in its head forbids all requests.
//! Everything can be read without the script, which only filters. `maud` escapes every text by its
//! type.

mod approvals;
mod charters;
mod decisions;
mod exceptions;
mod flow;
mod merges;
mod parts;
mod result;
mod reviewers;
mod timeline;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use maud::{DOCTYPE, Markup, PreEscaped, html};

use crate::client::evidence::audit::report::{LaneEnd, Report};
use crate::client::evidence::audit::table::{ApprovalCount, MergeTable};
use crate::client::evidence::earlier::EarlierLedger;
use crate::client::evidence::merges::report::ForgeReport;
use crate::id::Digest;
use parts::{Index, said, scrolling, section};
use timeline::Axis;

const STYLE: &str = include_str!("report.css");
const SCRIPT: &str = include_str!("report.js");

/// The page.
pub fn page_without_merges(report: &Report) -> String {
    let table = MergeTable {
        approvals: report.matrix.iter().map(ApprovalCount::from).collect(),
        ..MergeTable::default()
    };
    page(report, &ForgeReport::default(), &table, &[])
}

/// The page, with the merges and gaps of branches in pull-request mode.
pub(crate) fn page(
    report: &Report,
    forge: &ForgeReport,
    table: &MergeTable,
    earlier: &[EarlierLedger],
) -> String {
    let index = Index::new(report, forge);
    let axis = Axis::of(report);
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta http-equiv="Content-Security-Policy" content=(policy());
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta name="referrer" content="no-referrer";
                title { "Audit report, ledger " (report.ledger.short()) }
                style { (PreEscaped(STYLE)) }
            }
            body {
                header {
                    h1 { "Audit report" }
                    p { "Ledger " code { (report.ledger) } }
                    p { (period(report)) }
                }
                (contents(report, forge, table))
                main {
                    (result::result(report, &forge.forge_branches, earlier, &index))
                    (merges::overview(table))
                    (merges::merges(table, &forge.forge_branches, &index))
                    (exceptions::exceptions(report, &index))
                    (timeline::timeline(report, &index, axis))
                    (approvals::approvals(&table.approvals))
                    @if let Some(all) = &report.reviewers { (reviewers::reviewers(all)) }
                    (charters::charters(report, &index, axis))
                    (flow::flow(&report.flow))
                    (exceptions::sample(report, &index))
                    (decisions::decisions(report, &index))
                    (exceptions::undecided(&report.undecided, table))
                    (lanes(&report.population.lanes))
                    (section("limits", "What this report cannot show", html! {
                        ul { @for limit in &report.not_shown { li { (limit) } } }
                    }))
                }
                script { (PreEscaped(SCRIPT)) }
            }
        }
    };
    page.into_string() + "\n"
}

/// Forbids everything but the style and the script in this file, which it names by their hashes.
fn policy() -> String {
    format!(
        "default-src 'none'; style-src 'sha256-{}'; script-src 'sha256-{}'; base-uri 'none'; \
         form-action 'none'",
        base64_digest(STYLE),
        base64_digest(SCRIPT)
    )
}

fn base64_digest(text: &str) -> String {
    STANDARD.encode(Digest::of(text.as_bytes()).bytes())
}

fn period(report: &Report) -> Markup {
    html! {
        "From " (said(report.from.as_deref().unwrap_or("the beginning")))
        " to " (said(report.to.as_deref().unwrap_or("the last entry that this clone knows")))
        @if let Some(name) = &report.name { ", only " (said(name.as_str())) }
        ". " (report.population.entries) " entries, every signature checked."
        " All times are in UTC, and claims of the members."
    }
}

fn contents(report: &Report, forge: &ForgeReport, table: &MergeTable) -> Markup {
    let is_empty = report.decisions.is_empty();
    html! {
        nav aria-label="Contents" {
            ul {
                li { a href="#result" { "Result" } }
                @if !table.records.is_empty() || !forge.forge_branches.is_empty() {
                    li { a href="#irregular" { "Merges with exceptions" } }
                    li { a href="#defects" { "Known defects" } }
                    li { a href="#merges" { "All merges" } }
                }
                li { a href="#exceptions" { "Unusual decisions" } }
                @if !is_empty { li { a href="#timeline" { "Timeline" } } }
                li { a href="#approvals" { "Who approved whom" } }
                @if report.reviewers.is_some() { li { a href="#reviewers" { "Reviewers" } } }
                li { a href="#charters" { "Charters" } }
                li { a href="#flow" { "Flow" } }
                @if report.sample.is_some() { li { a href="#sample" { "Sample" } } }
                li { a href="#decisions" { "Decisions" } }
                li { a href="#undecided" { "Not decided" } }
                li { a href="#lanes" { "Other clones" } }
                li { a href="#limits" { "Limits" } }
            }
        }
    }
}

fn lanes(ends: &[LaneEnd]) -> Markup {
    let content = html! {
        p {
            "A server can hide entries from a clone. These are the last entries of each member "
            "here. If another clone has a higher number, entries are missing from this report."
        }
        (scrolling("Last entries", None, html! {
            (parts::head(&["Member", "Number", "Last entry"], &["Number"]))
            tbody {
                @for end in ends {
                    tr {
                        th scope="row" { (end.member) }
                        td class="number" { (end.seq) }
                        td { code { (end.entry) } }
                    }
                }
            }
        }))
    };
    section("lanes", "To compare with another clone", content)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Red, green and blue, from 0 to 1.
    type Colour = [f64; 3];

    /// The named colours of the light scheme, or of the dark one, which comes second.
    fn colours(scheme: usize) -> BTreeMap<&'static str, Colour> {
        let block = STYLE.split(":root {").nth(scheme + 1).unwrap();
        let (block, _) = block.split_once('}').unwrap();
        let named = block.split("--").filter_map(|line| line.split_once(": #"));
        let read = |digits: &str| {
            let channel = |at: usize| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
            [0, 2, 4].map(|at| f64::from(channel(at)) / 255.0)
        };
        named.map(|(name, digits)| (name, read(digits))).collect()
    }

    /// The contrast of two colours, as WCAG 2 defines it.
    fn contrast(a: Colour, b: Colour) -> f64 {
        let linear = |part: f64| {
            if part <= 0.04045 {
                part / 12.92
            } else {
                ((part + 0.055) / 1.055).powf(2.4)
            }
        };
        let brightness = |colour: Colour| {
            let [red, green, blue] = colour.map(linear);
            0.2126 * red + 0.7152 * green + 0.0722 * blue + 0.05
        };
        let (a, b) = (brightness(a), brightness(b));
        a.max(b) / a.min(b)
    }

    #[test]
    fn text_and_marks_have_enough_contrast_in_both_schemes() {
        for scheme in [0, 1] {
            let colours = colours(scheme);
            for paper in ["paper", "tint"] {
                for text in ["ink", "soft", "link", "good", "bad", "look"] {
                    let found = contrast(colours[text], colours[paper]);
                    assert!(
                        found >= 4.5,
                        "{text} on {paper}, scheme {scheme}: {found:.2}"
                    );
                }
            }
            assert!(contrast(colours["mark"], colours["paper"]) >= 3.0);
            // The darkest cell of the matrix of approvals.
            let (look, paper) = (colours["look"], colours["paper"]);
            let cell = [0, 1, 2].map(|part| 0.38 * look[part] + 0.62 * paper[part]);
            assert!(contrast(colours["ink"], cell) >= 4.5);
        }
    }
}
