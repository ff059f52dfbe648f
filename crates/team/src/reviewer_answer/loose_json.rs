//! JSON as models write it.
//!
//! A JSON5 parser cannot replace `repaired`. JSON5 refuses `#` comments, stray quotation marks and
//! `C:\users`, and it reads the pattern `\s+` as `s+`.

use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

/// The names under which models wrap their answer in another object.
const ENVELOPES: [&str; 6] = [
    "answer",
    "arguments",
    "output",
    "response",
    "result",
    "review",
];

/// Reads `true` or `false`, which models also put in quotation marks.
pub(super) fn truth<'de, D: Deserializer<'de>>(from: D) -> Result<bool, D::Error> {
    let word = prose(from)?.to_lowercase();
    word.parse().map_err(serde::de::Error::custom)
}

/// Reads a text. Models also write a number, a list, an object or `null` in its place.
pub(super) fn prose<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    Value::deserialize(from).map(text_of)
}

pub fn text_of(value: Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text,
        Value::Array(items) => Vec::from_iter(items.into_iter().map(text_of)).join("; "),
        other => other.to_string(),
    }
}

/// Returns the number with which a value begins. `None` stands for the whole file.
pub(super) fn line_number(value: &Value) -> Option<u64> {
    let text = value.to_string();
    let digits = text
        .trim_start_matches(['"', '[', 'L'])
        .split(|it: char| !it.is_ascii_digit())
        .next()?;
    digits.parse().ok().filter(|line| *line > 0)
}

/// Returns what follows the reasoning with which a text begins.
pub(super) fn after_reasoning(text: &str) -> &str {
    for tag in ["think", "thinking", "thought", "reasoning"] {
        if text.trim_start().starts_with(&format!("<{tag}>")) {
            // Only the first end counts, because the answer may quote that tag.
            return text.split_once(&format!("</{tag}>")).map_or("", |it| it.1);
        }
    }
    text
}

/// Returns each JSON object that begins a line or follows an introduction, a tag or another such object,
/// and the text after it.
pub(super) fn objects(text: &str) -> Vec<(String, &str)> {
    // Models break lines inside strings. A space is valid there, and keeps all positions.
    let flat = text.replace(['\n', '\r', '\t'], " ");
    let (mut found, mut next_line, mut end) = (Vec::new(), 0, 0);
    for line in text.split_inclusive('\n') {
        let start = next_line;
        next_line += line.len();
        let lead = match line.split_once('{') {
            Some((lead, _)) if start >= end => lead,
            _ => continue,
        };
        let rest = flat.get(start + lead.len()..).unwrap_or_default();
        let is_introduced = lead.trim_end().ends_with([':', '>']) || lead.contains("```");
        let mut values = serde_json::Deserializer::from_str(rest).into_iter::<Value>();
        while (is_introduced || lead.trim().is_empty())
            && let begin = values.byte_offset()
            && let Some(Ok(Value::Object(fields))) = values.next()
            && let Some(object) = rest.get(begin..values.byte_offset())
        {
            end = start + lead.len() + values.byte_offset();
            let object = unwrapped(&fields).unwrap_or_else(|| object.to_owned());
            found.push((object, text.get(end..).unwrap_or_default()));
        }
    }
    found
}

/// Returns the answer inside an envelope, unless a list, an object or a `false` stands beside it.
fn unwrapped(envelope: &Map<String, Value>) -> Option<String> {
    let answer = ENVELOPES.iter().find_map(|name| envelope.get(*name))?;
    let mut others = envelope.values().filter(|it| *it != answer);
    let is_alone = others.all(|it| it.is_string() || it.is_number() || *it == true);
    (is_alone && answer.is_object()).then(|| answer.to_string())
}

/// Escapes stray backslashes and quotation marks in strings. Removes comments and trailing commas.
pub(super) fn repaired(text: &str) -> String {
    let (mut result, mut chars, mut is_quoted) = (String::new(), text.chars(), false);
    while let Some(next) = chars.next() {
        let rest = chars.as_str();
        match (next, is_quoted) {
            ('\\', true) if continues_escape(rest) => {
                result.extend([next].into_iter().chain(chars.next()));
            }
            ('\\', true) => result += r"\\",
            ('"', true) if !follows_string(rest) => result += "\\\"",
            ('"', _) => {
                is_quoted = !is_quoted && result.trim_end().ends_with(['{', '[', ',', ':']);
                result.push(next);
            }
            ('#' | '/', false) if next == '#' || rest.starts_with('/') => {
                chars = rest.trim_start_matches(|it| it != '\n').chars();
            }
            (',', false) if rest.trim_start().starts_with([']', '}']) => {}
            _ => result.push(next),
        }
    }
    result
}

fn follows_string(text: &str) -> bool {
    let next = text.strip_prefix(',').unwrap_or(text).trim_start();
    !text.starts_with('"') && next.starts_with(['"', ':', ']', '}', '#', '/'])
}

fn continues_escape(text: &str) -> bool {
    let code = text.strip_prefix('u').and_then(|it| it.get(..4));
    text.starts_with(['"', '\\', '/', 'b', 'f', 'n', 'r', 't'])
        || code.is_some_and(|it| u16::from_str_radix(it, 16).is_ok())
}
