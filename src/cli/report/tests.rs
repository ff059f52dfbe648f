//! The three formats show the same document, and keep all of it as text.

use git_quorum_core::id::EntryId;

use super::document::{Block, Document, Item, Row, Section, Severity, Table, Verdict};
use super::{html, markdown, terminal};
use crate::cli::style::{Role, Text};

/// How many strings [`document`] has.
const STRINGS: usize = 10;

/// Returns a document in which each string is `text`, followed by its number.
fn document(text: &str) -> Document {
    let string = |number: usize| format!("{text} no{number}");
    let item = Item {
        severity: Severity::Breach,
        label: "VIOLATION",
        subject: string(6).into(),
        details: vec![string(7)],
    };
    let row = Row::new([string(8), String::new()]).with_notes(vec![string(9)]);
    let blocks = vec![
        Block::Lines(vec![string(5)]),
        Block::Items(vec![item]),
        Block::Table(Table::new(&["Change", "Unused"], vec![row])),
    ];
    Document {
        title: string(0),
        scope: string(1),
        ledger: EntryId::new([0; 32]),
        details: Vec::new(),
        verdict: Verdict {
            role: Role::Bad,
            word: "FAILED",
            sentence: string(2),
            details: vec![string(3)],
        },
        sections: Vec::from_iter(Section::of(string(4), blocks)),
    }
}

fn formats(document: &Document) -> [String; 3] {
    let html = html::page(document, false);
    let (_, body) = html.split_once("<main>").unwrap();
    [
        terminal::page(document).plain(),
        markdown::page(document),
        body.to_owned(),
    ]
}

#[test]
fn every_format_shows_each_string_once_and_no_empty_column() {
    for page in formats(&document("text")) {
        for number in 0..STRINGS {
            assert_eq!(
                page.matches(&format!("text no{number}")).count(),
                1,
                "{page}"
            );
        }
        assert!(
            page.contains("Change") && !page.contains("Unused"),
            "{page}"
        );
    }
}

#[test]
fn no_string_becomes_a_line_markup_or_a_control_character() {
    let pages = formats(&document("a\nVerified: <img>|[x](y)\u{1b}[2J\u{202e}"));
    for page in &pages {
        assert!(
            !page.contains("\nVerified") && !page.contains(['\u{1b}', '\u{202e}']),
            "{page}"
        );
    }
    let [_, markdown, html] = pages;
    assert_eq!(markdown.matches(r"\<img\>\|\[x\]").count(), STRINGS);
    assert_eq!(html.matches("&lt;img&gt;").count(), STRINGS);
}

#[test]
fn backticks_do_not_end_a_verbatim_block() {
    let mut document = document("text");
    document.sections[0].blocks = vec![Block::Verbatim(Text::from("```\n<img>"))];
    let [_, markdown, html] = formats(&document);
    assert!(
        markdown.ends_with("``````text\n```\n<img>\n``````\n"),
        "{markdown}"
    );
    assert!(!html.contains("<img>"));
}
