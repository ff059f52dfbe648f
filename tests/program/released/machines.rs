//! The ledger of four machines and a maintainer keeps its meaning, and those machines go on.

use serde_json::{Value, json};
use testutils::fixtures::released::machines::{MERGED, recorded};
use testutils::fixtures::released::verifiers::{Published, column};

/// Asserts that `new` has every fact of `old`. Objects may gain fields, and reword their `text`.
fn assert_keeps(old: &Value, new: &Value, path: &str) {
    match (old, new) {
        (Value::Object(fields), Value::Object(_)) => {
            for (name, field) in fields.iter().filter(|(name, _)| *name != "text") {
                assert_keeps(field, &new[name], &format!("{path}.{name}"));
            }
        }
        (Value::Array(items), Value::Array(new_items)) if items.len() == new_items.len() => {
            for (index, item) in items.iter().enumerate() {
                assert_keeps(item, &new[index], &format!("{path}[{index}]"));
            }
        }
        _ => assert_eq!(new, old, "{path}"),
    }
}

#[test]
#[ignore = "takes long"]
fn an_audit_finds_the_recorded_acts_of_a_maintainer_and_of_four_machines() {
    assert_recorded_acts("0.5.0-68018691");
}

#[test]
#[ignore = "takes long"]
fn an_audit_finds_the_acts_that_0_6_0_recorded() {
    assert_recorded_acts("0.6.0-adc4772c");
}

fn assert_recorded_acts(release: &str) {
    let Published {
        auditor, ledger, ..
    } = &Published::unpack(release, "machines.tgz");
    let old = recorded(release);
    let verified = auditor.ok(&["verify", "--genesis", ledger]);
    assert_eq!(verified["charter"], old["charter"]);
    assert_eq!(verified["entries"], old["entries"]);
    let decisions = column(&verified["decisions"]["shown"], "proposal");
    assert_eq!(json!(decisions), old["decisions"]);
    assert_eq!(
        verified["forge_branches"][0]["counts"]["backed"],
        MERGED.len()
    );
    let audit = auditor.ok(&["audit", "--genesis", ledger]);
    assert_keeps(&old["records"], &audit["records"], "records");
}
