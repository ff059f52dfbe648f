//! The parameters of a tool: their JSON Schema, and how their values become a command line.
//!
//! A value never becomes an option. It follows its option after `=`, or it is one of a fixed set,
//! or it does not start with a hyphen. `--` cannot serve here: `check` runs the words after it.

use rmcp::model::JsonObject;
use serde_json::{Value, json};

/// The largest number of seconds that a caller may name.
pub(crate) const MAX_SECONDS: u64 = 3600;

/// What a value is, and its form on the command line.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Kind {
    /// A string, as `VALUE`.
    Operand,
    /// A string, as `--NAME=VALUE`.
    Text,
    /// A list of strings, each as `--NAME=VALUE`.
    Texts,
    /// A list of strings `ID: TEXT`, each as `--NAME ID TEXT`.
    TextsById,
    /// A whole number, as `--NAME=VALUE`.
    Seconds,
    /// The number of a page of the output. The command does not get it.
    PageNumber,
    /// A boolean, as `--NAME` or nothing.
    Flag,
    /// One of these strings, as `--VALUE`.
    Choice(&'static [&'static str]),
}

#[derive(Debug)]
pub(crate) struct Parameter {
    pub name: &'static str,
    kind: Kind,
    description: &'static str,
    is_required: bool,
}

/// Why the arguments of a call are refused.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BadArgument {
    #[error("This tool has no argument {name:?}. It takes: {known}.")]
    Unknown { name: String, known: String },
    #[error("The argument {:?} is missing. It must be {}.", .0.name, .0.kind.expected())]
    Missing(&'static Parameter),
    #[error("The argument {:?} must be {}.", .0.name, .0.kind.expected())]
    Invalid(&'static Parameter),
}

pub(crate) const fn required(
    name: &'static str,
    kind: Kind,
    description: &'static str,
) -> Parameter {
    Parameter {
        name,
        kind,
        description,
        is_required: true,
    }
}

pub(crate) const fn optional(
    name: &'static str,
    kind: Kind,
    description: &'static str,
) -> Parameter {
    Parameter {
        name,
        kind,
        description,
        is_required: false,
    }
}

/// Returns the JSON Schema of the arguments.
pub(crate) fn schema(parameters: &[Parameter]) -> JsonObject {
    let mut properties = JsonObject::new();
    let mut required = Vec::new();
    for parameter in parameters {
        properties.insert(parameter.name.into(), parameter.schema());
        if parameter.is_required {
            required.push(parameter.name);
        }
    }
    rmcp::model::object(json!({
        "type": "object",
        "properties": properties,
        "required": required,
        "additionalProperties": false,
    }))
}

/// Returns the arguments without the optional ones that are empty. Some models fill in every
/// argument, and send `""` or `[""]` for those that they do not need.
pub(crate) fn without_empty(parameters: &[Parameter], arguments: &JsonObject) -> JsonObject {
    let mut given = arguments.clone();
    for parameter in parameters {
        if !parameter.is_required && given.get(parameter.name).is_some_and(is_empty) {
            given.remove(parameter.name);
        }
    }
    given
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.iter().all(is_empty),
        Value::Bool(_) | Value::Number(_) | Value::Object(_) => false,
    }
}

/// Returns the words that follow the name of the command.
pub(crate) fn words(
    parameters: &'static [Parameter],
    arguments: &JsonObject,
) -> Result<Vec<String>, BadArgument> {
    let known: Vec<_> = parameters.iter().map(|parameter| parameter.name).collect();
    if let Some(name) = arguments
        .keys()
        .find(|name| !known.contains(&name.as_str()))
    {
        return Err(BadArgument::Unknown {
            name: name.clone(),
            known: known.join(", "),
        });
    }
    let mut words = Vec::new();
    let mut absent_operand = None;
    for parameter in parameters {
        let is_operand = matches!(parameter.kind, Kind::Operand);
        let value = arguments.get(parameter.name).unwrap_or(&Value::Null);
        match (value, absent_operand) {
            (Value::Null, _) if parameter.is_required => {
                return Err(BadArgument::Missing(parameter));
            }
            (Value::Null, None) if is_operand => absent_operand = Some(parameter),
            (Value::Null, _) => {}
            // The command would take this operand for the absent one.
            (_, Some(absent)) if is_operand => return Err(BadArgument::Missing(absent)),
            _ => words.extend(
                parameter
                    .words(value)
                    .ok_or(BadArgument::Invalid(parameter))?,
            ),
        }
    }
    Ok(words)
}

impl Parameter {
    fn schema(&self) -> Value {
        let mut schema = rmcp::model::object(match self.kind {
            Kind::Operand | Kind::Text => json!({"type": "string"}),
            Kind::Texts | Kind::TextsById => json!({"type": "array", "items": {"type": "string"}}),
            Kind::Seconds => json!({"type": "integer", "minimum": 0, "maximum": MAX_SECONDS}),
            Kind::PageNumber => json!({"type": "integer", "minimum": 1}),
            Kind::Flag => json!({"type": "boolean"}),
            Kind::Choice(choices) => json!({"type": "string", "enum": choices}),
        });
        schema.insert("description".into(), self.description.into());
        schema.into()
    }

    /// Returns `None` if the value is not of this parameter's kind.
    fn words(&self, value: &Value) -> Option<Vec<String>> {
        let name = self.name;
        let word = match (self.kind, value) {
            (Kind::Operand, Value::String(text)) if !text.starts_with('-') => text.clone(),
            (Kind::Text, Value::String(text)) => format!("--{name}={text}"),
            (Kind::Texts, Value::Array(items)) => {
                return items
                    .iter()
                    .map(|item| Some(format!("--{name}={}", item.as_str()?)))
                    .collect();
            }
            (Kind::TextsById, Value::Array(items)) => {
                let mut words = Vec::new();
                for item in items {
                    let (id, text) = item.as_str()?.split_once(':')?;
                    if id.starts_with('-') {
                        return None;
                    }
                    // The command trims the text, and the space keeps it from being an option.
                    words.extend([format!("--{name}"), id.to_owned(), format!(" {text}")]);
                }
                return Some(words);
            }
            (Kind::Seconds, Value::Number(seconds)) if seconds.as_u64()? <= MAX_SECONDS => {
                format!("--{name}={seconds}")
            }
            (Kind::PageNumber, Value::Number(number)) if number.as_u64()? > 0 => {
                return Some(Vec::new());
            }
            (Kind::Flag, Value::Bool(true)) => format!("--{name}"),
            (Kind::Flag, Value::Bool(false)) => return Some(Vec::new()),
            (Kind::Choice(choices), Value::String(text)) if choices.contains(&text.as_str()) => {
                format!("--{text}")
            }
            _ => return None,
        };
        Some(vec![word])
    }
}

impl Kind {
    fn expected(self) -> String {
        match self {
            Self::Operand => "a string that does not start with a hyphen".into(),
            Self::Text => "a string".into(),
            Self::Texts => "a list of strings".into(),
            Self::TextsById => "a list of strings, each 'ID: text'".into(),
            Self::Seconds => format!("a whole number from 0 to {MAX_SECONDS}"),
            Self::PageNumber => "a whole number from 1".into(),
            Self::Flag => "true or false".into(),
            Self::Choice(choices) => format!("one of: {}", choices.join(", ")),
        }
    }
}
