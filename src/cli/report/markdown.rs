//! Lays out a report as Markdown, for issues, wikis and pull requests.

use super::document::{Block, Cell, Document, Item, Link, Table};
use crate::cli::clean::clean;
use crate::cli::style::Text;

/// The characters that have a meaning in Markdown or HTML.
const SPECIAL: [char; 15] = [
    '\\', '`', '*', '_', '[', ']', '<', '>', '|', '~', '&', '#', '!', '@', '$',
];

pub(crate) fn page(document: &Document) -> String {
    let verdict = &document.verdict;
    let mut parts = vec![
        format!("# {}\n", escaped(&document.title)),
        format!("{}\n", escaped(&document.scope)),
        format!("**{}:** {}\n", verdict.word, escaped(&verdict.sentence)),
        list(&verdict.details, ""),
    ];
    for section in document.all_sections() {
        parts.push(format!("## {}\n", escaped(&section.heading)));
        parts.extend(section.blocks.iter().map(block));
    }
    parts.join("\n")
}

fn block(block: &Block) -> String {
    match block {
        Block::Lines(lines) => list(lines, ""),
        Block::Items(items) => items.iter().map(item).collect(),
        Block::Table(rows) => table(rows),
        Block::Verbatim(text) => fenced(text),
        Block::Decisions(decisions) => fenced(&decisions.text()),
    }
}

fn fenced(text: &Text) -> String {
    let code = clean(&text.plain());
    // Only a run of at least as many backticks could end the block.
    let longest = code.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest + 3);
    format!("{fence}text\n{code}\n{fence}\n")
}

fn list(lines: &[String], indent: &str) -> String {
    lines
        .iter()
        .map(|line| format!("{indent}- {}\n", escaped(line)))
        .collect()
}

fn item(item: &Item) -> String {
    format!(
        "- **{}:** {}\n{}",
        item.label,
        cell(&item.subject),
        list(&item.details, "  ")
    )
}

/// Markdown has no lines below a row, so notes get a column.
fn table(table: &Table) -> String {
    let has_notes = table.rows.iter().any(|row| !row.notes.is_empty());
    let mut head = table.head.clone();
    if has_notes {
        head.push("Notes");
    }
    let mut text = format!(
        "| {} |\n|{}\n",
        head.join(" | "),
        " --- |".repeat(head.len())
    );
    for row in &table.rows {
        let mut cells = Vec::from_iter(row.cells.iter().map(cell));
        if has_notes {
            cells.push(Vec::from_iter(row.notes.iter().map(|it| escaped(it))).join("<br>"));
        }
        text += &format!("| {} |\n", cells.join(" | "));
    }
    text
}

fn cell(cell: &Cell) -> String {
    match &cell.link {
        Some(Link::Web(url)) => format!("[{}](<{}>)", escaped(&cell.text), escaped(url)),
        Some(Link::Decision(_)) | None => escaped(&cell.text),
    }
}

/// Escapes a text, so that Markdown shows it unchanged and in one line.
fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for c in clean(text).chars() {
        match c {
            '\n' | '\t' => safe.push(' '),
            c if SPECIAL.contains(&c) => safe.extend(['\\', c]),
            c => safe.push(c),
        }
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_by_members_cannot_leave_its_cell_or_become_markup() {
        let hostile = "a|b\n# c <script>[x](y) `d` \u{202e}";
        let safe = escaped(hostile);
        let expected = r"a\|b \# c \<script\>\[x\](y) \`d\` \\u{202e}";
        assert_eq!(safe, expected);
    }
}
