//! What members said about a change: reports on checks, reviews and comments, in order.

use git_quorum_audit::provenance::Provenance;
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_panel::service::dashboard::change::{Change, Comment};
use git_quorum_team::client::changes::forge::repeated::Repeated;
use git_quorum_team::client::changes::reviewing::findings::Finding;
use git_quorum_team::client::evidence::facts::{CheckFact, ReviewFact};
use maud::{Markup, html};

use super::patch::anchor;
use super::status::location;
use crate::cli::panel::dashboard::frame::Place;
use crate::cli::panel::dashboard::parts::{Tone, ago, line, output, prose, seconds, sentence};
use crate::cli::texts::decision_record::{check_marks, pass_verb};

struct Remark<'a> {
    entry: EntryId,
    time: u64,
    tone: Tone,
    member: &'a MemberName,
    /// What follows the member's name.
    verb: String,
    body: Markup,
    evidence: &'a [String],
}

pub fn remarks(change: &Change, place: &Place<'_>) -> Markup {
    let record = &change.record;
    let mut all = Vec::from_iter(Repeated::all_in(&record.checks).iter().map(check));
    all.extend(
        record
            .distinct_reviews()
            .iter()
            .map(|it| review(it, change)),
    );
    all.extend(change.comments.iter().map(comment));
    all.sort_by_key(|remark| remark.time);
    html! {
        section #remarks {
            h2 { "Checks, reviews and comments" }
            @if all.is_empty() {
                p.card.empty { "Nobody has said anything yet." }
            } @else {
                ol.card.rows { @for remark in all { (render(&remark, place)) } }
            }
        }
    }
}

fn render(remark: &Remark<'_>, place: &Place<'_>) -> Markup {
    html! {
        li.remark id={ "entry-" (remark.entry.short()) } {
            (remark.tone.icon())
            p { b { (remark.member) } " " (remark.verb) " " (ago(remark.time, place.now)) }
            (remark.body)
            @if !remark.evidence.is_empty() {
                details.evidence {
                    summary { "Evidence" }
                    ul { @for item in remark.evidence { li { (line(item)) } } }
                }
            }
        }
    }
}

fn check<'a>(repeated: &Repeated<'a, CheckFact>) -> Remark<'a> {
    let fact = repeated.first;
    let (tone, result, body) = if fact.passed {
        (Tone::Good, pass_verb(fact), prose(&fact.text))
    } else {
        (Tone::Bad, "failed", output(&fact.text))
    };
    Remark {
        entry: fact.entry,
        time: seconds(&fact.time),
        tone,
        member: &fact.member.name,
        verb: format!("reported that {} {result}{}", fact.name, check_marks(fact))
            + &repeated.also(),
        body,
        evidence: &fact.evidence,
    }
}

fn review<'a>(repeated: &Repeated<'a, ReviewFact>, change: &Change) -> Remark<'a> {
    let fact = repeated.first;
    let (own_tone, own_verb) = match fact.verdict {
        _ if change.record.is_taken_back(fact) => {
            (Tone::Quiet, "approved, and later retracted that")
        }
        Verdict::Approve => (Tone::Good, "approved"),
        Verdict::Reject => (Tone::Bad, "rejected"),
        Verdict::Abstain => (Tone::Quiet, "abstained"),
    };
    let (tone, verb) = match fact.relayed() {
        Some(relayed) if !change.record.is_taken_back(fact) => {
            (Tone::Attention, format!("recorded: {relayed}"))
        }
        _ => (own_tone, own_verb.to_owned()),
    };
    let lines = || fact.text.lines();
    let summary = Vec::from_iter(lines().filter(|it| Finding::parse(it).is_none()));
    let body = html! {
        @for finding in lines().filter_map(Finding::parse) {
            p.finding.blocking[finding.blocking] {
                @match anchor(change, &finding) {
                    Some(id) => a href={ "#" (id) } { (location(&finding)) },
                    None => (location(&finding)),
                }
                " " (sentence(&finding.what))
            }
        }
        (prose(&summary.join("\n")))
        @if let Some(program) = Provenance::of(&fact.evidence) {
            @for file in &program.not_read { p.fact { "It did not read " (line(file)) } }
            @for other in &program.not_read_by { p.fact { "Not read by " (line(other)) } }
        }
    };
    Remark {
        entry: fact.entry,
        time: seconds(&fact.time),
        tone,
        member: &fact.member.name,
        verb: verb + &repeated.also(),
        body,
        evidence: &fact.evidence,
    }
}

fn comment(comment: &Comment) -> Remark<'_> {
    Remark {
        entry: comment.entry,
        time: comment.time,
        tone: Tone::Quiet,
        member: &comment.member,
        verb: "commented".to_owned(),
        body: prose(&comment.text),
        evidence: &[],
    }
}
