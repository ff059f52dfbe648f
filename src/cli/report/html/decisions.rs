//! Lays out the decisions, each folded and with an anchor of its own.

use git_quorum_repository::quote;
use git_quorum_team::evidence::wording::phrases::day;
use maud::{Html, html};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::inline::{Anchors, cell, said};
use crate::cli::report::document::{Decision, Emphasis};

/// How many bytes the certificates of a report may have together. They are about half of a small
/// report, and would make a large one too large for a browser.
const CERTIFICATE_BYTES: usize = 2_000_000;

pub(crate) fn decisions(list: &[Decision], anchors: &Anchors) -> Html {
    let certificates = list.iter().filter_map(|it| it.certificate.as_ref());
    let with_certificates = certificates.map(String::len).sum::<usize>() <= CERTIFICATE_BYTES;
    html! {
        p id="decisions" {
            "Open a decision to see its approvals, tests and votes. Its certificate is a file with "
            "the signed votes, which anybody can verify with git-quorum. "
            code { "git quorum certificate ID -o FILE" }
            " writes that file."
        }
        p class="script" hidden { button id="open" type="button" { "Open all" } }
        @for it in list { (decision(it, anchors, with_certificates)) }
    }
}

/// A decision. Its anchor is inside the collapsed part, because browsers open that part for a link.
fn decision(decision: &Decision, anchors: &Anchors, with_certificate: bool) -> Html {
    html! {
        details {
            summary {
                b { (decision.number) }
                span {
                    (said(&decision.title))
                    @for (question, emphasis) in &decision.tags {
                        " " i class=[(*emphasis != Emphasis::Plain).then_some("look")] {
                            // The filter finds the code too, as JSON and CSV have it.
                            span hidden { (question.code()) " " }
                            (question.meaning())
                        }
                    }
                }
                (said(&format!("{:#}", decision.subject)))
                span { (said(&decision.author)) }
                span {
                    @if !decision.approvers.is_empty() { "approved by " (said(&decision.approvers)) }
                }
                span { (day(&decision.time)) }
            }
            div id={ "d" (decision.number) } {
                @for event in &decision.events {
                    p class=[event.is_bad.then_some("bad")] { (cell(&event.words, anchors)) }
                    @if !event.quote.trim().is_empty() {
                        blockquote dir="auto" {
                            @for line in event.quote.lines() { (quote::line(line)) br; }
                        }
                    }
                }
                @if with_certificate && let Some(text) = &decision.certificate {
                    a class="file" download={ (decision.id.short()) ".cert" } href=(data_url(text)) {
                        "Save the certificate"
                    }
                }
            }
        }
    }
}

/// Encodes JSON as a `data:` URL, so that saving it needs no network request.
fn data_url(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
        .remove(b'{')
        .remove(b'}')
        .remove(b'[')
        .remove(b']')
        .remove(b':')
        .remove(b',')
        .remove(b'+')
        .remove(b'/')
        .remove(b'=')
        .remove(b'.')
        .remove(b'_')
        .remove(b'-');
    format!(
        "data:application/json,{}",
        utf8_percent_encode(text, ESCAPED)
    )
}
