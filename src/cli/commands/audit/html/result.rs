//! The first part of the page: whether the report contradicts itself or the repository, and the
//! counts that show that no decision is missing.

use maud::{Markup, html};

use super::parts::{Index, said, value};
use crate::cli::commands::audit::text::counts_by_subject;
use crate::cli::commands::verify;
use crate::cli::texts;
use crate::client::evidence::audit::report::{Population, Report};
use crate::client::evidence::earlier::EarlierLedger;
use crate::client::evidence::merges::branch::BranchView;
use crate::client::evidence::unexplained::MoveContent;
use crate::wording::counted;

/// A property of the ledger or its refs, which the page shows as OK or FINDING.
struct Aspect {
    /// Whether it is as it should be.
    is_good: bool,
    /// What the page says if it is.
    good: &'static str,
    /// What the page says otherwise.
    bad: &'static str,
    details: Vec<Markup>,
}

/// The aspects, and the counts.
pub fn result(
    report: &Report,
    branches: &[BranchView],
    earlier: &[EarlierLedger],
    index: &Index<'_>,
) -> Markup {
    let mut aspects = Vec::from(aspects(report, index));
    if !branches.is_empty() {
        aspects.push(merges_aspect(branches));
    }
    aspects.extend(earlier.iter().map(earlier_aspect));
    let findings = aspects.iter().filter(|aspect| !aspect.is_good).count();
    html! {
        section aria-labelledby="result" {
            h2 id="result" {
                "Result: "
                @match findings {
                    0 => span class="good" { "no findings" },
                    _ => span class="bad" { (counted(findings, "finding")) },
                }
            }
            (sum(&report.population))
            ul class="aspects" {
                @for aspect in &aspects {
                    li {
                        @if aspect.is_good { b class="good" { "OK" } }
                        @else { b class="bad" { "FINDING" } }
                        div {
                            (if aspect.is_good { aspect.good } else { aspect.bad })
                            @if !aspect.details.is_empty() {
                                ul { @for detail in &aspect.details { li { (detail) } } }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// The counts as a sum that a reader can check.
fn sum(population: &Population) -> Markup {
    let Population {
        decided,
        listed,
        outside_period,
        other_refs,
        ..
    } = population;
    html! {
        p class="sum" {
            span { b { (decided) } " decided in the ledger" } " "
            span { "= " b { (listed) } " listed here" } " "
            span { "+ " b { (outside_period) } " outside of the period" } " "
            span { "+ " b { (other_refs) } " about other refs" }
        }
    }
}

/// The commits and files of a move that nobody decided.
fn content(brought: &MoveContent) -> Markup {
    let lines = texts::bypass::content_lines(brought);
    html! {
        @if !lines.is_empty() { ul { @for line in &lines { li { (said(line)) } } } }
    }
}

/// A gap stays a finding after its acknowledgement, and so does a rewrite.
fn merges_aspect(branches: &[BranchView]) -> Aspect {
    let is_clean = |it: &BranchView| {
        it.counts.gaps == 0 && it.rewrite.is_none() && it.starting_points.is_empty()
    };
    let lacks_only_objects = branches
        .iter()
        .all(|it| is_clean(it) || it.lacks_only_objects());
    let summaries = branches.iter().map(texts::merges::summary);
    Aspect {
        is_good: branches.iter().all(is_clean),
        good: "A clearance explains every merge of the forge.",
        bad: if lacks_only_objects {
            "Evidence is missing, so some merges of the forge could not be checked."
        } else {
            "A branch in pull-request mode has gaps, or was rewritten."
        },
        details: summaries.map(|text| said(&text)).collect(),
    }
}

fn earlier_aspect(earlier: &EarlierLedger) -> Aspect {
    let mut details = vec![said(&texts::earlier::summary(earlier))];
    details.extend(earlier.values.iter().map(|it| said(&verify::ref_line(it))));
    details.extend(texts::earlier::details(earlier).map(|line| said(&line)));
    Aspect {
        is_good: earlier.passes(),
        good: "An earlier ledger backs the history up to the handover.",
        bad: if earlier.findings.is_empty() {
            "Evidence of an earlier ledger is missing."
        } else {
            "An earlier ledger has findings."
        },
        details,
    }
}

fn aspects(report: &Report, index: &Index<'_>) -> [Aspect; 5] {
    let population = &report.population;
    let counts =
        counts_by_subject(&population.subjects)
            .into_iter()
            .map(|(subject, decided, listed)| {
                html! { (said(&subject)) ": " (listed) " of " (decided) }
            });
    let values = population
        .values
        .iter()
        .map(|value| said(&verify::ref_line(value)));
    let violations = report.violations.iter().map(|found| {
        html! {
            (said(&found.text))
            @if let Some(brought) = &found.content { (content(brought)) }
        }
    });
    let moves = population.unexplained.iter().map(|moved| {
        html! {
            (said(moved.name.as_str())) " had " (value(moved.found)) " instead of "
            (value(moved.decided)) " before " (index.decision(moved.before))
            @if moved.is_undone { ", which undid that" } @else { ", which ratified that" }
            (content(&moved.content))
        }
    });
    let faults = report.faults.iter().map(|fault| said(&fault.text));
    [
        Aspect {
            is_good: population.is_complete,
            good: "The counts add up: no decision is missing from the list.",
            bad: "The counts do not add up.",
            details: counts.collect(),
        },
        Aspect {
            is_good: report.violations.is_empty(),
            good: "Protected refs hold what was decided, as far as this clone knows them.",
            bad: if report.violations.iter().all(|it| it.is_missing_evidence()) {
                "Evidence is missing, so not everything could be checked. That accuses nobody."
            } else {
                "The repository does not hold what was decided."
            },
            details: violations.chain(values).collect(),
        },
        Aspect {
            is_good: population.unexplained.is_empty(),
            good: "Every decision starts where the one before it ended.",
            bad: "A protected ref was moved without a decision.",
            details: moves.collect(),
        },
        Aspect {
            is_good: report.faults.is_empty(),
            good: "No member is convicted of breaking the rules.",
            bad: "Members broke the rules.",
            details: faults.collect(),
        },
        Aspect {
            is_good: report.pinned,
            good: "This is the ledger whose id the clone was told to trust.",
            bad: "Nothing says that this is the right ledger. Ask its creator for the id.",
            details: Vec::new(),
        },
    ]
}
