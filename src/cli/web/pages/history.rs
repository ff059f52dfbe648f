//! What has landed, and who let it in.

use git_quorum_panel::service::dashboard::Reader;
use git_quorum_panel::service::dashboard::history::{History, Landed};
use git_quorum_repository::wording::{TRUSTED_PATHS, with_commas};
use git_quorum_team::Result;
use git_quorum_team::changes::messages::relayed::Relayed;
use git_quorum_team::evidence::facts::{DecisionFact, ProposalFacts};
use maud::{Html, html};

use crate::cli::texts::decision_record::signers;
use crate::cli::web::frame::{Document, Place};
use crate::cli::web::parts::{Tone, ago, author, line, request, seconds};

/// How many changes a page has.
const PAGE: usize = 50;

pub(crate) fn history(reader: &Reader, place: &Place<'_>, number: u16) -> Result<Document> {
    let history = reader.history(usize::from(number) * PAGE, PAGE)?;
    let main = html! {
        header.heading { h1 { "All that landed" } }
        (landed_list(&history, place))
        nav.more aria-label="Pages" {
            @if let Some(newer) = number.checked_sub(1) { a href=(place.links.history(newer)) { "Newer" } }
            @if let (true, Some(older)) = (history.has_older, number.checked_add(1)) { a href=(place.links.history(older)) { "Older" } }
        }
    };
    Ok(Document::new(format!("Landed in {}", place.name), main))
}

pub(crate) fn landed_list(history: &History, place: &Place<'_>) -> Html {
    html! {
        @if history.landed.is_empty() {
            p.card.empty { "Nothing has landed yet." }
        } @else {
            ul.card.rows { @for landed in &history.landed { (row(landed, place)) } }
        }
    }
}

fn row(landed: &Landed, place: &Place<'_>) -> Html {
    let Landed {
        change_id, record, ..
    } = landed;
    let tone = match landed.reverted_by {
        Some(_) => Tone::Quiet,
        None => Tone::Good,
    };
    html! {
        li.row.brief id={ "landed-" (change_id.short()) } {
            (tone.icon())
            a.title href=(place.links.change(*change_id)) { (line(&record.title)) }
            @if let Some(decision) = &record.decision {
                p.meta {
                    (request(landed.request.as_ref()))
                    span { "from " (author(&record.proposer.name, landed.request.as_ref(), landed.branch.as_deref())) }
                    (backing(record, decision))
                    @for words in exceptions(landed) { span.state.attention { (words) } }
                    @if let Some(later) = landed.reverted_by {
                        a.state.bad href=(place.links.change(later)) { "Reverted" }
                    }
                    (ago(seconds(&decision.time), place.now))
                }
            }
        }
    }
}

/// Names who let a change in. The override of another part of its batch is not about this change.
fn backing(record: &ProposalFacts, decision: &DecisionFact) -> Html {
    let mut overriders = decision.overridden_by.clone();
    overriders.retain(|name| record.overrides.iter().any(|it| it.member == *name));
    html! {
        @if !overriders.is_empty() {
            span.state.attention { "Override by " (with_commas(&overriders)) }
        } @else if decision.trusted {
            span { (TRUSTED_PATHS) }
        } @else if !decision.approvals.is_empty() {
            span { "approved by " (signers(&decision.approvals)) }
        }
        @for relayed in Relayed::phrases(&record.relayed()) { span { bdi { (relayed) } } }
    }
}

/// Names what is unusual about a landing, beside an override.
fn exceptions(landed: &Landed) -> Vec<&'static str> {
    let record = &landed.record;
    let is_waived = record.counted_passes().iter().any(|pass| pass.by_hand);
    let mut marks = vec![
        (landed.is_disputed, "Disputed"),
        (!record.objections.is_empty(), "Objection stands"),
        (!record.overrulings.is_empty(), "Objection overruled"),
        (is_waived, "Check waived"),
        (record.rewrite, "Rewrites history"),
        (landed.is_revert, "Revert"),
    ];
    marks.retain(|(applies, _)| *applies);
    marks.into_iter().map(|(_, words)| words).collect()
}
