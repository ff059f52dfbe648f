//! Tests `git quorum demo`. Its story is true, it leaves no files behind, and `--keep` leaves a
//! directory that the reader can explore.

use std::process::{Command, Stdio};

use serde_json::{Value, json};
use testutils::fixtures::demo::{demo, entries, told};
use testutils::test_dir::TestDir;

fn step<'a>(story: &'a Value, name: &str) -> &'a Value {
    let steps = story["steps"].as_array().unwrap();
    steps
        .iter()
        .find(|step| step["name"] == name)
        .unwrap_or_else(|| panic!("no step {name}"))
}

/// Checks that the server refused each command of a step with its code, and did not change.
fn refused(story: &Value, name: &str, codes: &[&str]) {
    let step = step(story, name);
    let runs = step["runs"].as_array().unwrap();
    assert_eq!(runs.len(), codes.len(), "{name}");
    for (run, code) in runs.iter().zip(codes) {
        assert!(
            run["command"].as_str().unwrap().starts_with("git push "),
            "{run}"
        );
        assert_eq!(run["exit"], 1, "{run}");
        assert!(run["output"].to_string().contains(code), "{run}");
    }
    assert_eq!(step["facts"]["server_unchanged"], true, "{name}");
}

#[test]
fn the_demo_reports_what_happened_and_leaves_no_files() {
    let place = TestDir::on_disk();
    let output = demo(place.path(), &["--json"]).output().unwrap();
    let story = told(&output);
    let facts = |name| &step(&story, name)["facts"];
    let (decided, rival) = (
        story["decided"].as_str().unwrap(),
        story["rival"].as_str().unwrap(),
    );

    assert_eq!(story["members"], json!(["alice", "bob", "carol", "dave"]));
    assert_eq!(story["faulty"], json!(["dave"]));
    assert_eq!(facts("gate")["n_f_q"], json!([4, 1, 3]));
    refused(&story, "direct-push", &["[NO_PROPOSAL]"]);

    // The plain case comes before the rivals.
    let steps = story["steps"].as_array().unwrap();
    let plain = [
        "gate",
        "direct-push",
        "proposal",
        "approvals",
        "first-decision",
        "first-landing",
        "rivals",
    ];
    let names = steps.iter().map(|step| step["name"].as_str().unwrap());
    assert!(names.take(plain.len()).eq(plain));
    assert_eq!(
        facts("approvals")["approvals"],
        json!(["alice", "bob", "carol"])
    );
    assert_eq!(
        facts("first-decision")["decided"],
        facts("proposal")["proposal"]
    );
    assert!([40, 64].contains(&facts("first-landing")["main"].as_str().unwrap().len()));
    assert_ne!(facts("first-landing")["main"], facts("landing")["main"]);

    assert_eq!(facts("rivals")["rivals"], json!([decided]));
    assert_ne!(decided, rival);
    assert_eq!(
        facts("split")["prevotes"],
        json!({decided: ["alice", "bob"], rival: ["carol"]})
    );
    assert_eq!(facts("split")["precommits"], json!({}));
    assert!(
        facts("silence")["missing"]
            .as_array()
            .unwrap()
            .contains(&json!("dave"))
    );

    refused(&story, "forgery", &["BAD_SIGNATURE"]);
    refused(&story, "replay", &["BAD_LANE", "PARENT_MISMATCH"]);
    assert_eq!(
        facts("both-ways")["prevotes"],
        json!({decided: ["alice", "bob", "dave"], rival: ["carol", "dave"]})
    );

    assert!(story["round"].as_u64().unwrap() >= 1);
    assert_eq!(facts("decision")["round"], story["round"]);
    assert_eq!(
        facts("decision")["precommits"],
        json!(["alice", "bob", "carol"])
    );
    assert_eq!(facts("decision")["rival"], "superseded");
    assert_eq!(facts("evidence")["convicted"], json!(["dave"]));
    assert_eq!(facts("evidence")["rules"], json!(["equivocation"]));
    assert_eq!(
        facts("evidence")["ledgers_in_which_daves_own_agent_signed"],
        0
    );

    assert!([40, 64].contains(&facts("landing")["main"].as_str().unwrap().len()));
    refused(&story, "rival-refused", &["[SUPERSEDED]"]);
    assert_eq!(
        *facts("verify"),
        json!({"backed": true, "convicted": ["dave"], "pinned": true, "violations": []})
    );

    for step in story["steps"].as_array().unwrap() {
        for run in step["runs"].as_array().unwrap() {
            assert_eq!(run["exit"], run["expected_exit"], "{run}");
            assert_ne!(
                run["who"], "dave",
                "dave's own agent must not run a command: {run}"
            );
        }
    }
    assert_eq!(story["folder"], Value::Null);
    assert_eq!(entries(&place.path().join("tmp")), 0);
    assert_eq!(entries(&place.path().join("home")), 1);
    assert_eq!(entries(place.path()), 2);
}

#[test]
fn the_demo_deletes_no_directory_that_is_not_its_own() {
    let place = TestDir::on_disk();
    for name in ["precious", "git-quorum-demo-precious"] {
        let directory = place.path().join(name);
        std::fs::create_dir(&directory).unwrap();
        std::fs::write(directory.join("file"), "").unwrap();
        let status = demo(place.path(), &["--sweep", directory.to_str().unwrap()])
            .stdin(Stdio::null())
            .status()
            .unwrap();
        assert!(
            status.success() && directory.join("file").exists(),
            "{name}"
        );
    }
}

#[test]
#[ignore = "takes long"]
fn the_story_of_a_panel_says_that_its_reviewers_are_scripts_and_leaves_nothing() {
    let place = TestDir::on_disk();
    let output = demo(place.path(), &["--panel"]).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{output:?}");
    for part in [
        "shell scripts",
        "Not recorded",
        "script-b objects",
        "landed as",
        "needs the owner",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    assert_eq!(entries(&place.path().join("tmp")), 0);
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs user namespaces")]
fn the_demo_says_what_is_wrong_with_each_directory() {
    // The mounts may hide the program, so the shell opens it first.
    let script = r#"exec 7<"$0"
        mount -t tmpfs -o noexec tmpfs /tmp
        mount -t tmpfs -o size=1m tmpfs /var/tmp
        TMPDIR=/tmp HOME=/tmp/missing /proc/self/fd/7 demo --json"#;
    let output = Command::new("unshare")
        .args([
            "-Urm",
            "sh",
            "-ec",
            script,
            env!("CARGO_BIN_EXE_git-quorum"),
        ])
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    for part in [
        "DEMO_FAILED",
        "/tmp does not allow programs",
        "/var/tmp has less than 32 MB",
        "/tmp/missing cannot be written",
        "set TMPDIR",
    ] {
        assert!(text.contains(part), "{part}: {output:?}");
    }
}
