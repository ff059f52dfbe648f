//! Programs that read JSON go on working: each field that an answer of the last release had is still
//! there, with its type. An answer may have new fields, and a field new words.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};
use testutils::fixtures::released::{LAST_RELEASE, released};
use testutils::world::World;

/// Two versions of the schema of one answer.
struct Versions<'a> {
    old: &'a Value,
    new: &'a Value,
}

/// One form that a value can have: a JSON type, and the schema that describes it. The type is empty
/// if the schema allows every value.
struct Form<'a> {
    kind: &'a str,
    schema: &'a Value,
}

/// Returns the forms that a schema allows. Looks through references and alternatives.
fn forms<'a>(root: &'a Value, schema: &'a Value) -> Vec<Form<'a>> {
    if let Some(reference) = schema["$ref"].as_str() {
        let target = root.pointer(reference.trim_start_matches('#')).unwrap();
        return forms(root, target);
    }
    for alternatives in ["oneOf", "anyOf"] {
        if let Some(list) = schema[alternatives].as_array() {
            return list.iter().flat_map(|each| forms(root, each)).collect();
        }
    }
    match &schema["type"] {
        Value::String(kind) => vec![Form { kind, schema }],
        Value::Array(kinds) => {
            let kinds = kinds.iter().map(|kind| kind.as_str().unwrap());
            kinds.map(|kind| Form { kind, schema }).collect()
        }
        _ => vec![Form { kind: "", schema }],
    }
}

/// Returns the words that a text may consist of. `None` if it is free.
fn words(schema: &Value) -> Option<BTreeSet<String>> {
    if let Some(word) = schema.get("const") {
        return Some(BTreeSet::from([word.to_string()]));
    }
    let list = schema["enum"].as_array()?;
    Some(list.iter().map(Value::to_string).collect())
}

fn properties(schema: &Value) -> Map<String, Value> {
    schema["properties"]
        .as_object()
        .cloned()
        .unwrap_or_default()
}

fn requires(schema: &Value, field: &str) -> bool {
    let required = schema["required"].as_array();
    required.is_some_and(|names| names.iter().any(|name| name == field))
}

impl Versions<'_> {
    /// Returns what a reader of the old values misses in the new ones, a line each.
    fn losses(&self, place: &str, old: &Value, new: &Value) -> Vec<String> {
        let (old_forms, new_forms) = (forms(self.old, old), forms(self.new, new));
        let kinds: BTreeSet<_> = old_forms.iter().map(|form| form.kind).collect();
        let mut lost = vec![];
        if !kinds.contains("") {
            let other = new_forms.iter().filter(|form| !kinds.contains(form.kind));
            lost.extend(other.map(|form| format!("{place} can be of another type: {}", form.kind)));
        }
        for old_form in &old_forms {
            // Of several objects, the most similar one is the successor of the old one.
            let successors = new_forms.iter().filter(|form| form.kind == old_form.kind);
            let losses = successors.map(|form| self.losses_of_form(place, old_form, form));
            match losses.min_by_key(Vec::len) {
                Some(losses) => lost.extend(losses),
                // A value that is never null any more disturbs nobody.
                None if ["", "null"].contains(&old_form.kind) => {}
                None => lost.push(format!("{place} is never of type {}", old_form.kind)),
            }
        }
        lost
    }

    fn losses_of_form(&self, place: &str, old: &Form<'_>, new: &Form<'_>) -> Vec<String> {
        let mut lost = vec![];
        if let (Some(old), Some(new)) = (words(old.schema), words(new.schema)) {
            let gone = old.difference(&new);
            lost.extend(gone.map(|word| format!("{place} is never {word}")));
        }
        let new_properties = properties(new.schema);
        for (name, old_field) in properties(old.schema) {
            let place = format!("{place}.{name}");
            let Some(new_field) = new_properties.get(&name) else {
                lost.push(format!("{place} is gone"));
                continue;
            };
            if requires(old.schema, &name) && !requires(new.schema, &name) {
                lost.push(format!("{place} can be missing"));
            }
            lost.extend(self.losses(&place, &old_field, new_field));
        }
        for rest in ["items", "additionalProperties"] {
            if let (Some(old), Some(new)) = (old.schema.get(rest), new.schema.get(rest)) {
                lost.extend(self.losses(&format!("{place}[]"), old, new));
            }
        }
        lost
    }
}

/// Returns what readers of an answer miss in its new schema.
fn losses(command: &str, old: &Value, new: &Value) -> Vec<String> {
    Versions { old, new }.losses(command, old, new)
}

/// Returns the schema of each command of a release.
fn schemas(release: &str) -> BTreeMap<String, Value> {
    let text = std::fs::read_to_string(released(release, "schema.json")).unwrap();
    serde_json::from_str(&text).unwrap()
}

#[test]
#[ignore = "takes long"]
fn every_answer_still_has_its_old_fields() {
    let world = World::new();
    let mut lost = vec![];
    for (command, old) in schemas(LAST_RELEASE) {
        let output = world
            .command(env!("CARGO_BIN_EXE_git-quorum"), &world.path(""))
            .arg("schema")
            .args(command.split_whitespace())
            .output()
            .unwrap();
        assert!(output.status.success(), "{command} has no schema");
        let new: Value = serde_json::from_slice(&output.stdout).unwrap();
        lost.extend(losses(&command, &old, &new));
    }
    assert!(lost.is_empty(), "\n{}\n", lost.join("\n"));
}

#[test]
fn a_lost_field_or_type_is_noticed_and_a_new_one_is_allowed() {
    let object = |fields: Value, required: Value| {
        let inner =
            serde_json::json!({"type": "object", "properties": fields, "required": required});
        serde_json::json!({"$defs": {"View": inner}, "$ref": "#/$defs/View"})
    };
    let text = serde_json::json!({"type": "string"});
    let old = object(serde_json::json!({"id": text}), serde_json::json!(["id"]));
    for (new, expected) in [
        (serde_json::json!({"id": text, "name": text}), None),
        (serde_json::json!({"name": text}), Some("X.id is gone")),
        (
            serde_json::json!({"id": {"type": ["string", "null"]}}),
            Some("X.id can be of another type: null"),
        ),
        (
            serde_json::json!({"id": {"type": "integer"}}),
            Some("X.id can be of another type: integer"),
        ),
    ] {
        let found = losses("X", &old, &object(new, serde_json::json!(["id"])));
        assert_eq!(found.first().map(String::as_str), expected);
    }
    let optional = object(serde_json::json!({"id": text}), serde_json::json!([]));
    assert_eq!(losses("X", &old, &optional), ["X.id can be missing"]);
    let states = |names: &[&str]| serde_json::json!({"type": "string", "enum": names});
    assert!(losses("X", &states(&["open"]), &states(&["open", "late"])).is_empty());
    let renamed = losses("X", &states(&["open"]), &states(&["waiting"]));
    assert_eq!(renamed, ["X is never \"open\""]);
}
