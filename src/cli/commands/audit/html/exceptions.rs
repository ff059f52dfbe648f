//! What an auditor looks at after the result: unusual decisions, the sample, and proposals that
//! were not decided.

use maud::{Markup, html};

use super::parts::{Index, head, minute, said, scrolling, section, titled};
use crate::client::evidence::audit::report::{Exception, Report, Undecided};
use crate::client::evidence::audit::table::MergeTable;

/// How many decisions a row names. The others have its mark in the list of decisions.
const NAMED: usize = 6;

/// The questions that found something, each with its decisions. Then the other questions.
pub fn exceptions(report: &Report, index: &Index<'_>) -> Markup {
    let all = report.exceptions.iter();
    let (found, clean): (Vec<_>, Vec<_>) = all.partition(|row| !row.decisions.is_empty());
    let content = html! {
        p {
            "These questions cover the signed decisions, also changes of the rules, but no request "
            "that was never merged. An exception is not a fault. It is a decision that you should "
            "understand."
        }
        @if !found.is_empty() {
            (scrolling("Exceptions", None, html! {
                (head(&["What is unusual", "Decisions", "Which"], &["Decisions"]))
                tbody { @for exception in found { (row(exception, index)) } }
            }))
        }
        @if !clean.is_empty() {
            p { "Asked about every decision, without a finding:" }
            ul class="clean" { @for exception in clean { li { (exception.text) } } }
        }
    };
    section("exceptions", "Unusual decisions", content)
}

fn row(exception: &Exception, index: &Index<'_>) -> Markup {
    let code = exception.question.code();
    let count = exception.decisions.len();
    let named = exception.decisions.iter().take(NAMED);
    html! {
        tr {
            th scope="row" { (exception.text) " " span class="tag" { (code) } }
            td class="number" { (count) }
            td {
                ul {
                    @for row in named.filter_map(|id| index.row(*id)) {
                        li { (titled(row)) ", by " (index.author(row)) }
                    }
                    @if count > NAMED { li { "and " (count - NAMED) " more" } }
                }
                @if count > 1 {
                    a class="script" hidden href={ "#q=" (code) } { "Show only these" }
                }
            }
        }
    }
}

/// The decisions that were sampled at random.
pub fn sample(report: &Report, index: &Index<'_>) -> Markup {
    html! {
        @if let Some(sample) = &report.sample {
            (section("sample", "Sample", html! {
                p {
                    (sample.drawn.len()) " of " (sample.of) " decisions, sampled with the seed "
                    (said(&sample.seed)) "."
                }
                ul {
                    @for row in sample.drawn.iter().filter_map(|id| index.row(*id)) {
                        li { (titled(row)) }
                    }
                }
            }))
        }
    }
}

/// The proposals that were not decided.
pub fn undecided(proposals: &[Undecided], table: &MergeTable) -> Markup {
    let content = html! {
        @if proposals.is_empty() {
            p { "Every proposal of the period was decided." }
        } @else {
            p { "No quorum approved these. One that was merged anyway is also listed as a gap." }
            (scrolling("Not decided", None, html! {
                (head(&["Proposal", "State", "About", "Author", "Proposed", "Id"], &[]))
                tbody {
                    @for proposal in proposals {
                        tr {
                            th scope="row" { (said(&proposal.title)) }
                            td { (proposal.state.as_str()) }
                            td { (said(&format!("{:#}", proposal.subject))) }
                            td { (said(table.author_of(proposal))) }
                            td { (minute(&proposal.proposed)) }
                            td { code { (proposal.proposal.short()) } }
                        }
                    }
                }
            }))
        }
    };
    section("undecided", "Not decided", content)
}
