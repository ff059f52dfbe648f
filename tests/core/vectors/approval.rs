//! Valid and invalid entries of format version 5: the form of approval rules.

use git_quorum_core::charter::Charter;
use serde_json::{Value, json};
use testutils::lab::forge::{START, commit};
use testutils::lab::{charter, charter_with_steps, edited, in_version_3};

use super::invalid::Cases;
use super::invalid_version::add_edited;
use super::valid::{Valid, proposing};

const GENESIS: &str = "version-5-genesis";
const PROPOSE: &str = "version-5-propose-charter";
const CHARTER: &str = "/statements/0/charter";

/// Returns the charter after its upgrades from version 1 to version 5.
pub fn in_version_5(first: &Charter) -> Charter {
    let four = in_version_3(first).next_upgrade().unwrap();
    four.next_upgrade().unwrap()
}

/// Returns an approval rule.
pub fn rule(by: Value, count: usize, not_author: bool) -> Value {
    json!({"by": by, "count": count, "not_author": not_author})
}

/// Returns a charter whose merge check has no `not_author`. That needs its rule for changes.
fn first_charter() -> Charter {
    let mut charter = in_version_5(&charter_with_steps(&["alice", "bob", "carol", "dave"]));
    for (pointer, value) in [
        ("/approval/changes", rule(json!(null), 1, true)),
        ("/rules/checks/0/not_author", json!(false)),
        ("/workflow/lines", json!(["**"])),
    ] {
        charter = edited(&charter, pointer, value);
    }
    charter
}

/// Returns a charter with two rules that ask for as much as the holders can give. Its three
/// approvers are in two fault domains.
fn at_the_limits() -> Charter {
    let approvers = json!({"role": "approver"});
    let mut charter = in_version_5(&charter(&["alice", "bob", "carol", "dave"]));
    for (pointer, value) in [
        ("/members/0/roles", json!(["approver"])),
        ("/members/1/roles", json!(["approver"])),
        ("/members/2/roles", json!(["approver"])),
        ("/members/2/domain", json!("bob")),
        ("/approval/changes", rule(approvers.clone(), 1, true)),
        ("/approval/charter", rule(approvers, 2, false)),
    ] {
        charter = edited(&charter, pointer, value);
    }
    charter
}

pub fn add_valid(valid: &mut Valid) {
    let about = "a genesis with a rule for changes, and a merge check that its author may pass";
    valid.found((GENESIS, about), "alice", first_charter());
    let said = vec![proposing(valid.id(GENESIS), at_the_limits())];
    let about = "a charter whose two rules need all fault domains of their holders";
    valid.add((PROPOSE, about), ("alice", GENESIS), &[GENESIS], said);
}

pub fn add_invalid(cases: &mut Cases<'_>) {
    add_rules(cases);
    add_versions(cases);
    let forge_branch = json!([{"ref": "refs/heads/main", "start": commit(START)}]);
    let mut for_charters = json!(at_the_limits());
    for_charters["approval"]["changes"] = json!(null);
    for_charters["forge"]["branches"] = forge_branch.clone();
    add(cases, PROPOSE, "forge-charter", CHARTER, for_charters);
    for (name, pointer, value) in [
        ("forge-changes", "/charter/forge/branches", forge_branch),
        ("check-by-author", "/charter/approval/changes", json!(null)),
        ("check-by-f", "/charter/rules/checks/0/count", json!(1)),
        ("all-voters", "/charter/approval/changes/count", json!(4)),
        ("genesis-below-charter", "/v", json!(4)),
    ] {
        add(cases, GENESIS, name, pointer, value);
    }
}

fn add(cases: &mut Cases<'_>, of: &str, name: &str, pointer: &str, value: Value) {
    let name = format!("BAD_JSON-version-5-{name}");
    add_edited(cases, of, &name, pointer, value);
}

fn add_rules(cases: &mut Cases<'_>) {
    let mut add = |name: &str, pointer: &str, value| {
        let pointer = format!("{CHARTER}/approval{pointer}");
        add(cases, PROPOSE, &format!("approval-{name}"), &pointer, value);
    };
    let plain = rule(json!(null), 1, false);
    let mut more = plain.clone();
    more["paths"] = json!([]);
    let third = json!({"answers": null, "changes": null, "charter": null});
    for (name, pointer, value) in [
        ("null", "", json!(null)),
        ("array", "", json!([null, null])),
        ("without-changes", "", json!({"charter": null})),
        ("without-charter", "", json!({"changes": null})),
        ("unknown-rule", "", third),
        ("rule-array", "/changes", json!([null, 1, false])),
        ("rule-unknown-field", "/changes", more),
        ("count-zero", "/changes/count", json!(0)),
        ("by-text", "/changes/by", json!("alice")),
        ("by-no-member", "/charter/by", json!({"member": "mallory"})),
        ("no-spare-for-author", "/changes/count", json!(2)),
        ("too-few-domains", "/charter/count", json!(3)),
        (
            "not-author-of-charter",
            "/charter",
            rule(json!(null), 1, true),
        ),
    ] {
        add(name, pointer, value);
    }
    for field in plain.as_object().unwrap().keys() {
        let mut less = plain.clone();
        less.as_object_mut().unwrap().remove(field);
        let name = format!("rule-without-{}", field.replace('_', "-"));
        add(&name, "/changes", less);
    }
}

fn add_versions(cases: &mut Cases<'_>) {
    let five = json!(in_version_5(&charter(&["alice"])));
    let mut missing = five.clone();
    missing.as_object_mut().unwrap().remove("approval");
    let mut early = five.clone();
    early["v"] = json!(4);
    let mut early_null = early.clone();
    early_null["approval"] = json!(null);
    let mut in_policy = five.clone();
    in_policy["policy"]["approval"] = five["approval"].clone();
    for (name, charter) in [
        ("approval-missing", missing),
        ("approval-in-version-4", early),
        ("null-approval-in-version-4", early_null),
        ("approval-in-policy", in_policy),
    ] {
        add(cases, PROPOSE, name, CHARTER, charter);
    }
}
