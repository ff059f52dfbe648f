//! Lines and patterns, with which the tables of `start` read the files of other tools.

use git_quorum_core::charter::wildcard;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::{Error, Result};

/// Parses a table that is part of this program.
pub fn table<T: DeserializeOwned>(text: &str) -> Result<T> {
    toml::from_str(text).map_err(|error| Error::internal(error.to_string()))
}

/// Returns whether a text matches one of the patterns between `|`. `*` stands for any text, and
/// case does not matter.
pub fn matches(patterns: &str, text: &str) -> bool {
    patterns.split('|').any(|pattern| {
        let (pattern, text) = (pattern.as_bytes(), text.as_bytes());
        wildcard(pattern, text, |it| *it == b'*', u8::eq_ignore_ascii_case)
    })
}

/// Returns the words of a text: letters, digits, and the characters in `others`.
pub fn words<'a>(text: &'a str, others: &'a str) -> impl DoubleEndedIterator<Item = &'a str> {
    let parts = text.split(|it: char| !it.is_alphanumeric() && !others.contains(it));
    parts.filter(|word| !word.is_empty())
}

/// Returns the lines of a file. JSON and TOML become one line `a.b = value` for each setting, so
/// their layout does not matter. If they are malformed, they have no lines.
pub fn lines_of(name: &str, text: &str) -> Vec<String> {
    let text = text.trim_start_matches('\u{feff}');
    let parsed = match name.rsplit_once('.') {
        Some((_, "json")) => serde_json::from_str(text).unwrap_or_default(),
        Some((_, "toml")) => toml::from_str(text).unwrap_or_default(),
        _ => return Vec::from_iter(text.lines().map(str::to_owned)),
    };
    settings(&parsed)
}

/// Returns the settings in a table, as lines of TOML.
fn settings(table: &Value) -> Vec<String> {
    let mut lines = Vec::new();
    for (name, value) in table.as_object().into_iter().flatten() {
        let (key, inner) = (toml_edit::Key::new(name), settings(value));
        if inner.is_empty() {
            lines.push(format!("{key} = {}", inline(value)));
        }
        lines.extend(inner.iter().map(|line| format!("{key}.{line}")));
    }
    lines
}

fn inline(value: &Value) -> String {
    match value {
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(inline)).join(",")),
        Value::Object(_) => format!("{{{}}}", settings(value).join(", ")),
        _ => value.to_string(),
    }
}
