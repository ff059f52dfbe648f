//! Where a mistake in a charter file is, and which key its author meant.
//!
//! Knows the text of the file only.

use std::collections::BTreeMap;
use std::ops::Range;

use git_quorum_repository::hint::Hint;
use serde::Deserialize;
use toml::{Spanned, Value};

use crate::code::Code;
use crate::error::Error;

/// The most characters of a message. A key or value in it can be as long as the file.
const MESSAGE_CHARS: usize = 600;

/// Where each key is allowed.
const KEYS: [(&str, &[&str]); 5] = [
    (
        "at the top of the file, before the first table",
        &["follows", "protect"],
    ),
    (
        "under [rules]",
        &[
            "quorum",
            "own_approval_counts",
            "allow_concentrated_domains",
            "carry_over",
            "patience_seconds",
            "lines",
            "review_after",
            "history",
            "lines_except",
            "lists",
            "objections",
            "override",
            "approval",
            "charter_approval",
            "trusted",
            "trusted_except",
        ],
    ),
    (
        "under [[members]]",
        &[
            "key", "key_file", "kind", "vote", "roles", "domain", "accounts",
        ],
    ),
    ("under [[forge_branches]]", &["start"]),
    (
        "under [[requirements]] or [[checks]]",
        &[
            "by",
            "count",
            "not_author",
            "charter",
            "paths",
            "refs",
            "after",
            "answer",
            "run",
        ],
    ),
];

/// The name of a charter file, and where its values are.
#[derive(Debug, Default)]
pub(crate) struct Source {
    /// The name of the file. Empty if the text comes from elsewhere.
    name: String,
    text: String,
    values: Values,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Values {
    protect: Vec<Spanned<Value>>,
    rules: Table,
    members: Vec<Table>,
    requirements: Vec<Table>,
    checks: Vec<Table>,
    forge_branches: Vec<Table>,
}

type Table = BTreeMap<String, Spanned<Value>>;

/// A table of a charter file that is repeated.
#[derive(Debug, Clone, Copy)]
pub(crate) enum List {
    /// `[[members]]`
    Members,
    /// `[[requirements]]`
    Requirements,
    /// `[[checks]]`
    Checks,
    /// `[[forge_branches]]`
    ForgeBranches,
}

/// A malformed value.
#[derive(Debug)]
pub(crate) struct Mistake {
    /// The key of the value.
    pub key: &'static str,
    /// What is wrong with it.
    pub error: Error,
}

impl Mistake {
    /// Returns a function that attributes an error to `key`.
    pub(crate) fn at(key: &'static str) -> impl Fn(Error) -> Self {
        move |error| Self { key, error }
    }
}

impl Source {
    /// Remembers where the values of a file are. Its text must be a charter file.
    pub(crate) fn new(name: &str, text: &str) -> Self {
        Self {
            name: name.to_owned(),
            text: text.to_owned(),
            values: toml::from_str(text).unwrap_or_default(),
        }
    }

    /// Adds the position to a mistake in a table. Tables are counted from 0.
    pub(crate) fn in_table(&self, list: List, index: usize, mistake: Mistake) -> Error {
        let tables = match list {
            List::Members => &self.values.members,
            List::Requirements => &self.values.requirements,
            List::Checks => &self.values.checks,
            List::ForgeBranches => &self.values.forge_branches,
        };
        let table = tables.get(index);
        let named = table.and_then(|table| table.get(mistake.key).or(table.get("name")));
        self.at(named.map(Spanned::span), mistake.error)
    }

    /// Adds the position to an error in the list of protected refs.
    pub(crate) fn in_protect(&self, index: usize, error: Error) -> Error {
        self.at(self.values.protect.get(index).map(Spanned::span), error)
    }

    /// Adds the position to an error under `[rules]`.
    pub(crate) fn in_rules(&self, key: &str, error: Error) -> Error {
        self.at(self.values.rules.get(key).map(Spanned::span), error)
    }

    fn at(&self, span: Option<Range<usize>>, mut error: Error) -> Error {
        error.message = located(&self.name, &self.text, span, &error.message);
        error
    }
}

/// Converts a TOML error. Adds its position, and a correction if one is known.
pub(crate) fn parse_error(name: &str, text: &str, error: &toml::de::Error) -> Error {
    let what = error
        .message()
        .replace("expected usize", "expected a whole number")
        .replace("expected u64", "expected a whole number")
        .replace("expected a boolean", "expected true or false")
        .replace('\n', ", ");
    let message = located(name, text, error.span(), &format!("{what}."));
    let rest = error.span().and_then(|span| text.get(span.start..));
    let typography_remedy = rest
        .and_then(|rest| rest.chars().next())
        .and_then(typography_remedy);
    let hint = typography_remedy.or_else(|| remedy(&what));
    Error::new(Code::BadCharter, message).hint_of_cause(hint.map(Hint::words))
}

/// What to write instead of a character that word processors put in place of a plain one.
fn typography_remedy(c: char) -> Option<String> {
    let plain = match c {
        '“' | '”' | '„' | '‘' | '’' => "a straight quotation mark",
        c if c.is_whitespace() && !c.is_ascii() => "a plain blank",
        _ => return None,
    };
    Some(format!(
        "write {plain} there in place of U+{:04X}",
        u32::from(c)
    ))
}

/// Puts the place before a message, and cuts the message.
fn located(name: &str, text: &str, span: Option<Range<usize>>, message: &str) -> String {
    let mut place = Vec::new();
    if !name.is_empty() {
        place.push(name.to_owned());
    }
    if let Some(before) = span.and_then(|span| text.get(..span.start)) {
        let line = 1 + before.matches('\n').count();
        let column = 1 + before.chars().rev().take_while(|c| *c != '\n').count();
        place.push(format!("line {line}, column {column}"));
    }
    let mut chars = message.chars();
    let mut shown: String = chars.by_ref().take(MESSAGE_CHARS).collect();
    if chars.next().is_some() {
        shown.push('…');
    }
    if place.is_empty() {
        return shown;
    }
    format!("{}: {shown}", place.join(", "))
}

/// What to write instead of an unknown key or word. `None` if no known one is close.
fn remedy(what: &str) -> Option<String> {
    let unknown = ["unknown field `", "unknown variant `"];
    let (_, rest) = unknown.iter().find_map(|start| what.split_once(start))?;
    let (wrong, expected) = rest.split_once('`')?;
    if let Some((place, _)) = KEYS.iter().find(|(_, keys)| keys.contains(&wrong)) {
        return Some(format!("write {wrong} {place}"));
    }
    // Every second part stands between quotation marks.
    let known = expected.split('`').skip(1).step_by(2);
    let plain = wrong.to_lowercase().replace('-', "_");
    let close = known.map(|key| (strsim::osa_distance(&plain, key), key));
    let (distance, key) = close.min()?;
    // Allow one typing error, and one more for every four characters.
    if distance <= 1 + key.len() / 4 {
        Some(format!("write `{key}` instead of `{wrong}`"))
    } else {
        None
    }
}
