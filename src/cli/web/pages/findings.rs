//! Findings with their ids, their states, and what members said about each.

use git_quorum_panel::service::dashboard::history::SEARCHED_FOR_DEFECTS;
use git_quorum_team::changes::discussion::finding_state::{FindingState, TrackedFinding};
use git_quorum_team::evidence::records::defects::KnownDefect;
use maud::{Html, html};

use super::status::location;
use crate::cli::texts::defects;
use crate::cli::web::frame::Place;
use crate::cli::web::parts::{Tone, line, sentence};

/// How many findings a list has, and how many marks of each.
const SHOWN: (usize, usize) = (50, 10);

/// Returns a section, or nothing if there is no finding.
pub(crate) fn findings(heading: &str, findings: &[TrackedFinding], place: &Place<'_>) -> Html {
    html! {
        @if !findings.is_empty() {
            section #findings {
                h2 { (heading) span.count { (findings.len()) } }
                ol.card.rows { @for it in findings.iter().take(SHOWN.0) { (row(it, place)) } }
            }
        }
    }
}

/// Returns a section, or nothing if there is no known defect.
pub(crate) fn known_defects(defects: &[KnownDefect], place: &Place<'_>) -> Html {
    html! {
        @if !defects.is_empty() {
            section #defects {
                h2 { "Known defects" span.count { (defects.len()) } }
                ol.card.rows { @for it in defects.iter().take(SHOWN.0) { (defect(it, place)) } }
                p.more {
                    "These are from the last " (SEARCHED_FOR_DEFECTS) " landed changes. "
                    code { "git quorum audit" } " lists all."
                }
            }
        }
    }
}

fn defect(defect: &KnownDefect, place: &Place<'_>) -> Html {
    html! {
        li.remark {
            (Tone::Attention.icon())
            p { code { (defects::place(defect)) } " " (sentence(&defect.finding.what)) }
            p.fact { bdi { (defects::standing(defect)) } }
            p.meta {
                span { "finding " code { (defect.id) } }
                a href=(place.links.change(defect.change_id)) { "change " (defect.change_id.short()) }
            }
        }
    }
}

fn row(tracked: &TrackedFinding, place: &Place<'_>) -> Html {
    let (tone, state) = match tracked.state {
        FindingState::Open if tracked.finding.blocking => (Tone::Bad, "open, and blocking"),
        FindingState::Open => (Tone::Attention, "open"),
        FindingState::Fixed => (Tone::Good, "fixed"),
        FindingState::Retracted => (Tone::Quiet, "retracted"),
        FindingState::Accepted => (Tone::Attention, "accepted as a known defect"),
        FindingState::Dismissed => (Tone::Quiet, "dismissed"),
    };
    html! {
        li.remark {
            (tone.icon())
            p { b { (tracked.member) } " " (location(&tracked.finding)) " " (sentence(&tracked.finding.what)) }
            p.meta {
                span { (state) }
                span { "finding " code { (tracked.id) } }
                a href=(place.links.change(tracked.change)) { "change " (tracked.change.short()) }
            }
            @for mark in tracked.marks.iter().take(SHOWN.1) { p.fact { (line(&mark.to_string())) } }
        }
    }
}
