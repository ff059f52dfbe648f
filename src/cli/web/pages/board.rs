//! The first page of a ledger: what needs the owner, what is on its way, and what has landed.

use git_quorum_panel::service::dashboard::Reader;
use git_quorum_panel::service::dashboard::board::Board;
use git_quorum_panel::service::dashboard::progress::Progress;
use git_quorum_repository::wording::with_and;
use git_quorum_team::Result;
use git_quorum_team::changes::attention::{Need, NeedKind};
use maud::{Html, html};

use super::design::design_section;
use super::findings::{findings, known_defects};
use super::history::landed_list;
use super::needs::{cards, count};
use super::sidebar::sidebar;
use super::status::{STEPS, label, location, steps};
use crate::cli::web::frame::{Document, Place};
use crate::cli::web::parts::{ago, author, line, notice, request, sentence};
use crate::cli::{notes, texts};

/// How many needs are unfolded.
const CARDS: usize = 4;

/// How many pull requests without a proposal the page has.
const REQUESTS: usize = 50;

/// How many landed changes the page has.
const LANDED: usize = 8;

pub(crate) fn board(reader: &Reader, place: &Place<'_>) -> Result<Document> {
    let board = reader.board(place.desk.map(|it| &it.member))?;
    let history = reader.history(0, LANDED)?;
    let changes = &board.changes;
    let cards = cards(&board);
    let mut rows = Vec::from_iter(&changes.shown);
    rows.retain(|change| !waits_for_owner(change, &board.needs));
    let defects = reader.known_defects()?;
    let open_notes = reader.open_notes()?;
    let main = html! {
        header.heading {
            h1 { (headline_of(&board)) }
            @if !board.readers.is_empty() { p.meta { "This is the view of " (with_and(&board.readers)) "." } }
        }
        // Without an owner, a red branch is nobody's need.
        @if board.needs.iter().all(|need| need.kind != NeedKind::RedMain) {
            @for check in board.health.iter().flat_map(|it| it.work.red_checks()) {
                (notice(&format!("The branch is red: {check}")))
            }
        }
        // The same holds for gaps.
        @if board.needs.iter().all(|need| need.kind != NeedKind::Gaps) {
            @for text in texts::request::troubles(&board.forge_branches) { (notice(&text.plain())) }
        }
        @for note in &board.notes { (notice(&notes::describe(note))) }
        @if !board.faults.shown.is_empty() {
            @let lines = Vec::from_iter(texts::fault::lines(&board.faults).iter().map(|it| it.plain()));
            (notice(&lines.join("\n")))
        }
        div.columns {
            div {
                @if !cards.is_empty() {
                    section #needs aria-label="What needs you" {
                        @for card in cards.iter().take(CARDS) { (card.render(place)) }
                        @if cards.len() > CARDS {
                            details #other-needs {
                                summary.more { (cards.len() - CARDS) " more" }
                                @for card in cards.iter().skip(CARDS) { (card.render(place)) }
                            }
                        }
                    }
                }
                section #open {
                    h2 { "On the way" span.count { (rows.len() + changes.more) } }
                    @if changes.shown.is_empty() {
                        p.card.empty { "No change is open. " code { "git quorum propose --wait" } " opens one." }
                    } @else if rows.is_empty() {
                        p.card.empty { "No other change is open." }
                    } @else {
                        ul.card.rows { @for change in &rows { (row(change, &board, place)) } }
                    }
                    @if changes.more > 0 {
                        p.more { (changes.more) " more: " code { "git quorum status --all" } }
                    }
                }
                (requests(&board))
                (design_section(reader, place))
                section #landed {
                    h2 { "Landed" }
                    (landed_list(&history, place))
                    @if history.has_older { p.more { a href=(place.links.history(0)) { "All that landed" } } }
                }
                (known_defects(&defects, place))
                (findings("Open notes", &open_notes, place))
            }
            (sidebar(&board, place))
        }
    };
    Ok(Document {
        needs: count(&board),
        ..Document::new(place.name, main)
    })
}

/// Lists the pull requests that have no proposal, each with the words of its commit status.
fn requests(board: &Board) -> Html {
    let open = Vec::from_iter(
        board
            .health
            .iter()
            .flat_map(|it| it.work.unproposed_requests()),
    );
    html! {
        @if !open.is_empty() {
            section #requests {
                h2 { "Not under review" span.count { (open.len()) } }
                ul.card.rows {
                    @for request in open.iter().rev().take(REQUESTS) {
                        li.row id={ "request-" (request.number) } {
                            div.what {
                                span.title { "#" (request.number) " " (line(&request.title)) }
                                p.meta { (line(&request.sentence())) }
                            }
                        }
                    }
                }
                @if open.len() > REQUESTS { p.more { (open.len() - REQUESTS) " more on the forge" } }
            }
        }
    }
}

/// A board on which changes wait for a machine must not read as if all were well.
fn headline_of(board: &Board) -> String {
    let needs = count(board);
    if needs > 0 || board.awaited.is_empty() {
        return headline(needs);
    }
    let names = board.awaited.iter().map(|voter| match voter {
        Some(name) => name.as_str(),
        None => "a watcher",
    });
    format!("Waiting for {}", with_and(names))
}

/// Says how many things need the owner.
pub(crate) fn headline(needs: usize) -> String {
    match needs {
        0 => "Nothing needs you".to_owned(),
        1 => "One thing needs you".to_owned(),
        _ => format!("{needs} things need you"),
    }
}

/// Returns whether a change has a card that asks for a decision. The card takes the place of its row.
fn waits_for_owner(change: &Progress, needs: &[Need]) -> bool {
    let id = Some(change.view.change_id);
    needs.iter().any(|it| it.change_id == id && !it.is_notice())
}

fn row(change: &Progress, board: &Board, place: &Place<'_>) -> Html {
    let view = &change.view;
    let (tone, words) = label(view);
    let on_forge = board
        .health
        .as_ref()
        .and_then(|it| it.work.request_of(view.id));
    let has_card = board
        .needs
        .iter()
        .any(|it| it.change_id == Some(view.change_id));
    html! {
        li.row id={ "open-" (view.id.short()) } {
            div.what {
                a.title href=(place.links.change(view.change_id)) { (line(&view.title)) }
                p.meta {
                    span.state.(tone.class()) title=[texts::proposal::waits_for(view)] { (words) }
                    code { (view.change_id.short()) }
                    (request(view.status.request.as_ref()))
                    span { (author(&view.proposer, view.status.request.as_ref(), change.branch.as_deref())) }
                    @if let Some(time) = change.proposed { (ago(time, place.now)) }
                    @if let Some(open) = on_forge {
                        span { (line(&open.sentence())) }
                    } @else if let Some(words) = texts::conflict_queue::place(view) {
                        span { (line(&words)) }
                    } @else if view.status.waits_for_author() && view.status.standing.needs_person().is_none() {
                        span { "waits for its author" }
                    }
                }
            }
            (steps(&change.steps, STEPS))
            @if !has_card { @if let Some(reason) = reason(change) { p.reason { (reason) } } }
        }
    }
}

/// Returns the first thing that stops a change, in the words of whoever says so.
fn reason(change: &Progress) -> Option<Html> {
    let status = &change.view.status;
    if let Some(signed) = change.findings.first() {
        let finding = &signed.finding;
        return Some(
            html! { b { (signed.member) } " " (location(finding)) " " (sentence(&finding.what)) },
        );
    }
    if let Some(objection) = status.objections.iter().find(|it| it.is_about_this_change) {
        return Some(html! { b { (objection.member) } " " (line(&objection.reason)) });
    }
    let notice = status
        .standing
        .needs_person()
        .or(status.no_result.as_ref())?;
    Some(line(notice))
}
