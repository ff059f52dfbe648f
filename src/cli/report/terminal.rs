//! Lays out a report for a terminal.

use super::document::{Block, Document, Item, Section, Table, Verdict};
use crate::cli::style::{Role, Text};
use crate::quote;

/// A longer cell moves the rest of its own row, and does not widen its column.
const WIDEST_COLUMN: usize = 52;

pub fn page(document: &Document) -> Text {
    let scope = format!("{}. {}", document.title, document.scope);
    let head = [
        verdict(&document.verdict),
        Text::of(Role::Faint, quote::line(&scope)),
    ];
    Text::lines(head.into_iter().chain(document.all_sections().map(section)))
}

pub fn verdict(verdict: &Verdict) -> Text {
    Text::of(verdict.role, format!("{}: ", verdict.word))
        .with(Role::Plain, quote::line(&verdict.sentence))
        .with(Role::Plain, indented(&verdict.details, ""))
}

/// Begins with an empty line.
pub fn section(section: &Section) -> Text {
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
pub fn indented(lines: &[String], indent: &str) -> String {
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

fn table(table: &Table) -> Text {
    let mut widths = Vec::from_iter(table.head.iter().map(|name| name.len()));
    for row in &table.rows {
        for (width, cell) in widths.iter_mut().zip(&row.cells) {
            *width = cell.text.chars().count().min(WIDEST_COLUMN).max(*width);
        }
    }
    let mut text = Text::of(Role::Faint, aligned(table.head.iter().copied(), &widths));
    for row in &table.rows {
        text.push_str(&aligned(
            row.cells.iter().map(|it| it.text.as_str()),
            &widths,
        ));
        text.push_str(&indented(&row.notes, "      "));
    }
    text
}

fn aligned<'a>(cells: impl Iterator<Item = &'a str>, widths: &[usize]) -> String {
    let padded = cells
        .zip(widths)
        .map(|(cell, width)| format!("  {:width$}", quote::line(cell)));
    format!("\n{}", String::from_iter(padded).trim_end())
}
