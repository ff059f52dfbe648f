//! The long stories that go with `tests/program/e2e/inputs.rs`.

use std::fs;
use std::fs::File;
use std::path::PathBuf;

use serde_json::{Value, json};
use testutils::world::{Seat, Team};

/// Writes a text as PowerShell's `>` does: UTF-16 with a mark, and line ends of Windows.
fn save_as_powershell(seat: &Seat, name: &str, text: &str) -> PathBuf {
    let path = seat.dir.join(name);
    let marked = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let bytes: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    fs::write(&path, bytes).unwrap();
    path
}

#[test]
fn files_of_other_systems_work_and_too_large_ones_are_refused_at_once() {
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 2);
    let [alice, bob] = team.seats.as_slice() else {
        unreachable!()
    };

    let charter = alice.run(&["charter", "show", "--toml"]).out;
    let changed = charter.replace("patience_seconds = 10", "patience_seconds = 20");
    assert_ne!(charter, changed);
    let file = save_as_powershell(alice, "next.toml", &changed);
    let file = file.to_str().unwrap();
    let propose = ["charter", "propose", "--file", file, "-m", "x", "--dry-run"];
    let plan = alice.ok(&propose);
    assert_eq!(plan["changes"].as_array().unwrap().len(), 1, "{plan}");

    let proposal = alice.propose("one");
    bob.sync();
    // A terabyte that takes no room on the disk. No command could read it before the test ends.
    let large = bob.dir.join("large");
    File::create(&large).unwrap().set_len(1 << 40).unwrap();
    let large = large.to_str().unwrap();
    let refused = bob.no(2, "BAD_INPUT", &["approve", &proposal, "-F", large]);
    assert!(refused["message"].as_str().unwrap().contains("16384 bytes"));
    let propose = ["charter", "propose", "--file", large, "-m", "x"];
    let refused = bob.no(2, "BAD_CHARTER", &propose);
    assert!(
        refused["message"]
            .as_str()
            .unwrap()
            .contains("1048576 bytes")
    );

    let output = "\u{1b}[32mok\u{1b}[0m\t12\nZoë\n";
    let reasons = save_as_powershell(bob, "reasons", output);
    let reasons = reasons.to_str().unwrap();
    let evidence = "\u{1b}[1mcargo\ttest\u{1b}[0m";
    let approve = ["approve", &proposal, "-F", reasons, "--evidence", evidence];
    bob.ok(&approve);
    let shown = bob.run(&["show", &proposal]).out;
    assert!(shown.contains("ok\t12") && shown.contains("Zoë"), "{shown}");
    assert!(shown.contains("cargo test"), "{shown}");
}

#[test]
fn a_large_ruleset_is_refused_with_the_limit_and_a_draft_that_lacks_something_is_not_proposed() {
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 1);
    let alice = &team.seats[0];
    let ruleset = |refs: usize, checks: usize| {
        let refs: Vec<_> = (0..refs).map(|n| format!("refs/heads/b{n}")).collect();
        let checks: Vec<_> = (0..checks)
            .map(|n| json!({"context": format!("c{n}")}))
            .collect();
        let rule = json!({"type": "required_status_checks",
                          "parameters": {"required_status_checks": checks}});
        let ruleset = json!({"rules": [rule], "conditions": {"ref_name": {"include": refs}}});
        fs::write(alice.dir.join("rules.json"), ruleset.to_string()).unwrap();
    };
    let import = ["charter", "import", "--ruleset", "rules.json"];
    ruleset(20_000, 20_000);
    // A list of all refs for each check would not fit into these 512 MB.
    let line = format!("ulimit -d 524288; git quorum {} --json", import.join(" "));
    let run = alice.sh(&line);
    assert_eq!(run.code, 2, "{run:?}");
    let refused: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!(refused["code"], "BAD_OWNERS");
    let message = refused["message"].as_str().unwrap();
    assert!(
        message.contains("20000 refs") && message.contains("at most 64"),
        "{message}"
    );

    // Nobody of the kind ci could report the check.
    ruleset(1, 1);
    let run = alice.run(&[&import[..], &["-o", "next.toml"]].concat());
    assert!(run.out.contains("edit next.toml"), "{run:?}");
    assert!(!run.out.contains("--file next.toml"), "{run:?}");
}
