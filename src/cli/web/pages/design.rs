//! The design decisions of the agents, with those that were rejected or replaced.

use git_quorum_panel::service::dashboard::Reader;
use git_quorum_team::design::DesignState;
use git_quorum_team::excerpt::start_of;
use git_quorum_team::questions::design_list::DesignDecisionView;
use maud::{Html, html};

use crate::cli::texts;
use crate::cli::web::frame::{Document, Place};
use crate::cli::web::parts::{Tone, ago, line, prose, seconds};

/// How many design decisions the board has, and how many a page has.
const LATEST: usize = 5;
const PAGE: usize = 50;

/// How many characters of a choice a row begins with.
const TITLE_CHARS: usize = 100;

pub(crate) fn design(reader: &Reader, place: &Place<'_>, number: u16) -> Document {
    let decisions = reader.design(usize::from(number) * PAGE, PAGE);
    let main = html! {
        header.heading { h1 { "Design decisions" } }
        @if decisions.shown.is_empty() {
            p.card.empty { "No agent has recorded one. " code { "git quorum decide" } " does that." }
        } @else {
            ul.card.rows { @for decision in &decisions.shown { (row(decision, place, true)) } }
        }
        nav.more aria-label="Pages" {
            @if let Some(newer) = number.checked_sub(1) { a href=(place.links.design(newer)) { "Newer" } }
            @if let (true, Some(older)) = (decisions.more > 0, number.checked_add(1)) {
                a href=(place.links.design(older)) { "Older" }
            }
        }
    };
    Document::new(format!("Design decisions in {}", place.name), main)
}

/// Returns the latest design decisions for the board. Returns nothing if there are none.
pub(super) fn design_section(reader: &Reader, place: &Place<'_>) -> Html {
    let decisions = reader.design(0, LATEST);
    html! {
        @if !decisions.shown.is_empty() {
            section #design {
                h2 { "Design decisions" span.count { (decisions.shown.len() + decisions.more) } }
                ul.card.rows { @for decision in &decisions.shown { (row(decision, place, false)) } }
                p.more { a href=(place.links.design(0)) { "All design decisions" } }
            }
        }
    }
}

/// Shows the decisions that a reviewer judges together with a change.
pub(super) fn beside_change(decisions: &[DesignDecisionView]) -> Html {
    html! {
        @for decision in decisions {
            div.finding.decision id={ "design-" (decision.id.short()) } {
                p {
                    b { "Design decision on " (decision.topic) }
                    ". Approve and Close also judge it, and a rejection leaves it open."
                }
                (prose(&decision.text))
            }
        }
    }
}

fn row(decision: &DesignDecisionView, place: &Place<'_>, is_in_full: bool) -> Html {
    let tone = match decision.state {
        DesignState::InForce => Tone::Good,
        DesignState::Rejected => Tone::Bad,
        DesignState::Pending | DesignState::Replaced | DesignState::Withdrawn => Tone::Quiet,
    };
    let title = start_of(&decision.text, TITLE_CHARS);
    html! {
        li.row id={ "design-" (decision.id.short()) } {
            div.what {
                a.title href=(place.links.change(decision.id)) { (decision.topic) ": " (line(&title)) }
                p.meta {
                    span.state.(tone.class()) { (texts::design::state(decision.state)) }
                    span { (texts::design::author(&decision.member, decision.branch.as_deref())) }
                    @if let Some(old) = decision.replaces {
                        a href=(place.links.change(old)) { "replaces " (old.short()) }
                    }
                    (ago(seconds(&decision.time), place.now))
                }
                @if is_in_full && title != decision.text { div.sentence { (prose(&decision.text)) } }
            }
            @if let Some(reason) = &decision.reason { p.reason { (line(reason)) } }
        }
    }
}
