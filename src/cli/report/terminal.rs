//! Lays out a report for a terminal.

use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{columns, within_columns};

use super::document::{Block, Cell, Document, Item, Section, Table, Verdict};
use crate::cli::style::{Role, Text};

/// How wide a few long cells can make their column.
const WIDEST_COLUMN: usize = 52;

pub(crate) fn page(document: &Document) -> Text {
    let scope = format!("{}. {}", document.title, document.scope);
    let head = [
        verdict(&document.verdict),
        Text::of(Role::Faint, quote::line(&scope)),
    ];
    Text::lines(head.into_iter().chain(document.all_sections().map(section)))
}

pub(crate) fn verdict(verdict: &Verdict) -> Text {
    Text::of(verdict.role, format!("{}: ", verdict.word))
        .with(Role::Plain, quote::line(&verdict.sentence))
        .with(Role::Plain, indented(&verdict.details, ""))
}

/// Begins with an empty line.
pub(crate) fn section(section: &Section) -> Text {
    let mut text = Text::from("\n").with(Role::Hint, quote::line(&section.heading));
    for block in &section.blocks {
        match block {
            Block::Lines(lines) => text.push_str(&indented(lines, "  ")),
            Block::Items(items) => items.iter().for_each(|it| text.append(item(it))),
            Block::Table(rows) => text.append(table(rows)),
            Block::Verbatim(lines) => text = Text::lines([text, lines.clone()]),
            Block::Decisions(decisions) => text = Text::lines([text, decisions.text()]),
        }
    }
    text
}

/// Puts each text on a new line.
pub(crate) fn indented(lines: &[String], indent: &str) -> String {
    lines
        .iter()
        .map(|line| format!("\n{indent}{}", quote::line(line)))
        .collect()
}

fn item(item: &Item) -> Text {
    Text::from("\n  ")
        .with(item.role(), format!("{}: ", item.label))
        .with(Role::Plain, quote::line(&item.subject.text))
        .with(Role::Plain, indented(&item.details, "      "))
}

/// A cell that is too long for its column is cut, and stands in full below its row.
fn table(table: &Table) -> Text {
    let widths = Vec::from_iter((0..table.head.len()).map(|it| column_width(table, it)));
    let head = table.head.iter().map(|it| (*it).to_owned());
    let mut text = Text::of(Role::Faint, aligned(head, &widths));
    for row in &table.rows {
        text.push_str(&aligned(row.cells.iter().map(printed), &widths));
        let mut notes = Vec::new();
        for ((cell, name), width) in row.cells.iter().zip(&table.head).zip(&widths) {
            if length(cell) > *width {
                notes.push(format!("{name}: {}", cell.text));
            }
        }
        notes.extend_from_slice(&row.notes);
        text.push_str(&indented(&notes, "      "));
    }
    text
}

/// A column fits all its cells, except those that are far longer than most. The last one fits all,
/// because it moves no other.
fn column_width(table: &Table, column: usize) -> usize {
    let cells = table.rows.iter().filter_map(|row| row.cells.get(column));
    let mut lengths = Vec::from_iter(cells.map(length));
    lengths.sort_unstable();
    let mut width = lengths.last().copied().unwrap_or(0);
    if column + 1 < table.head.len() {
        let median = lengths.get(lengths.len().saturating_sub(1) / 2);
        width = width.min(WIDEST_COLUMN.max(median.map_or(0, |it| 2 * it)));
    }
    width.max(table.head.get(column).map_or(0, |name| name.len()))
}

fn printed(cell: &Cell) -> String {
    let text = cell.text.replace('\t', " ");
    // Two spaces would pass for the start of the next column.
    if text.contains("  ") {
        Untrusted(&text).quoted()
    } else {
        quote::line(&text)
    }
}

fn length(cell: &Cell) -> usize {
    columns(&printed(cell))
}

/// Cuts or pads a cell to this many columns.
fn fitted(mut cell: String, width: usize) -> String {
    if columns(&cell) > width {
        cell = format!("{}…", within_columns(&cell, width.saturating_sub(1)));
    }
    let padding = " ".repeat(width.saturating_sub(columns(&cell)));
    cell + &padding
}

fn aligned(cells: impl Iterator<Item = String>, widths: &[usize]) -> String {
    let padded = cells
        .zip(widths)
        .map(|(cell, width)| format!("  {}", fitted(cell, *width)));
    format!("\n{}", String::from_iter(padded).trim_end())
}
