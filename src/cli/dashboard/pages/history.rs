//! What has landed, and who let it in.

use maud::{Markup, html};

use crate::cli::dashboard::frame::{Document, Place};
use crate::cli::dashboard::parts::{Tone, ago, line, request, seconds};
use crate::cli::texts::decision_record::signers;
use crate::client::Result;
use crate::client::evidence::decision_record::Dossier;
use crate::service::dashboard::Reader;
use crate::service::dashboard::history::{History, Landed};
use crate::wording::with_commas;

/// How many changes a page has.
const PAGE: usize = 50;

pub fn history(reader: &Reader, place: &Place<'_>, number: u16) -> Result<Document> {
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

pub fn landed_list(history: &History, place: &Place<'_>) -> Markup {
    html! {
        @if history.landed.is_empty() {
            p.card.empty { "Nothing has landed yet." }
        } @else {
            ul.card.rows { @for landed in &history.landed { (row(landed, place)) } }
        }
    }
}

fn row(landed: &Landed, place: &Place<'_>) -> Markup {
    let Landed {
        change_id, record, ..
    } = landed;
    html! {
        li.row.brief id={ "landed-" (change_id.short()) } {
            (Tone::Good.icon())
            a.title href=(place.links.change(*change_id)) { (line(&record.title)) }
            @if let Some(decision) = &record.decision {
                p.meta {
                    (request(landed.request.as_ref()))
                    @if let Some(words) = exception(record) { span.state.attention { (words) } }
                    @if decision.overridden_by.is_empty() {
                        span { "approved by " (signers(&decision.approvals)) }
                    } @else {
                        span.state.attention { "Override by " (with_commas(&decision.overridden_by)) }
                    }
                    (ago(seconds(&decision.time), place.now))
                }
            }
        }
    }
}

/// Names what is unusual about a decision, beside an override.
fn exception(record: &Dossier) -> Option<&'static str> {
    if !record.objections.is_empty() {
        Some("Objection stands")
    } else if !record.overrulings.is_empty() {
        Some("Objection overruled")
    } else if record.counted_passes().iter().any(|pass| pass.by_hand) {
        Some("Check waived")
    } else if record.rewrite {
        Some("Rewrites history")
    } else {
        None
    }
}
