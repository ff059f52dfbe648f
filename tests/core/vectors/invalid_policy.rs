//! Entries that break a rule of format version 3: policies, overrides and overrulings.

use git_quorum_core::ledger::Payload;
use serde_json::{Value, json};
use testutils::lab::{charter, in_version_3};

use super::invalid::Cases;
use super::invalid::Stock::Accepts;
use super::invalid_version::add_edited;

const GENESIS: &str = "version-3-genesis";
const PROPOSE: &str = "version-3-propose-charter";
const OVERRIDE: &str = "version-3-override";
const OVERRULE: &str = "version-3-overrule";

pub fn add(cases: &mut Cases<'_>) {
    add_policies(cases);
    add_guards(cases);
    add_versions(cases);
    add_amendments(cases);
    add_places(cases);
}

fn add_bad_json(cases: &mut Cases<'_>, of: &str, name: &str, pointer: &str, value: Value) {
    let name = format!("BAD_JSON-version-3-{name}");
    add_edited(cases, of, &name, pointer, value);
}

/// Edits the proposed charter. It has no requirement that needs its policy.
fn add_policies(cases: &mut Cases<'_>) {
    let mut add = |name: &str, pointer: &str, value| {
        let pointer = format!("/statements/0/charter/policy{pointer}");
        add_bad_json(cases, PROPOSE, &format!("policy-{name}"), &pointer, value);
    };
    let plain = json!(in_version_3(&charter(&["alice"])).policy());
    let mut more = plain.clone();
    more["squash"] = json!(true);
    for (name, pointer, value) in [
        ("null", "", json!(null)),
        ("array", "", json!(["merges", [], [], false, null])),
        ("unknown-field", "", more),
        ("history-unknown", "/history", json!("rebase")),
        ("history-object", "/history", json!({"linear": null})),
        ("objections-number", "/objections", json!(1)),
        ("override-text", "/override", json!("alice")),
        ("override-empty", "/override", json!({})),
        (
            "override-twice",
            "/override",
            json!({"kind": "agent", "member": "alice"}),
        ),
        (
            "override-no-member",
            "/override",
            json!({"member": "mallory"}),
        ),
        ("override-no-role", "/override", json!({"role": "lead"})),
        ("override-no-kind", "/override", json!({"kind": "human"})),
    ] {
        add(name, pointer, value);
    }
    for field in plain.as_object().unwrap().keys() {
        let mut less = plain.clone();
        less.as_object_mut().unwrap().remove(field);
        add(&format!("without-{}", field.replace('_', "-")), "", less);
    }
    let many: Vec<_> = (0..65).map(|n| format!("{n:02}")).collect();
    for (field, pointer) in [("lines-except", "/lines_except"), ("lists", "/lists")] {
        for (name, value) in [
            ("too-many", json!(many)),
            ("unsorted", json!(["b", "a"])),
            ("repeated", json!(["a", "a"])),
            ("no-pattern", json!(["!a"])),
        ] {
            add(&format!("{field}-{name}"), pointer, value);
        }
    }
}

/// In the genesis, one holder of `override` guards the charter.
fn add_guards(cases: &mut Cases<'_>) {
    let (holders, guard) = ("/charter/policy/override", "/charter/rules/requirements/0");
    for (name, pointer, value) in [
        ("guard-without-override", holders, json!(null)),
        ("guard-by-other-words", holders, json!({"kind": "agent"})),
        ("guard-count", &format!("{guard}/count"), json!(2)),
        (
            "guard-not-author",
            &format!("{guard}/not_author"),
            json!(true),
        ),
    ] {
        add_bad_json(cases, GENESIS, name, pointer, value);
    }
}

fn add_versions(cases: &mut Cases<'_>) {
    let one = charter(&["alice"]);
    let three = json!(in_version_3(&one));
    for (version, older) in [(1, json!(one)), (2, json!(one.upgraded()))] {
        for (name, policy) in [
            ("policy", three["policy"].clone()),
            ("null-policy", json!(null)),
        ] {
            let mut charter = older.clone();
            charter["policy"] = policy;
            let name = format!("{name}-in-version-{version}");
            add_bad_json(cases, PROPOSE, &name, "/statements/0/charter", charter);
        }
    }
    let mut early = json!(one.upgraded());
    early["policy"] = json!(null);
    add_bad_json(
        cases,
        "version-2-genesis",
        "null-policy-in-genesis-2",
        "/charter",
        early,
    );
    for field in ["policy", "workflow"] {
        let mut less = three.clone();
        less.as_object_mut().unwrap().remove(field);
        add_bad_json(
            cases,
            PROPOSE,
            &format!("{field}-missing"),
            "/statements/0/charter",
            less,
        );
    }
    add_bad_json(cases, GENESIS, "genesis-below-charter", "/v", json!(2));
    add_bad_json(
        cases,
        "version-2-genesis",
        "genesis-above-charter",
        "/v",
        json!(3),
    );
}

fn add_amendments(cases: &mut Cases<'_>) {
    for (of, kind) in [(OVERRIDE, "override"), (OVERRULE, "overrule")] {
        for version in [1, 2] {
            add_bad_json(
                cases,
                of,
                &format!("{kind}-in-version-{version}"),
                "/v",
                json!(version),
            );
        }
    }
    let (proposal, second) = (cases.valid.id(PROPOSE), "/statements/1");
    let with_member = json!({"kind": "override", "member": "bob", "proposal": proposal});
    let without_member = json!({"kind": "overrule", "proposal": proposal});
    for (of, name, pointer, value) in [
        (OVERRIDE, "override-with-member", second, with_member),
        (
            OVERRIDE,
            "override-short-id",
            "/statements/1/proposal",
            json!("abcdef"),
        ),
        (OVERRULE, "overrule-without-member", second, without_member),
        (
            OVERRULE,
            "overrule-no-name",
            "/statements/1/member",
            json!("Bob"),
        ),
    ] {
        add_bad_json(cases, of, name, pointer, value);
    }
    let raw = cases
        .valid
        .craft(OVERRULE)
        .say("overrule bob ", "overrule ")
        .sign("alice");
    let why = "the subject line does not name the overruled member";
    cases.add_after(
        &[PROPOSE],
        "BAD_SUBJECT_LINE-version-3-overrule",
        Accepts,
        why,
        raw,
    );
}

fn add_places(cases: &mut Cases<'_>) {
    let [first, two, three, jump, early] = [
        "upgrade-genesis",
        "upgrade-propose",
        "version-3-upgrade",
        "version-3-jump",
        "version-3-too-early",
    ];
    for (name, v, charter, parent) in [
        ("UNKNOWN_CHARTER-version-3-lower", 3, two, three),
        ("UNKNOWN_CHARTER-version-3-higher", 2, three, three),
        ("UNKNOWN_CHARTER-version-3-jump", 3, jump, three),
        ("BAD_PARENT-version-3-under-2", 2, two, early),
        ("BAD_PARENT-version-3-under-1", 1, first, early),
    ] {
        let parents = [jump, parent];
        let payload = Payload {
            v,
            ..cases.valid.payload("bob", charter, &parents, vec![])
        };
        let why = format!("an entry of version {v} under {charter}, which builds on {parent}");
        cases.add_payload(&parents, name, &why, &payload);
    }
}
