//! What members said about a change and about the earlier ones that bear on it, in order.

use git_quorum_audit::provenance::Provenance;
use git_quorum_core::ledger::{Review, Statement, Verdict};
use git_quorum_panel::service::dashboard::change::Change;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::changes::discussion::remark::Remark;
use git_quorum_team::changes::discussion::thread_reply::ThreadReply;
use git_quorum_team::changes::messages::relayed::Relayed;
use git_quorum_team::changes::messages::repeated::Repeated;
use git_quorum_team::changes::reading::earlier_changes::EarlierChange;
use git_quorum_team::changes::reading::show::JudgementView;
use maud::{Html, html};

use super::annotation::{anchor, quotation, thread_anchor};
use crate::cli::texts::entry::check_result;
use crate::cli::texts::judgements::{earlier_texts, earlier_verb, relation};
use crate::cli::web::frame::Place;
use crate::cli::web::markdown::markdown;
use crate::cli::web::parts::{Tone, ago, line, output, prose, seconds};

/// What a row says about a statement.
struct Row<'a> {
    tone: Tone,
    /// What follows the member's name.
    verb: String,
    body: Html,
    evidence: &'a [String],
}

pub(crate) fn remarks(change: &Change, place: &Place<'_>) -> Html {
    let Some(about) = &change.view.shown.about else {
        return html! {};
    };
    let earlier = change.view.material.iter().flat_map(|it| &it.earlier.shown);
    html! {
        @for other in earlier { (earlier_change(other, change, place)) }
        section #remarks {
            h2 { "Checks, reviews and comments" }
            @if about.judgements.more > 0 { p.more { (about.judgements.more) " earlier ones are left out." } }
            @if about.judgements.shown.is_empty() {
                p.card.empty { "Nobody has said anything yet." }
            } @else {
                ol.card.rows {
                    @let all = Repeated::all_in(&about.judgements.shown);
                    @for group in all.chunk_by(|a, b| are_remarks_of_one_review(a.first, b.first)) {
                        (judgement(group, change, place))
                    }
                }
            }
        }
    }
}

fn earlier_change(other: &EarlierChange, change: &Change, place: &Place<'_>) -> Html {
    // A reviewer has read the patch before she gets here.
    let texts = earlier_texts(other, true).into_iter();
    let texts = texts.filter(|text| place.desk.is_none() || !is_in_thread(&text.text, change));
    html! {
        section id={ "earlier-" (other.change_id.short()) } {
            h2.sentence {
                (relation(other))
                span.count { a href=(place.links.change(other.change_id)) { (line(&other.title)) } " by " (other.proposer) }
            }
            @if other.discussion.more > 0 { p.more { (counted(other.discussion.more, "earlier remark")) } }
            ol.card.rows {
                @for text in texts {
                    @let (role, verb) = earlier_verb(other, text);
                    li.remark {
                        (Tone::from(role).icon())
                        p { b { (text.member) } (verb) " " (ago(seconds(&text.time), place.now)) }
                        (words(&text.text, change))
                    }
                }
            }
        }
    }
}

/// Returns whether the patch shows a signed text, as a remark or a reply.
fn is_in_thread(text: &str, change: &Change) -> bool {
    let remark = Remark::parse(text);
    let reply = ThreadReply::parse(text);
    change.annotations.iter().any(|annotation| {
        annotation.thread.as_ref().is_some_and(|thread| {
            remark.as_ref() == Some(&annotation.remark)
                || reply
                    .as_ref()
                    .is_some_and(|reply| reply.thread == thread.id)
        })
    })
}

fn are_remarks_of_one_review(a: &JudgementView, b: &JudgementView) -> bool {
    let is_comment = |it: &JudgementView| matches!(it.statement, Statement::Comment(_));
    a.entry == b.entry && is_comment(a) && is_comment(b)
}

/// Shows one statement, or the remarks of one review.
fn judgement(group: &[Repeated<'_, JudgementView>], change: &Change, place: &Place<'_>) -> Html {
    let [repeated, further @ ..] = group else {
        return html! {};
    };
    let further_rows = further.iter().filter_map(|it| row(it.first, change));
    let judgement = repeated.first;
    let Some(row) = row(judgement, change) else {
        return html! {};
    };
    let tone = if judgement.is_taken_back {
        Tone::Quiet
    } else {
        row.tone
    };
    html! {
        li.remark id={ "entry-" (judgement.entry.short()) } {
            (tone.icon())
            p {
                b { (judgement.member) } " " (row.verb) (repeated.also())
                @if judgement.is_taken_back { ", and later retracted that" }
                " " (ago(seconds(&judgement.time), place.now))
            }
            (row.body)
            @if let Some(log) = &judgement.log {
                @if let Some(excerpt) = &log.excerpt { (output(excerpt)) }
                p.fact { (line(&log.way(&judgement.member))) }
            }
            @for other in further_rows { (other.body) }
            @if !row.evidence.is_empty() {
                details.evidence {
                    summary { "Evidence" }
                    ul { @for item in row.evidence { li { (line(item)) } } }
                }
            }
        }
    }
}

fn row<'a>(judgement: &'a JudgementView, change: &Change) -> Option<Row<'a>> {
    let plain = |tone, verb: &str, body| Row {
        tone,
        verb: verb.to_owned(),
        body,
        evidence: &[],
    };
    Some(match &judgement.statement {
        Statement::Review(review) => review_row(judgement, review, change),
        Statement::Check(check) => {
            let mut verb = format!("reports that {} {}", check.name, check_result(check));
            if check.proposal != change.progress.view.id {
                verb += " on another version";
            }
            Row {
                tone: if check.passed { Tone::Good } else { Tone::Bad },
                verb,
                body: if check.passed {
                    prose(&check.text)
                } else {
                    output(&check.text)
                },
                evidence: &check.evidence,
            }
        }
        Statement::Comment(comment) => {
            plain(Tone::Quiet, "commented", words(&comment.text, change))
        }
        Statement::Override(_) => plain(Tone::Attention, "overrode the quorum", html! {}),
        Statement::Overrule(it) => plain(
            Tone::Attention,
            &format!("overruled {}", it.member),
            html! {},
        ),
        Statement::Withdraw(_) => plain(Tone::Quiet, "withdrew it", html! {}),
        _ => return None,
    })
}

fn review_row<'a>(judgement: &JudgementView, review: &'a Review, change: &Change) -> Row<'a> {
    let (tone, verb) = match (review.verdict, Relayed::of(&judgement.member, review)) {
        (Verdict::Approve, Some(relayed)) => (Tone::Attention, format!("recorded: {relayed}")),
        (Verdict::Approve, None) => (Tone::Good, "approved".to_owned()),
        (Verdict::Reject, _) => (Tone::Bad, "rejected".to_owned()),
        (Verdict::Abstain, _) => (Tone::Quiet, "abstained".to_owned()),
    };
    let lines = || review.text.lines();
    let summary = Vec::from_iter(lines().filter(|it| Finding::parse(it).is_none()));
    let body = html! {
        @for finding in lines().filter_map(Finding::parse) {
            (at_place(&Remark::from(&finding), finding.blocking, change))
        }
        (words(&summary.join("\n"), change))
        @if let Some(program) = Provenance::of(&review.evidence) {
            @for file in &program.not_read { p.fact { "It did not read " (line(file)) } }
            @for other in &program.not_read_by { p.fact { "Not read by " (line(other)) } }
        }
    };
    Row {
        tone,
        verb,
        body,
        evidence: &review.evidence,
    }
}

/// Shows a signed text. That of a remark or a reply gets a link to its place.
fn words(text: &str, change: &Change) -> Html {
    let mut threads = change
        .annotations
        .iter()
        .filter_map(|it| it.thread.as_ref());
    if let Some(reply) = ThreadReply::parse(text)
        && let Some(thread) = threads.find(|it| it.id == reply.thread)
    {
        return html! {
            div.finding {
                @if reply.is_done { "Done with " } @else { "In reply to " } (thread.member) " at "
                a href={ "#" (thread_anchor(&thread.id)) } { code { (line(&format!("{:#}", thread.remark.place))) } }
                (markdown(&reply.words))
            }
        };
    }
    match Remark::parse(text) {
        Some(remark) => at_place(&remark, false, change),
        None => markdown(text),
    }
}

fn at_place(remark: &Remark, is_blocking: bool, change: &Change) -> Html {
    let name = html! { code { (line(&format!("{:#}", remark.place))) } };
    let annotation = change.annotations.iter().find(|it| it.remark == *remark);
    // The patch may no longer have the line of an earlier version, and a shortened one lacks old lines.
    let is_removed = remark.place.lines.is_some_and(|it| it.are_removed);
    let quoted = annotation.filter(|it| it.earlier_version.is_some() || is_removed);
    html! {
        div.finding.blocking[is_blocking] {
            @match anchor(change, remark) {
                Some(id) => a href={ "#" (id) } { (name) },
                None => (name),
            }
            @if let Some(it) = quoted { (quotation(&it.source)) }
            (markdown(&remark.words))
        }
    }
}
