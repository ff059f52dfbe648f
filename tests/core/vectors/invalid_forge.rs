//! Entries that break a rule of format version 4: `forge`, and the five statements about it.

use git_quorum_core::ledger::limits;
use serde_json::{Value, json};
use testutils::lab::forge::{START, commit, main_branch};
use testutils::lab::{approve, charter, in_version_3};

use super::invalid::Cases;
use super::invalid::Stock::Accepts;
use super::valid_forge::{GENESIS, PROPOSE, accounts, branches, first_charter};

/// The names of valid entries with one statement of each kind, without `version-4-`.
const KINDS: [&str; 5] = ["request", "tip", "revoke", "receipt", "range"];

pub fn add(cases: &mut Cases<'_>) {
    add_versions(cases);
    add_branches(cases);
    add_accounts(cases);
    add_fields(cases);
    add_values(cases);
    add_objects(cases);
    add_misplaced_requests(cases);
    add_subject_lines(cases);
}

/// Returns the payload of a valid entry.
fn payload_of(cases: &Cases<'_>, of: &str) -> Value {
    serde_json::from_str(&cases.valid.craft(of).json()).unwrap()
}

/// Adds a valid entry again, with other values at these JSON pointers.
fn add_case(cases: &mut Cases<'_>, of: &str, (code, name): (&str, &str), edits: &[(&str, Value)]) {
    let mut payload = payload_of(cases, of);
    for (pointer, value) in edits {
        *payload.pointer_mut(pointer).unwrap() = value.clone();
    }
    let craft = cases.valid.craft(of).payload(&payload.to_string());
    let raw = craft.sign("alice");
    let why = format!("{of} with this defect: {}", name.replace('-', " "));
    let name = format!("{code}-version-4-{name}");
    let valid = cases.valid;
    match valid.get(of).context.last() {
        Some(parent) => cases.add_after(&[parent], &name, Accepts, &why, raw),
        None => cases.add_genesis(&name, Accepts, &why, raw),
    }
}

fn add_bad_charter(cases: &mut Cases<'_>, name: &str, pointer: &str, value: Value) {
    let edits = [
        ("/charter/protect", json!(["refs/heads/*", "refs/tags/*"])),
        (pointer, value),
    ];
    add_case(cases, GENESIS, ("BAD_JSON", name), &edits);
}

fn add_versions(cases: &mut Cases<'_>) {
    for kind in KINDS {
        let name = format!("{kind}-in-version-3");
        let of = format!("version-4-{kind}");
        add_case(cases, &of, ("BAD_JSON", &name), &[("/v", json!(3))]);
    }
    let three = json!(in_version_3(&charter(&["alice"])));
    for (name, forge) in [
        (
            "forge-in-version-3",
            json!({"accounts": [], "branches": []}),
        ),
        ("null-forge-in-version-3", json!(null)),
    ] {
        let mut early = three.clone();
        early["forge"] = forge;
        let edits = [("/v", json!(3)), ("/charter", early)];
        add_case(cases, GENESIS, ("BAD_JSON", name), &edits);
    }
    let mut without = json!(first_charter());
    without.as_object_mut().unwrap().remove("forge");
    add_bad_charter(cases, "forge-missing", "/charter", without);
    for (name, forge) in [
        ("forge-null", json!(null)),
        ("forge-array", json!([[], []])),
        ("forge-without-accounts", json!({"branches": []})),
        ("forge-without-branches", json!({"accounts": []})),
        (
            "forge-unknown-field",
            json!({"accounts": [], "branches": [], "url": ""}),
        ),
    ] {
        add_bad_charter(cases, name, "/charter/forge", forge);
    }
}

fn add_branches(cases: &mut Cases<'_>) {
    let branch = |name: &str| json!({"ref": name, "start": commit(START)});
    let starting = |start: Value| json!([{"ref": main_branch(), "start": start}]);
    let [a, b] = ["refs/heads/a", "refs/heads/b"].map(branch);
    for (name, value) in [
        ("branch-is-pattern", json!([branch("refs/heads/*")])),
        ("branch-is-tag", json!([branch("refs/tags/v1")])),
        ("branch-twice", json!([a, a])),
        ("branches-unsorted", json!([b, a])),
        ("too-many-branches", branches(65)),
        ("start-zeros", starting(json!(commit(0)))),
        ("start-short", starting(json!("abcdef"))),
        ("start-null", starting(json!(null))),
    ] {
        add_bad_charter(cases, name, "/charter/forge/branches", value);
    }
    let others = json!(["refs/heads/other"]);
    add_bad_charter(cases, "branch-unprotected", "/charter/protect", others);
}

fn add_accounts(cases: &mut Cases<'_>) {
    let of_alice = |account: &str| json!({"account": account, "member": "alice"});
    for (name, value) in [
        (
            "account-of-no-member",
            json!([{"account": "1", "member": "mallory"}]),
        ),
        ("account-twice", json!(["1", "1"].map(of_alice))),
        (
            "accounts-sorted-as-numbers",
            json!(["9", "10"].map(of_alice)),
        ),
        ("too-many-accounts", accounts(257)),
        ("account-empty", json!([of_alice("")])),
        ("account-long", json!([of_alice(&"a".repeat(65))])),
        ("account-with-brackets", json!([of_alice("app[bot]")])),
    ] {
        add_bad_charter(cases, name, "/charter/forge/accounts", value);
    }
}

/// Leaves out each field that may be `null`, and adds a field to each kind.
fn add_fields(cases: &mut Cases<'_>) {
    for (of, index, field) in [
        ("propose", 1, "proposal"),
        ("plain-tip", 0, "proposal"),
        ("plain-tip", 0, "head"),
        ("starting-point", 0, "from"),
        ("standing-rule", 0, "to"),
    ] {
        let name = format!("{of}-without-{field}");
        let of = format!("version-4-{of}");
        let mut statements = payload_of(cases, &of)["statements"].take();
        statements[index].as_object_mut().unwrap().remove(field);
        add_case(
            cases,
            &of,
            ("BAD_JSON", &name),
            &[("/statements", statements)],
        );
    }
    for kind in KINDS {
        let name = format!("{kind}-with-unknown-field");
        let of = format!("version-4-{kind}");
        let mut statements = payload_of(cases, &of)["statements"].take();
        statements[0]["time"] = json!(1);
        add_case(
            cases,
            &of,
            ("BAD_JSON", &name),
            &[("/statements", statements)],
        );
    }
}

fn add_values(cases: &mut Cases<'_>) {
    let [one, two] = ["1", "2"].map(|digit| digit.repeat(64));
    let paths: Vec<_> = (0..65).map(|n| format!("{n:02}")).collect();
    let long_login = "a".repeat(limits::TITLE_BYTES + 1);
    let long_url = "a".repeat(limits::EVIDENCE_BYTES + 1);
    let mut add = |code: &str, of: &str, name: &str, field: &str, value: Value| {
        let edits = [(&*format!("/statements/0/{field}"), value)];
        let name = format!("{of}-{name}");
        add_case(cases, &format!("version-4-{of}"), (code, &name), &edits);
    };
    for (of, name, field, value) in [
        ("request", "account-empty", "account", json!("")),
        ("request", "number-text", "number", json!("18")),
        ("tip", "ref-is-pattern", "ref", json!("refs/heads/*")),
        ("tip", "author-short", "head/authors", json!([commit(1)])),
        ("revoke", "veto-number", "veto", json!(0)),
        ("revoke", "proposal-null", "proposal", json!(null)),
        ("receipt", "before-null", "before", json!(null)),
        ("range", "no-pattern", "paths", json!(["!a"])),
    ] {
        add("BAD_JSON", of, name, field, value);
    }
    for (of, name, field, value) in [
        ("request", "number-0", "number", json!(0)),
        ("tip", "257-authors", "head/authors", json!(vec![&one; 257])),
        ("standing-rule", "65-paths", "paths", json!(paths)),
    ] {
        add("LIMIT_EXCEEDED", of, name, field, value);
    }
    for (of, name, field, value) in [
        ("request", "login-with-line-break", "login", "a\nb"),
        ("request", "login-long", "login", &long_login),
        ("request", "url-empty", "url", ""),
        ("request", "url-long", "url", &long_url),
        ("revoke", "text-control", "text", "\r"),
        ("range", "text-control", "text", "\r"),
    ] {
        add("BAD_TEXT", of, name, field, json!(value));
    }
    for (of, name, field, value) in [
        (
            "receipt",
            "before-equals-after",
            "after",
            json!(commit(START)),
        ),
        ("tip", "authors-unsorted", "head/authors", json!([two, one])),
        ("tip", "head-without-proposal", "proposal", json!(null)),
        ("tip", "proposal-without-head", "head", json!(null)),
        ("standing-rule", "without-paths", "paths", json!([])),
        (
            "standing-rule",
            "paths-unsorted",
            "paths",
            json!(["b", "a"]),
        ),
        (
            "standing-rule",
            "paths-repeated",
            "paths",
            json!(["a", "a"]),
        ),
        ("starting-point", "with-paths", "paths", json!(["a"])),
        ("starting-point", "from-and-to-null", "to", json!(null)),
    ] {
        add("BAD_STATEMENT", of, name, field, value);
    }
}

/// Puts zeros, and an id of the other format, into each field that names an object.
fn add_objects(cases: &mut Cases<'_>) {
    for (kind, field) in [
        ("tip", "commit"),
        ("tip", "head/commit"),
        ("tip", "head/tree"),
        ("revoke", "commit"),
        ("receipt", "before"),
        ("receipt", "after"),
        ("range", "from"),
        ("range", "to"),
    ] {
        for (code, defect, id) in [
            ("BAD_STATEMENT", "zeros", "0".repeat(40)),
            ("WRONG_OBJECT_FORMAT", "64-digits", "1".repeat(64)),
        ] {
            let name = format!("{kind}-{}-{defect}", field.replace('/', "-"));
            let edits = [(&*format!("/statements/0/{field}"), json!(id))];
            add_case(cases, &format!("version-4-{kind}"), (code, &name), &edits);
        }
    }
}

fn add_misplaced_requests(cases: &mut Cases<'_>) {
    let said = payload_of(cases, PROPOSE)["statements"].take();
    let [propose, request] = [&said[0], &said[1]];
    let review = approve(cases.valid.id(GENESIS));
    let charter = &payload_of(cases, "version-4-limit-charter")["statements"][0];
    for (name, statements) in [
        ("request-alone", json!([request])),
        ("request-repeated", json!([propose, request, request])),
        ("request-in-third-place", json!([propose, review, request])),
        ("request-after-review", json!([review, request])),
        ("request-after-charter", json!([charter, request])),
    ] {
        let edits = [("/statements", statements)];
        add_case(cases, PROPOSE, ("BAD_STATEMENT", name), &edits);
    }
}

fn add_subject_lines(cases: &mut Cases<'_>) {
    let raw = cases.valid.craft("version-4-veto").say("veto ", "revoke ");
    cases.add_after(
        &["version-4-precommit"],
        "BAD_SUBJECT_LINE-version-4-veto",
        Accepts,
        "the subject line calls a veto a revocation",
        raw.sign("alice"),
    );
}
