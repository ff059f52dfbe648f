//! Valid entries of format version 4: each new statement, and each new limit.

use git_quorum_core::charter::{Charter, limits};
use git_quorum_core::id::{Digest, ObjectFormat};
use git_quorum_core::ledger::{self, Head, PullRequest, Statement, Tip};
use serde_json::{Value, json};
use testutils::lab::forge::{
    BOBS_ACCOUNT, START, acknowledge, commit, late_request, on_forge, pull_request, receipt,
    request, revoke, tip, tip_for, tip_of_main, veto,
};
use testutils::lab::{approve, charter, edited, prevote, propose};

use super::valid::{Valid, proposing};

pub const GENESIS: &str = "version-4-genesis";
pub const PROPOSE: &str = "version-4-propose";
const PRECOMMIT: &str = "version-4-precommit";

pub fn add(valid: &mut Valid) {
    let about =
        "a genesis with a forge branch and an account; its only member votes and is an owner";
    valid.found((GENESIS, about), "alice", first_charter());
    add_clearance(valid);
    add_statements(valid);
    add_limits(valid);
    add_sha256_ledger(valid);
}

pub fn first_charter() -> Charter {
    let plain = on_forge(&charter(&["alice"]), START);
    let owned = edited(&plain, "/policy/override", json!({"member": "alice"}));
    let account = json!({"account": BOBS_ACCOUNT, "member": "alice"});
    edited(&owned, "/forge/accounts", json!([account]))
}

fn add_after(valid: &mut Valid, parent: &str, about: (&str, &str), said: Vec<Statement>) {
    valid.add(about, ("alice", GENESIS), &[parent], said);
}

fn add_clearance(valid: &mut Valid) {
    let said = vec![propose(valid.id(GENESIS), 1), request(17, BOBS_ACCOUNT)];
    let about = "a forge proposal whose entry names a request";
    add_after(valid, GENESIS, (PROPOSE, about), said);

    let p = valid.id(PROPOSE);
    let precommit = valid.precommit_in(GENESIS, "alice", PROPOSE, 0);
    let said = vec![approve(p), prevote(p, 0), precommit];
    let about = "a precommit that signs the agreement statement of a clearance";
    add_after(valid, PROPOSE, (PRECOMMIT, about), said);
}

fn add_statements(valid: &mut Valid) {
    let p = valid.id(PROPOSE);
    let bot = ["/CHANGELOG.md", "/Cargo.toml"];
    for (name, about, said) in [
        (
            "request",
            "a request for an earlier proposal",
            late_request(p, 18, "a_Z.0-9"),
        ),
        ("tip", "a tip for a proposal", tip_for(p, START)),
        ("plain-tip", "a tip without a proposal", tip(START)),
        ("revoke", "a revocation", revoke(p, 0xab)),
        ("veto", "a veto", veto(p, 0xab)),
        ("receipt", "a receipt", receipt(p, START, 0xab)),
        (
            "range",
            "an acknowledged range",
            acknowledge(Some(START), Some(0xab), &[]),
        ),
        (
            "standing-rule",
            "a standing rule",
            acknowledge(Some(START), None, &bot),
        ),
        (
            "range-with-paths",
            "an acknowledged range with paths",
            acknowledge(Some(START), Some(0xab), &bot),
        ),
        (
            "starting-point",
            "a starting point",
            acknowledge(None, Some(0xab), &[]),
        ),
    ] {
        add_after(
            valid,
            PRECOMMIT,
            (&format!("version-4-{name}"), about),
            vec![said],
        );
    }
}

fn add_limits(valid: &mut Valid) {
    let p = valid.id(PROPOSE);
    let longest = PullRequest {
        login: "é".repeat(ledger::limits::TITLE_BYTES / 2),
        proposal: Some(p),
        url: "u".repeat(ledger::limits::EVIDENCE_BYTES),
        ..pull_request(ledger::limits::INTEGER, &"a".repeat(limits::ACCOUNT_BYTES))
    };
    let most_authors = Tip {
        head: Some(Head {
            authors: (0..=u8::MAX).map(|n| Digest::new([n; 32])).collect(),
            commit: commit(0xc1),
            tree: commit(0xc2),
        }),
        ..tip_of_main(Some(p), START)
    };
    let paths: Vec<_> = (0..limits::PATTERNS).map(|n| format!("{n:02}")).collect();
    let paths: Vec<_> = paths.iter().map(String::as_str).collect();
    let mut full = edited(&first_charter(), "/protect", json!(["refs/heads/*"]));
    full = edited(&full, "/forge/accounts", accounts(limits::ACCOUNTS));
    full = edited(&full, "/forge/branches", branches(limits::PROTECT));
    for (name, about, said) in [
        (
            "request",
            "a request whose fields all reach their limits",
            longest.into(),
        ),
        ("authors", "a tip with 256 authors", most_authors.into()),
        (
            "paths",
            "a standing rule with 64 paths",
            acknowledge(Some(START), None, &paths),
        ),
        (
            "charter",
            "a charter with 256 accounts and 64 forge branches",
            proposing(valid.id(GENESIS), full),
        ),
    ] {
        add_after(
            valid,
            PRECOMMIT,
            (&format!("version-4-limit-{name}"), about),
            vec![said],
        );
    }
}

/// Returns this many accounts of Alice.
pub fn accounts(count: usize) -> Value {
    let account = |n| json!({"account": format!("{n:03}"), "member": "alice"});
    (0..count).map(account).collect()
}

/// Returns this many forge branches.
pub fn branches(count: usize) -> Value {
    let branch = |n| json!({"ref": format!("refs/heads/{n:02}"), "start": commit(START)});
    (0..count).map(branch).collect()
}

fn add_sha256_ledger(valid: &mut Valid) {
    let [genesis, proposal] = ["version-4-sha256-genesis", "version-4-sha256-propose"];
    let first = serde_json::from_value(with_long_ids(json!(first_charter()))).unwrap();
    let about = "a genesis with a forge branch, in the SHA-256 object format";
    valid.found_in(ObjectFormat::Sha256, (genesis, about), "alice", first);

    let said = json!([propose(valid.id(genesis), 1), request(17, BOBS_ACCOUNT)]);
    let said = serde_json::from_value(with_long_ids(said)).unwrap();
    let about = "a forge proposal in the SHA-256 object format";
    valid.add((proposal, about), ("alice", genesis), &[genesis], said);

    let p = valid.id(proposal);
    let said = json!([
        approve(p),
        tip_for(p, START),
        receipt(p, START, 0xab),
        revoke(p, 0xab),
        acknowledge(Some(0xab), Some(0xac), &[]),
    ]);
    let said = serde_json::from_value(with_long_ids(said)).unwrap();
    let about = "each new statement that names an object, in the SHA-256 object format";
    let name = "version-4-sha256-statements";
    valid.add((name, about), ("alice", genesis), &[proposal], said);
}

/// Replaces each SHA-1 id by the SHA-256 id that repeats the same byte.
fn with_long_ids(value: Value) -> Value {
    match value {
        Value::String(text) if text.len() == 40 && hex::decode(&text).is_ok() => {
            json!(text[..2].repeat(32))
        }
        Value::Array(items) => items.into_iter().map(with_long_ids).collect(),
        Value::Object(fields) => {
            let fields = fields.into_iter();
            fields.map(|(key, it)| (key, with_long_ids(it))).collect()
        }
        other => other,
    }
}
