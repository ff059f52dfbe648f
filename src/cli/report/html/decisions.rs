//! The decisions, each on its own anchor with its decision record.

use std::collections::BTreeSet;

use maud::{Markup, html};

use super::parts::{Index, minute, said, section, value};
use crate::cli::report::parts::details::duration;
use crate::cli::texts::decision_record::{
    check_marks, cherry_pick_words, exception_words, grounds_clause, merge_words, pass_verb,
    signers,
};
use crate::cli::texts::merges::request_name;
use crate::client::changes::forge::repeated::Repeated;
use crate::client::evidence::decision_record::{CheckFact, DecisionFact, Dossier, ReviewFact};
use crate::client::evidence::register::model::{DecisionRow, Register};
use crate::client::evidence::words::day;
use crate::consensus::{ConditionKind, ConditionReport, Subject};
use crate::ledger::Verdict;
use crate::quote;
use crate::wording::{counted, with_commas};

/// How many bytes the certificates of a report may have together. They are about half of a small
/// report, and would make a large one too large for a browser.
const CERTIFICATE_BYTES: usize = 2_000_000;

/// The list, with a field that filters it.
pub fn decisions(register: &Register, index: &Index<'_>) -> Markup {
    let rows = &register.decisions;
    let certificates = rows.iter().filter_map(|row| row.certificate.as_ref());
    let with_certificates = certificates.map(String::len).sum::<usize>() <= CERTIFICATE_BYTES;
    let content = html! {
        @if rows.is_empty() {
            p { "Nothing was decided in the period." }
        } @else {
            p {
                "Open a decision to see who judged it. "
                code { "git quorum certificate ID -o FILE" }
                " writes the signatures of a quorum to a file that anybody can check."
            }
            (filter(register))
            @for row in rows { (decision(row, index, with_certificates)) }
        }
    };
    section("decisions", "Decisions", content)
}

/// The search field, hidden until the page's script runs. It suggests exceptions, refs and authors.
fn filter(register: &Register) -> Markup {
    let rows = &register.decisions;
    let exception_codes: BTreeSet<_> = rows
        .iter()
        .flat_map(|row| &row.exceptions)
        .map(|exception| exception.code())
        .collect();
    let members: BTreeSet<_> = rows.iter().map(|row| &row.dossier.proposer.name).collect();
    html! {
        div class="filter script" role="search" hidden {
            label for="q" { "Filter" }
            input id="q" type="search" list="words" autocomplete="off" spellcheck="false";
            datalist id="words" {
                @for exception in exception_codes { option value=(exception) {} }
                @for count in &register.counts.subjects {
                    @if !matches!(count.subject, Subject::Question(_)) {
                        option value=(quote::line(&count.subject.to_string())) {}
                    }
                }
                @for member in members { option value=(member) {} }
            }
            button id="open" type="button" { "Open all" }
            output id="count" for="q" {}
        }
    }
}

/// A decision. Its anchor is inside the collapsed part, because browsers open that part for a link.
fn decision(row: &DecisionRow, index: &Index<'_>, with_certificate: bool) -> Markup {
    let dossier = &row.dossier;
    let decision = dossier.decision.as_ref();
    let time = decision.map_or("", |decision| &decision.time);
    html! {
        details {
            summary {
                b { (row.number) }
                span {
                    (said(&dossier.title))
                    @for exception in &row.exceptions {
                        " "
                        i class=[index.is_rare(*exception).then_some("look")] { (exception.code()) }
                    }
                }
                (said(&format!("{:#}", dossier.subject)))
                span { (index.author(row)) }
                span { (day(time)) }
            }
            div id={ "d" (row.number) } {
                @if let Some(problem) = &row.problem { p class="bad" { (said(problem)) } }
                @for words in exception_words(dossier) { p class="bad" { (said(&words)) } }
                (events(row))
                dl {
                    dt { "Decision" } dd { code { (dossier.proposal) } }
                    @if let Some(batch) = row.batch() {
                        dt { "Part of" } dd { (index.decision(batch)) ", a batch" }
                    }
                    @if let Some(clearance) = index.clearance(dossier.proposal) {
                        dt { "Clearance" }
                        dd {
                            @if let Some(found) = &clearance.request { (said(&request_name(found))) ": " }
                            @match clearance.merged_as {
                                Some(commit) => { "merged as " code { (commit) } },
                                None => "backs no merge",
                            }
                        }
                    } @else if dossier.subject.ref_name().is_some() {
                        dt { "Change" }
                        dd {
                            (value(dossier.from)) " to " (value(dossier.to)) ", "
                            (counted(row.commits, "commit"))
                            @if dossier.rewrite { ", " strong class="bad" { "replaces history" } }
                            @if row.landed == Some(false) { ", not landed yet" }
                        }
                    }
                    @if let Some(member) = &dossier.renewed_by {
                        dt { "Renewed by" } dd { (member) }
                    }
                    @if let Some(words) = cherry_pick_words(dossier) {
                        dt { "Commit" } dd { (words) }
                    }
                    @for fact in &dossier.merges {
                        dt { "Merged" } dd { (said(&merge_words(fact))) }
                    }
                    @for report in &dossier.conditions { (condition(report)) }
                    @if with_certificate && let Some(text) = &row.certificate {
                        dt class="file" { "Certificate" }
                        dd class="file" {
                            a download={ (dossier.proposal.short()) ".cert" }
                                href=(data_url(text)) {
                                "Save as a file"
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Something that a member did, and the time that the member claims.
struct Event<'a> {
    time: &'a str,
    what: Markup,
}

/// What members did, in the order of time.
fn events(row: &DecisionRow) -> Markup {
    let dossier = &row.dossier;
    let reviews = dossier.distinct_reviews().into_iter();
    let (own, reviews): (Vec<_>, Vec<_>) =
        reviews.partition(|it| is_initial_self_approval(dossier, it.first));
    let proposal = html! {
        b { (dossier.proposer.name) }
        @if own.is_empty() { " proposed this" } @else { " proposed and approved this" }
        (words(&dossier.text, &[]))
    };
    let mut events = vec![Event {
        time: &dossier.proposed,
        what: proposal,
    }];
    events.extend(reviews.iter().map(|it| review(dossier, it)));
    events.extend(Repeated::all_in(&dossier.checks).iter().map(check_event));
    if let Some(decision) = &dossier.decision {
        events.push(agreement(decision));
    }
    events.sort_by_key(|event| event.time);
    html! {
        ol {
            @for event in events { li { time { (minute(event.time)) } div { (event.what) } } }
        }
    }
}

/// Whether a review is the approval that an author gives together with the proposal.
fn is_initial_self_approval(dossier: &Dossier, fact: &ReviewFact) -> bool {
    fact.verdict == Verdict::Approve
        && fact.member.name == dossier.proposer.name
        && fact.time == dossier.proposed
        && fact.is_silent()
}

fn review<'a>(dossier: &Dossier, repeated: &Repeated<'a, ReviewFact>) -> Event<'a> {
    let fact = repeated.first;
    let what = html! {
        b { (fact.member.name) } (repeated.also()) " "
        @match fact.verdict {
            Verdict::Approve => @match fact.relayed() {
                Some(relayed) => { "recorded: " strong { bdi { (relayed) } } },
                None => "approved",
            },
            Verdict::Reject => strong class="bad" { "rejected" },
            Verdict::Abstain => "abstained",
        }
        @if fact.is_silent() { " without a word" }
        @if dossier.is_taken_back(fact) { ", and " strong class="bad" { "retracted it" } " later" }
        (words(&fact.text, &fact.evidence))
    };
    Event {
        time: &fact.time,
        what,
    }
}

fn check_event<'a>(repeated: &Repeated<'a, CheckFact>) -> Event<'a> {
    let fact = repeated.first;
    let what = html! {
        b { (fact.member.name) } (repeated.also()) " reported that the check " (fact.name) " "
        @if fact.passed { (pass_verb(fact)) } @else { strong class="bad" { "failed" } }
        (check_marks(fact))
        (words(&fact.text, &fact.evidence))
    };
    Event {
        time: &fact.time,
        what,
    }
}

fn agreement(decision: &DecisionFact) -> Event<'_> {
    let what = html! {
        "Automatic votes of " (signers(decision.votes.iter().map(|vote| &vote.member)))
        " decided it in round " (decision.round) ", " (duration(decision.seconds))
        " after the proposal. " (decision.quorum) " of " (decision.voters)
        " were needed under charter " (decision.charter.short()) (grounds_clause(decision)) "."
    };
    Event {
        time: &decision.time,
        what,
    }
}

/// The reasons and the evidence of a member.
fn words(text: &str, evidence: &[String]) -> Markup {
    html! {
        @if !text.trim().is_empty() {
            blockquote dir="auto" {
                @for (number, line) in text.lines().enumerate() {
                    @if number > 0 { br; }
                    (quote::line(line))
                }
            }
        }
        @for item in evidence { blockquote class="evidence" dir="auto" { (quote::line(item)) } }
    }
}

/// A requirement or a check that the change touched. The votes show the quorum already.
fn condition(report: &ConditionReport) -> Markup {
    let kind = match report.kind {
        ConditionKind::Quorum => return html! {},
        ConditionKind::Requirement => "Requirement",
        ConditionKind::Check => "Check",
    };
    html! {
        dt { (kind) }
        dd {
            @if let Some(name) = &report.name { (name) ": " }
            @if report.satisfied { "satisfied by " } @else { "not satisfied, only by " }
            (with_commas(&report.by))
        }
    }
}

/// Encodes JSON as a `data:` URL, so that saving it needs no network request.
fn data_url(text: &str) -> String {
    let mut link = "data:application/json,".to_owned();
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"{}[]:,+/=._-".contains(&byte) {
            link.push(char::from(byte));
        } else {
            link.push_str(&format!("%{byte:02X}"));
        }
    }
    link
}
