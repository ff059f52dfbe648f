//! Reads values in JSON answers.

use serde_json::Value;

use super::play::Play;
use crate::cli::Failure;
use crate::id::EntryId;

/// Returns a field of a JSON object. Returns null if there is no such field.
pub fn member(object: &Value, name: &str) -> Value {
    object.get(name).cloned().unwrap_or_default()
}

/// Returns the items of a JSON list. Returns nothing for any other value.
pub fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Returns a number in a JSON object. Returns zero if there is none.
pub fn number(object: &Value, name: &str) -> u64 {
    object.get(name).and_then(Value::as_u64).unwrap_or(0)
}

/// Parses an id that a command printed.
pub fn id(play: &Play, value: Option<&Value>) -> Result<EntryId, Failure> {
    let text = value.and_then(Value::as_str).unwrap_or_default();
    text.parse()
        .map_err(|e: crate::id::IdError| play.wrong(&e.to_string()))
}
