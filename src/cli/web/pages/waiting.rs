//! The first page of a reviewer: all that waits for her.

use git_quorum_panel::service::dashboard::Reader;
use git_quorum_panel::service::dashboard::progress::Progress;
use git_quorum_panel::service::dashboard::waiting::Waiting;
use git_quorum_team::Result;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::changes::standing::turn::Duty;
use maud::{Html, html};

use super::controls::{bypasses, list_bar, live_state};
use super::needs::Card;
use super::status::{STEPS, label, steps};
use crate::cli::texts;
use crate::cli::web::desk::Desk;
use crate::cli::web::draft::Draft;
use crate::cli::web::frame::{Document, Place};
use crate::cli::web::parts::{Tone, ago, author, line};

pub(crate) fn waiting(reader: &Reader, place: &Place<'_>, desk: &Desk) -> Result<Document> {
    let waiting = reader.waiting(&desk.member)?;
    let main = html! {
        header.heading {
            h1 { (headline(&waiting)) }
            p.meta { "You are " (desk.member) ". This page signs nothing: you confirm in your terminal." }
        }
        (bypasses(&waiting))
        @if !waiting.changes.is_empty() {
            section #waiting {
                ul.card.rows {
                    @for change in &waiting.changes {
                        (row(change, desk.draft(reader.session(), change.view.change_id), &waiting, place))
                    }
                }
            }
        }
        @if !waiting.tasks.is_empty() {
            section #in-terminal {
                h2 { "In your terminal" }
                @for task in &waiting.tasks { (Card::of_task(task).render(place)) }
            }
        }
        @if !waiting.others.is_empty() {
            section #open {
                h2 { "Other open changes" span.count { (waiting.others.len()) } }
                ul.card.rows { @for change in &waiting.others { (other_row(change, &waiting, place)) } }
            }
        }
        @if !waiting.unread.is_empty() {
            section #unread {
                h2 { "Landed without you" span.count { (waiting.unread.len()) } }
                ul.card.rows {
                    @for change in &waiting.unread {
                        li.row { div.what { a.title href=(place.links.change(change.change_id)) { (line(&change.title)) } } }
                    }
                }
            }
        }
        p.more { a href=(place.links.board()) { "All open and landed changes" } }
        (live_state(reader.session(), &waiting, None, place, desk))
    };
    Ok(Document {
        needs: waiting.count(),
        controls: Some(list_bar(desk, place)),
        ..Document::new("Reviews", main)
    })
}

/// Says how much waits for the reviewer.
pub(crate) fn headline(waiting: &Waiting) -> String {
    let noun = if waiting.tasks.is_empty() {
        "change"
    } else {
        "task"
    };
    match waiting.count() {
        0 => "No change waits for you".to_owned(),
        1 => format!("1 {noun} waits for you"),
        count => format!("{count} {noun}s wait for you"),
    }
}

/// Shows a change that is not hers to read now, with what it waits for.
fn other_row(view: &ProposalView, waiting: &Waiting, place: &Place<'_>) -> Html {
    let mut turns = view.status.turns.iter();
    let is_tested = waiting.untested.contains(&view.change_id)
        && turns.any(|turn| matches!(turn.duty, Duty::Check { .. }));
    let state = if is_tested {
        (Tone::Waiting, Blocker::Checks.label())
    } else {
        label(view)
    };
    let waits_for = if is_tested {
        Some("comes to you when its tests have passed".to_owned())
    } else {
        texts::proposal::waits_for(view)
    };
    html! {
        li.row id={ "open-" (view.change_id.short()) } {
            div.what {
                a.title href=(place.links.change(view.change_id)) { (line(&view.title)) }
                p.meta {
                    (state_and_author(view, state, view.branch.as_deref()))
                    @if let Some(words) = waits_for { span { (line(&words)) } }
                }
            }
        }
    }
}

fn state_and_author(
    view: &ProposalView,
    (tone, words): (Tone, &str),
    branch: Option<&str>,
) -> Html {
    html! {
        span.state.(tone.class()) { (words) }
        code { (view.change_id.short()) }
        span { (author(&view.proposer, view.status.request.as_ref(), branch)) }
    }
}

fn row(change: &Progress, draft: Option<Draft>, waiting: &Waiting, place: &Place<'_>) -> Html {
    let view = &change.view;
    html! {
        li.row id={ "open-" (view.change_id.short()) } {
            div.what {
                a.title href=(place.links.change(view.change_id)) { (line(&view.title)) }
                p.meta {
                    (state_and_author(view, label(view), change.branch.as_deref()))
                    @if let Some(time) = change.proposed { (ago(time, place.now)) }
                    @if let Some(stack) = &view.status.stack { span { "built on " code { (stack.waits_for.short()) } } }
                    @if let Some(draft) = draft { span.state.attention { (draft.in_short()) } }
                }
            }
            (steps(&change.steps, STEPS))
            @if let Some(comment) = waiting.comments.get(&view.change_id) { p.reason { (line(comment)) } }
        }
    }
}
