//! The JSON Schema of an answer, which reviewer programs pass on to their providers.

use git_quorum_team::Error;
use git_quorum_team::reviewer_answer::Answer;
use schemars::generate::SchemaSettings;
use serde::ser::SerializeMap as _;
use serde::{Serialize, Serializer};
use serde_json::Value;

/// Returns the schema as one line. It has the field `judgements` only if the prompt asks for them.
pub(super) fn answer_schema(has_judgements: bool) -> Result<String, Error> {
    // Strict modes want every field to be required, as it is in a schema for serializing. Not all
    // providers follow references.
    let settings = SchemaSettings::default()
        .for_serialize()
        .with(|settings| settings.inline_subschemas = true);
    let mut schema = settings.into_generator().into_root_schema_for::<Answer>();
    if !has_judgements && let Some(Value::Array(required)) = schema.get_mut("required") {
        required.retain(|name| name != "judgements");
    }
    serde_json::to_string(&Strict(schema.as_value()))
        .map_err(|error| Error::internal(error.to_string()))
}

/// Serializes a schema with only the keywords that all strict modes accept, and with only its
/// required properties. So `default`, `format` and our doc comments reach no provider.
struct Strict<'a>(&'a Value);

impl Serialize for Strict<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for keyword in ["type", "additionalProperties", "required"] {
            if let Some(value) = self.0.get(keyword) {
                map.serialize_entry(keyword, value)?;
            }
        }
        if let Some(Value::Array(names)) = self.0.get("required")
            && let Some(schemas) = self.0.get("properties")
        {
            map.serialize_entry("properties", &Properties { names, schemas })?;
        }
        if let Some(items) = self.0.get("items") {
            map.serialize_entry("items", &Strict(items))?;
        }
        map.end()
    }
}

/// Serializes properties in the order of `names`, because a model writes its fields in that order.
///
/// A [`Value`] sorts its keys. The feature `preserve_order` would prevent that, but it would also
/// reorder all other JSON that this program prints or signs.
struct Properties<'a> {
    names: &'a [Value],
    schemas: &'a Value,
}

impl Serialize for Properties<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for name in self.names.iter().filter_map(Value::as_str) {
            if let Some(schema) = self.schemas.get(name) {
                map.serialize_entry(name, &Strict(schema))?;
            }
        }
        map.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The properties that every answer has, as version 0.3.0 wrote them.
    const PROPERTIES: &str = r#"
        "words": {"type": "array", "items": {"type": "string"}},
        "summary": {"type": "string"},
        "findings": {"type": "array", "items": {
            "type": "object",
            "additionalProperties": false,
            "required": ["blocking", "file", "line", "what", "when"],
            "properties": {
                "blocking": {"type": "boolean"},
                "file": {"type": "string"},
                "line": {"type": "integer"},
                "what": {"type": "string"},
                "when": {"type": "string"}
            }
        }}"#;

    /// Compares texts and not values, because the order of the properties matters.
    fn assert_schema(has_judgements: bool, expected: &str) {
        let compact: String = expected.split_whitespace().collect();
        assert_eq!(answer_schema(has_judgements).unwrap(), compact);
    }

    #[test]
    fn the_schema_requires_each_field_and_keeps_the_released_order() {
        let expected = format!(
            r#"{{
                "type": "object",
                "additionalProperties": false,
                "required": ["words", "summary", "findings"],
                "properties": {{ {PROPERTIES} }}
            }}"#
        );
        assert_schema(false, &expected);
    }

    #[test]
    fn judgements_are_required_and_come_first_if_they_are_asked_for() {
        let judgements = r#"
            "judgements": {"type": "array", "items": {
                "type": "object",
                "additionalProperties": false,
                "required": ["id", "holds", "why"],
                "properties": {
                    "id": {"type": "string"},
                    "holds": {"type": "boolean"},
                    "why": {"type": "string"}
                }
            }}"#;
        let expected = format!(
            r#"{{
                "type": "object",
                "additionalProperties": false,
                "required": ["judgements", "words", "summary", "findings"],
                "properties": {{ {judgements}, {PROPERTIES} }}
            }}"#
        );
        assert_schema(true, &expected);
    }
}
