//! The first page of a reviewer: all that waits for her.

use git_quorum_panel::service::dashboard::Reader;
use git_quorum_panel::service::dashboard::progress::Progress;
use git_quorum_team::Result;
use maud::{Markup, html};

use super::controls::{bypasses, list_bar, live_state};
use super::status::{STEPS, label, steps};
use crate::cli::web::desk::Desk;
use crate::cli::web::frame::{Document, Place};
use crate::cli::web::parts::{ago, author, command, line};

pub(crate) fn waiting(reader: &Reader, place: &Place<'_>, desk: &Desk) -> Result<Document> {
    let waiting = reader.waiting(&desk.member)?;
    let count = waiting.changes.len();
    let main = html! {
        header.heading {
            h1 { (headline(count)) }
            p.meta { "You are " (desk.member) ". This page signs nothing: you confirm in your terminal." }
        }
        (bypasses(&waiting))
        @if count > 0 {
            section #waiting { ul.card.rows { @for change in &waiting.changes { (row(change, place, desk)) } } }
        }
        @if !waiting.others.is_empty() {
            section #in-terminal {
                h2 { "In your terminal" }
                ul.card.rows {
                    @for other in &waiting.others {
                        li.padded {
                            span.title { (line(&other.view.title)) }
                            (command(&format!("git quorum show {}", other.view.change_id.short())))
                        }
                    }
                }
            }
        }
        p.more { a href=(place.links.board()) { "All open and landed changes" } }
        (live_state(&waiting, None, place, desk))
    };
    Ok(Document {
        needs: count,
        controls: list_bar(desk, place),
        ..Document::new("Reviews", main)
    })
}

/// Says how many changes wait for the reviewer.
pub(crate) fn headline(count: usize) -> String {
    match count {
        0 => "No change waits for you".to_owned(),
        1 => "1 change waits for you".to_owned(),
        _ => format!("{count} changes wait for you"),
    }
}

fn row(change: &Progress, place: &Place<'_>, desk: &Desk) -> Markup {
    let view = &change.view;
    let (tone, words) = label(view);
    html! {
        li.row id={ "open-" (view.change_id.short()) } {
            div.what {
                a.title href=(place.links.change(view.change_id)) { (line(&view.title)) }
                p.meta {
                    span.state.(tone.class()) { (words) }
                    code { (view.change_id.short()) }
                    span { (author(&view.proposer, view.status.request.as_ref(), change.branch.as_deref())) }
                    @if let Some(time) = change.proposed { (ago(time, place.now)) }
                    @if let Some(stack) = &view.status.stack { span { "built on " code { (stack.waits_for.short()) } } }
                    @if let Some(draft) = desk.draft(view.change_id) { span.state.attention { (draft.in_short()) } }
                }
            }
            (steps(&change.steps, STEPS))
        }
    }
}
