//! JSON Schemas of codes and bounded lists.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};

use crate::code::Code;
use crate::list::Bounded;

impl JsonSchema for Code {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Code".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let names: Vec<_> = Code::ALL.iter().map(|code| code.as_str()).collect();
        json_schema!({
            "type": "string",
            "enum": names,
            "description": "Why a result is not a plain success.",
        })
    }
}

impl<T: JsonSchema> JsonSchema for Bounded<T> {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        format!("ListOf{}", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let item = generator.subschema_for::<T>();
        json_schema!({
            "type": "object",
            "description": "The first items of a list, and how many more there are.",
            "properties": {
                "shown": {"type": "array", "items": item},
                "more": {"type": "integer", "minimum": 0},
            },
            "required": ["shown", "more"],
            "additionalProperties": false,
        })
    }
}
