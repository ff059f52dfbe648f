//! Checks calls against the extract of GitHub's OpenAPI description that `openapi/extract` writes.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, Mutex};

use serde_json::{Value, json};

use crate::schema::Schema;

static EXTRACT: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(include_str!("openapi/extract.json")).unwrap());

/// Compiled schemas by their text.
static VALIDATORS: Mutex<BTreeMap<String, Arc<Schema>>> = Mutex::new(BTreeMap::new());

/// The failures that GitHub documents for the whole API, and not for each operation.
const GENERAL_FAILURES: [u16; 6] = [401, 403, 404, 429, 500, 502];

/// A request that matches the description.
#[derive(Debug)]
pub struct Call {
    /// The id of the operation, such as `pulls/list`.
    pub operation: &'static str,
    /// The decoded parameters of the path and of the query.
    pub parameters: BTreeMap<String, String>,
    pub body: Value,
}

impl Call {
    /// Finds the operation of a request, and checks the parameters and the body.
    pub fn parse(method: &str, target: &str, body: Value) -> Result<Self, String> {
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        let (name, operation, mut parameters) =
            route(method, path).ok_or("there is no such operation")?;
        for (key, value) in &parameters {
            check_parameter(&operation["parameters"]["path"], key, value)?;
        }
        for pair in query.split_terminator('&') {
            let (key, value) = pair.split_once('=').ok_or("a parameter has no value")?;
            check_parameter(&operation["parameters"]["query"], key, &decode(value))?;
            parameters.insert(key.to_owned(), decode(value));
        }
        check(&operation["body"], &body)?;
        Ok(Self {
            operation: name,
            parameters,
            body,
        })
    }

    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.parameters.get(name).map(String::as_str)
    }

    /// Adds the required fields that the body of a response lacks, and checks the result.
    pub fn complete_response(&self, status: u16, body: &mut Value) -> Result<(), String> {
        let general = json!({ "$ref": "#/definitions/basic-error" });
        let responses = &EXTRACT["operations"][self.operation]["responses"];
        let schema = match responses.get(status.to_string()) {
            // The description lists some failures without their body.
            Some(Value::Null) if status >= 400 => &general,
            Some(schema) => schema,
            None if GENERAL_FAILURES.contains(&status) => &general,
            None => return Err(format!("the operation has no status {status}")),
        };
        complete(schema, body);
        check(schema, body)
    }
}

type Route = (&'static str, &'static Value, BTreeMap<String, String>);

fn route(method: &str, path: &str) -> Option<Route> {
    let operations = EXTRACT["operations"].as_object().unwrap();
    operations.iter().find_map(|(name, operation)| {
        let parameters = match_path(operation["path"].as_str().unwrap(), path)?;
        (operation["method"] == method).then_some((name.as_str(), operation, parameters))
    })
}

fn match_path(template: &str, path: &str) -> Option<BTreeMap<String, String>> {
    let patterns: Vec<&str> = template.split('/').collect();
    // Only a ref at the end of a path may contain slashes.
    let segments: Vec<&str> = if template.ends_with("{ref}") {
        path.splitn(patterns.len(), '/').collect()
    } else {
        path.split('/').collect()
    };
    if segments.len() != patterns.len() {
        return None;
    }
    let mut parameters = BTreeMap::new();
    for (pattern, segment) in patterns.into_iter().zip(segments) {
        if pattern.starts_with('{') {
            parameters.insert(pattern.trim_matches(['{', '}']).to_owned(), decode(segment));
        } else if pattern != segment {
            return None;
        }
    }
    Some(parameters)
}

fn decode(text: &str) -> String {
    let mut parts = text.split('%');
    let mut bytes = parts.next().unwrap().as_bytes().to_vec();
    for part in parts {
        bytes.push(u8::from_str_radix(&part[..2], 16).unwrap());
        bytes.extend(part[2..].bytes());
    }
    String::from_utf8(bytes).unwrap()
}

fn check_parameter(schemas: &Value, name: &str, text: &str) -> Result<(), String> {
    let Some(schema) = schemas.get(name) else {
        return Err(format!("there is no parameter {name}"));
    };
    let value = match text.parse() {
        Ok(value) if schema["type"] != "string" => value,
        _ => json!(text),
    };
    check(schema, &value)
}

/// Validates a value. A null schema demands that there is no value.
fn check(schema: &Value, value: &Value) -> Result<(), String> {
    if schema.is_null() && value.is_null() {
        return Ok(());
    }
    if schema.is_null() {
        return Err("there must be no body".to_owned());
    }
    validator(schema).check(value)
}

fn validator(schema: &Value) -> Arc<Schema> {
    let mut validators = VALIDATORS.lock().unwrap();
    let validator = validators.entry(schema.to_string()).or_insert_with(|| {
        Arc::new(Schema::new(&json!({
            "$schema": "http://json-schema.org/draft-07/schema#",
            "allOf": [schema],
            "definitions": EXTRACT["definitions"],
        })))
    });
    validator.clone()
}

fn resolve(schema: &Value) -> &Value {
    match schema["$ref"].as_str() {
        Some(link) => resolve(EXTRACT.pointer(&link[1..]).unwrap()),
        None => schema,
    }
}

/// Adds placeholders for required fields. It changes nothing that the value already has.
fn complete(schema: &Value, value: &mut Value) {
    let schema = resolve(schema);
    if let Some(alternatives) = schema["anyOf"].as_array() {
        if let Some(alternative) = alternatives.iter().find(|one| describes(one, value)) {
            complete(alternative, value);
        }
    } else if let Some(items) = value.as_array_mut() {
        for item in items {
            complete(&schema["items"], item);
        }
    } else if let Some(fields) = value.as_object_mut() {
        for name in schema["required"].as_array().into_iter().flatten() {
            let name = name.as_str().unwrap();
            let field = &schema["properties"][name];
            fields.entry(name).or_insert_with(|| placeholder(field));
        }
        for (name, field) in fields {
            complete(&schema["properties"][name], field);
        }
    }
}

/// Returns whether the value is an object whose fields and tags fit the schema.
fn describes(schema: &Value, value: &Value) -> bool {
    let schema = resolve(schema);
    if let Some(alternatives) = schema["anyOf"].as_array() {
        return alternatives.iter().any(|one| describes(one, value));
    }
    let Some(fields) = value.as_object() else {
        return false;
    };
    fields.iter().all(|(name, field)| {
        let property = &schema["properties"][name];
        let tags = property["enum"].as_array();
        !property.is_null() && tags.is_none_or(|tags| tags.contains(field))
    })
}

fn placeholder(schema: &Value) -> Value {
    let schema = resolve(schema);
    if let Some(first) = schema["anyOf"].get(0) {
        return placeholder(first);
    }
    if let Some(first) = schema["enum"].get(0) {
        return first.clone();
    }
    match schema["type"].as_str() {
        Some("string") => json!(""),
        Some("integer" | "number") => json!(schema["minimum"].as_u64().unwrap_or(0)),
        Some("boolean") => json!(false),
        Some("array") => json!([]),
        Some("object") => json!({}),
        _ => Value::Null,
    }
}

#[test]
#[cfg_attr(not(feature = "schemas"), ignore = "needs the feature `schemas`")]
fn a_request_that_departs_from_the_description_is_refused() {
    let merge = "/repos/o/r/pulls/1/merge";
    assert!(Call::parse("PUT", merge, json!({ "sha": "a" })).is_ok());
    let wrong = [
        ("POST", merge, json!({})),
        ("PUT", "/repos/o/r/pull/1/merge", json!({})),
        ("PUT", "/repos/o/r/pulls/one/merge", json!({})),
        ("PUT", merge, json!({ "head": "a" })),
        ("PUT", merge, json!({ "merge_method": "fast-forward" })),
        ("POST", "/repos/o/r/statuses/a", json!({})),
        ("GET", "/repos/o/r/pulls?limit=1", Value::Null),
        ("GET", "/repos/o/r/pulls?state=merged", Value::Null),
        ("GET", "/repos/o/r/pulls", json!({})),
    ];
    for (method, target, body) in wrong {
        let call = Call::parse(method, target, body);
        assert!(call.is_err(), "{call:?}");
    }
}

#[test]
#[cfg_attr(not(feature = "schemas"), ignore = "needs the feature `schemas`")]
fn a_response_that_departs_from_the_description_is_refused() {
    let call = Call::parse("GET", "/repos/o/r/pulls/1", Value::Null).unwrap();
    let good = call.complete_response(200, &mut json!({ "draft": true }));
    assert_eq!(good, Ok(()));
    let wrong = [
        (200, json!({ "is_draft": true })),
        (200, json!({ "number": "1" })),
        (200, json!({ "title": null })),
        (200, json!({ "head": { "repo": { "key": 1 } } })),
        (201, json!({})),
    ];
    for (status, mut body) in wrong {
        assert!(call.complete_response(status, &mut body).is_err(), "{body}");
    }
}
