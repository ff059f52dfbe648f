//! Lays out the verdict and the sections of a report.

use maud::{Html, html};

use super::decisions::decisions;
use super::inline::{Anchors, cell, said};
use crate::cli::clean::clean;
use crate::cli::report::document::{Block, Document, Item, Section, Table};
use crate::cli::style::Role;

/// Dates and ids are at most this long, and stay in one line.
const UNBROKEN: usize = 12;

/// A table with more rows gets fixed columns, so that a browser lays out only the rows in view.
const LONG_TABLE: usize = 500;

pub(crate) fn document(document: &Document, anchors: &Anchors) -> Html {
    let verdict = &document.verdict;
    let first_changes = document.sections.iter().position(has_changes);
    html! {
        header {
            h1 { (said(&document.title)) }
            p { (said(&document.scope)) }
        }
        div class={ "verdict " (class(verdict.role)) } {
            p { strong { (verdict.word) ":" } " " (said(&verdict.sentence)) }
            (list(&verdict.details))
        }
        @for (index, part) in document.sections.iter().enumerate() {
            @if Some(index) == first_changes { (filter()) }
            (section(part, anchors))
        }
    }
}

fn has_changes(section: &Section) -> bool {
    section.blocks.iter().any(|block| match block {
        Block::Table(table) => table.rows.iter().any(|row| row.kind.is_some()),
        _ => false,
    })
}

/// The search field for the tables of changes, hidden until the page's script runs.
fn filter() -> Html {
    html! {
        div class="filter script" role="search" hidden {
            label for="q" { "Filter" }
            input id="q" type="search" autocomplete="off" spellcheck="false"
                placeholder="approved by NAME, bypass";
            output id="count" for="q" {}
        }
    }
}

pub(crate) fn section(section: &Section, anchors: &Anchors) -> Html {
    html! {
        section {
            h2 { (said(&section.heading)) }
            @for block in &section.blocks {
                @match block {
                    Block::Lines(lines) => { (list(lines)) },
                    Block::Items(items) => { @for it in items { (item(it, anchors)) } },
                    Block::Table(rows) => { (table(rows, anchors)) },
                    Block::Verbatim(text) => { pre { (clean(&text.plain())) } },
                    Block::Decisions(all) => { (decisions(&all.list, anchors)) },
                }
            }
        }
    }
}

fn class(role: Role) -> &'static str {
    match role {
        Role::Good => "passed",
        Role::Bad => "failed",
        _ => "qualified",
    }
}

fn list(lines: &[String]) -> Html {
    html! { @if !lines.is_empty() { ul { @for line in lines { li { (said(line)) } } } } }
}

fn item(item: &Item, anchors: &Anchors) -> Html {
    html! {
        article class=(class(item.role())) {
            strong { (item.label) }
            div { h3 { (cell(&item.subject, anchors)) } (list(&item.details)) }
        }
    }
}

/// Each row is a group with its notes, so that no page break comes between them.
fn table(table: &Table, anchors: &Anchors) -> Html {
    html! {
        div class="wide" tabindex="0" { table.rows.long[table.rows.len() > LONG_TABLE] {
            thead { tr { @for name in &table.head { th scope="col" { (name) } } } }
            @for row in &table.rows {
                tbody data-kind=[row.kind] {
                    tr { @for it in &row.cells {
                        td class=[wrapping(&it.text)] { (cell(it, anchors)) }
                    } }
                    @if !row.notes.is_empty() {
                        tr class="notes" { td {} td colspan=(table.head.len() - 1) { (list(&row.notes)) } }
                    }
                }
            }
        } }
    }
}

/// Returns the class of a cell. A long word such as an address must not widen its column.
fn wrapping(text: &str) -> Option<&'static str> {
    if text.len() <= UNBROKEN {
        return Some("short");
    }
    let mut words = text.split(' ');
    words.any(|it| it.len() > UNBROKEN).then_some("breakable")
}
