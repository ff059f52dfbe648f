//! `git quorum schema`: the JSON Schema of what commands print with `--json`.

use git_quorum_team::{Code, Retry};
use schemars::SchemaGenerator;
use serde_json::{Map, Value, json};

use crate::cli::table::{self, Data, Examples, Table};
use crate::cli::{CommandResult, Failure, Reply};

/// Print the JSON Schema of what commands print with --json.
///
/// Every command prints one envelope on one line of standard output. Without COMMAND this prints
/// the schema of the envelope; with COMMAND, the envelope with the `data` of that command.
#[derive(Debug, clap::Args)]
pub(crate) struct SchemaArgs {
    /// The command, such as `status` or `charter show`.
    #[arg(value_name = "COMMAND")]
    command: Vec<String>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum schema",
        "The envelope that every command prints with --json.",
    ),
    (
        "git quorum schema status",
        "The same with the data of `git quorum status`.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Map<String, Value>>();

pub(crate) fn run(args: SchemaArgs, table: Table) -> CommandResult {
    let schema = schema_of(&args.command.join(" "), table)?;
    let text = serde_json::to_string_pretty(&schema).unwrap_or_default();
    Reply::new(schema, text)
}

/// The schema of the envelope, with the data of a command if one is named.
fn schema_of(command: &str, table: Table) -> Result<Value, Failure> {
    let mut generator = SchemaGenerator::default();
    let data = if command.is_empty() {
        json!(true)
    } else {
        data_schema(command, table, &mut generator)?
    };
    let mut schema = envelope(data);
    let definitions = generator.take_definitions(true);
    if let Value::Object(fields) = &mut schema {
        fields.insert("$defs".to_owned(), Value::Object(definitions));
    }
    Ok(schema)
}

/// The schema of the data of a command, which is named as on the command line or as in JSON.
fn data_schema(
    command: &str,
    table: Table,
    generator: &mut SchemaGenerator,
) -> Result<Value, Failure> {
    let mut known = Vec::new();
    for located in table::walk(table) {
        let Data::Schema(generate) = located.row.data else {
            continue;
        };
        if located.path == command || located.is_named_in_json(command) {
            return Ok(generate(generator).to_value());
        }
        known.push(located.path);
    }
    known.sort();
    let message = format!("{command:?} is not a command that has a schema.");
    let hint = format!("these have one: {}", known.join(", "));
    Err(Failure::of_code(Code::NotFound, message).hint(hint))
}

fn envelope(data: Value) -> Value {
    let retries = [Retry::Never, Retry::Now, Retry::Later].map(Retry::as_str);
    let notes = json!({
        "type": "array", "items": {"type": "string"},
        "description": "Warnings and remarks. They are also printed to standard error.",
    });
    let next = json!({"type": "string", "description": "The exact next command, if one is due."});
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "What a command of git-quorum prints with --json",
        "oneOf": [
            {
                "type": "object",
                "description": "The command succeeded.",
                "properties": {
                    "ok": {"const": true},
                    "command": {"type": "string"},
                    "data": data,
                    "notes": notes,
                    "hint": {"type": "string", "description": "What to do next, if no single command is due."},
                    "next": next,
                },
                "required": ["ok", "command", "data", "notes"],
                "additionalProperties": false,
            },
            {
                "type": "object",
                "description": "The command failed, or its result is negative. A negative result has the \
                    same data as a positive one; a failure may have details of any form.",
                "properties": {
                    "ok": {"const": false},
                    "command": {"type": "string"},
                    "code": {"type": "string", "description": "See docs/reference/json.md."},
                    "retry": {
                        "enum": retries,
                        "description": "Whether the same request can succeed later.",
                    },
                    "message": {"type": "string", "description": "What happened, and why."},
                    "hint": {"type": "string", "description": "What to do next, in words."},
                    "data": {},
                    "notes": notes,
                    "next": next,
                },
                "required": ["ok", "command", "code", "retry", "message", "hint", "notes"],
                "additionalProperties": false,
            },
        ],
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::commands::Command;
    use crate::cli::table::Commands as _;

    #[test]
    fn every_command_for_programs_has_a_schema() {
        let mut without = Vec::new();
        for command in table::walk(Command::TABLE) {
            let schema = schema_of(&command.path, Command::TABLE).ok();
            if schema.is_none() {
                without.push(command.path);
            }
        }
        assert_eq!(
            without,
            ["team", "charter", "machines", "man", "completions", "hook"]
        );
    }

    #[test]
    fn a_command_has_its_schema_also_under_the_name_that_json_prints() {
        let schema = |name| schema_of(name, Command::TABLE).ok().unwrap();
        assert_eq!(schema("decisions"), schema("questions"));
        assert_eq!(schema("succeed"), schema("switch-ledger"));
    }

    #[test]
    fn an_unknown_command_is_refused() {
        assert!(schema_of("frobnicate", Command::TABLE).is_err());
    }
}
