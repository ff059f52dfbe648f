//! Entries that break a rule of version 2: versions that do not fit, workflows and comments.

use git_quorum_core::ledger::Payload;
use serde_json::{Value, json};

use super::invalid::Cases;
use super::invalid::Stock::Accepts;

const GENESIS: &str = "version-2-genesis";
const PROPOSE: &str = "version-2-propose-charter";
const COMMENT: &str = "version-2-comment";

pub fn add(cases: &mut Cases<'_>) {
    add_workflows(cases);
    add_merge_checks(cases);
    add_fields(cases);
    add_places(cases);
}

/// Adds a valid entry of Alice again, with another value at a JSON pointer.
pub fn add_edited(cases: &mut Cases<'_>, of: &str, name: &str, pointer: &str, value: Value) {
    let (valid, why) = (cases.valid, format!("{of} with another value at {pointer}"));
    let craft = valid.craft(of);
    let mut payload: Value = serde_json::from_str(&craft.json()).unwrap();
    *payload.pointer_mut(pointer).unwrap() = value;
    let raw = craft.payload(&payload.to_string()).sign("alice");
    match valid.get(of).context.last() {
        Some(parent) => cases.add_after(&[parent], name, Accepts, &why, raw),
        None => cases.add_genesis(name, Accepts, &why, raw),
    }
}

fn add_workflows(cases: &mut Cases<'_>) {
    let many: Vec<_> = (0..65).map(|n| format!("{n:02}")).collect();
    let step = json!({"after": [], "answer": true, "name": "design", "run": null});
    let short = json!({"after": [], "answer": true, "name": "design"});
    for (name, pointer, value) in [
        ("null", "", json!(null)),
        ("field-missing", "/steps/0", short),
        ("too-many-lines", "/lines", json!(many)),
        ("lines-unsorted", "/lines", json!(["b", "a"])),
        ("no-pattern", "/lines", json!(["!a"])),
        ("name-twice", "/review_after", json!(["tests", "tests"])),
        ("review-after-unknown", "/review_after", json!(["lint"])),
        ("step-twice", "/steps/1", step),
        ("step-unknown", "/steps/1/name", json!("lint")),
        ("after-unknown", "/steps/0/after", json!(["lint"])),
        ("empty-step", "/steps/1/run", json!(null)),
        ("after-itself", "/steps/0/after", json!(["design"])),
        ("circle", "/steps/1/after", json!(["design"])),
        ("answer-of-check", "/steps/1/answer", json!(true)),
        ("run-of-requirement", "/steps/0/run", json!("true")),
        ("run-empty", "/steps/1/run", json!("")),
        ("run-long", "/steps/1/run", json!("é".repeat(500) + "e")),
        ("run-control", "/steps/1/run", json!("a\u{85}b")),
    ] {
        let name = format!("BAD_JSON-workflow-{name}");
        add_edited(
            cases,
            GENESIS,
            &name,
            &format!("/charter/workflow{pointer}"),
            value,
        );
    }
    let name = "BAD_JSON-workflow-answer-for-charter";
    add_edited(
        cases,
        GENESIS,
        name,
        "/charter/rules/requirements/0/charter",
        json!(true),
    );
}

fn add_merge_checks(cases: &mut Cases<'_>) {
    for (name, pointer, value) in [
        ("no-carry-over", "carry_over", json!(false)),
        ("by-author", "checks/0/not_author", json!(false)),
        ("by-f-voters", "checks/0/count", json!(1)),
        ("some-paths", "checks/0/paths", json!(["/src/"])),
        ("some-refs", "checks/0/refs", json!(["refs/heads/main"])),
    ] {
        let name = format!("BAD_JSON-merge-check-{name}");
        add_edited(
            cases,
            GENESIS,
            &name,
            &format!("/charter/rules/{pointer}"),
            value,
        );
    }
}

fn add_fields(cases: &mut Cases<'_>) {
    let (version, text) = ("/statements/0/charter/v", "/statements/0/text");
    for (of, name, pointer, value) in [
        (GENESIS, "BAD_JSON-genesis-below-charter", "/v", json!(1)),
        ("genesis", "BAD_JSON-genesis-above-charter", "/v", json!(2)),
        (PROPOSE, "BAD_JSON-workflow-in-version-1", version, json!(1)),
        (
            PROPOSE,
            "BAD_JSON-workflow-missing",
            "/statements/0/charter",
            without_workflow(),
        ),
        (COMMENT, "BAD_JSON-comment-in-version-1", "/v", json!(1)),
        (COMMENT, "BAD_TEXT-comment-empty", text, json!("")),
        (COMMENT, "BAD_TEXT-comment-control", text, json!("\r")),
    ] {
        add_edited(cases, of, name, pointer, value);
    }
}

fn without_workflow() -> Value {
    let mut charter = json!(testutils::lab::charter(&["alice"]));
    charter["v"] = json!(2);
    charter
}

fn add_places(cases: &mut Cases<'_>) {
    let (first, upgrade, more) = ("upgrade-genesis", "upgrade-propose", "upgrade-and-more");
    for (name, v, charter, parent) in [
        ("UNKNOWN_CHARTER-lower-version", 2, first, upgrade),
        ("UNKNOWN_CHARTER-higher-version", 1, upgrade, upgrade),
        ("UNKNOWN_CHARTER-no-upgrade", 2, more, upgrade),
        ("BAD_PARENT-higher-version", 1, first, "upgrade-too-early"),
    ] {
        let parents = [more, parent];
        let payload = Payload {
            v,
            ..cases.valid.payload("bob", charter, &parents, vec![])
        };
        let why = format!("an entry of version {v} under {charter}, which builds on {parent}");
        cases.add_payload(&parents, name, &why, &payload);
    }
}
