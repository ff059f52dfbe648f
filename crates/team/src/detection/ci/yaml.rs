//! Parses YAML that others wrote, within limits.

use serde_json::Value;

/// The largest file that is parsed, in bytes.
pub const FILE_BYTES: usize = 1 << 20;

/// How many values the aliases of one file may stand for, and how many bytes all its texts may have.
const REPEATED_VALUES: usize = 100_000;
const TEXT_BYTES: usize = 4 << 20;
/// The most values in a file.
const VALUES: usize = 250_000;

/// The message of the parser may repeat a long key.
const REASON_CHARACTERS: usize = 200;

/// Returns the documents of a file. The error says why there are none, without a full stop.
pub fn parse(text: &str) -> Result<Vec<Value>, String> {
    if text.len() > FILE_BYTES {
        return Err(format!("it has more than {FILE_BYTES} bytes"));
    }
    let options = serde_saphyr::options! {
        budget: serde_saphyr::budget! {
            max_nodes: VALUES,
            max_total_scalar_bytes: TEXT_BYTES,
            // Many jobs may share one anchor.
            enforce_alias_anchor_ratio: false,
        },
        alias_limits: serde_saphyr::alias_limits! {
            max_total_replayed_events: REPEATED_VALUES,
        },
        // Otherwise `on` and `yes` are truth values.
        strict_booleans: true,
        // A short commit id, such as 1234e567, looks like an infinite number.
        non_finite_float_policy: serde_saphyr::options::NonFiniteFloatPolicy::AsString,
        with_snippet: false,
    };
    let text = text.trim_start_matches('\u{feff}');
    let documents: Vec<Value> = serde_saphyr::from_multiple_with_options(text, options)
        .map_err(|error| format!("its YAML cannot be read: {}", reason(&error)))?;
    if documents.is_empty() {
        return Err("it is empty, too large, or a link that leads nowhere".to_owned());
    }
    Ok(documents)
}

/// Describes an error for the author of the file. The default text gives advice to programmers.
fn reason(error: &serde_saphyr::Error) -> String {
    let text = error.render_with_formatter(&serde_saphyr::UserMessageFormatter);
    String::from_iter(text.chars().take(REASON_CHARACTERS))
}

/// Returns the texts, numbers and truth values in a value, at any depth.
pub fn texts(value: &Value) -> Vec<String> {
    match value {
        Value::Null => Vec::new(),
        Value::String(text) => vec![text.clone()],
        Value::Bool(_) | Value::Number(_) => vec![value.to_string()],
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        Value::Object(map) => map.values().flat_map(texts).collect(),
    }
}

/// Returns the items of a list. Any other value stands for a list of one.
pub fn items(value: &Value) -> &[Value] {
    match value {
        Value::Null => &[],
        Value::Array(items) => items,
        _ => std::slice::from_ref(value),
    }
}

/// Returns the first text under one of these keys.
pub(super) fn text_at<'a>(map: &'a Value, keys: &[&str]) -> Option<&'a str> {
    keys.iter().find_map(|key| map.get(key)?.as_str())
}

/// Returns the values under these keys as JSON, for a search for words.
pub(super) fn json_at(map: &Value, keys: &[&str]) -> String {
    let values = keys.iter().filter_map(|key| map.get(key));
    Vec::from_iter(values.map(Value::to_string)).join(" ")
}
