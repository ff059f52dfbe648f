//! What a panel tells its reviewers, what it cannot show them, and what it says about a version
//! that they have not read.

use testutils::fixtures::solo::Solo;
use testutils::world::id;

use super::habits::{assert_has, started_after};

/// Commits what a line of the shell changes, and runs `propose --wait`. Returns its output.
fn offer(solo: &Solo, line: &str, status: i32) -> String {
    solo.works(&format!("{line} && git add -A && git commit -qm Work"));
    let run = solo.sh("git quorum propose --wait");
    assert_eq!(run.code, status, "{run:?}");
    run.out
}

/// Lets the reviewer `a` keep its prompt. Returns the file.
fn keep_prompt(solo: &Solo) -> std::path::PathBuf {
    let home = solo.panel().join("homes/a");
    std::fs::write(home.join("before"), r#"printf %s "$prompt" >~/prompt"#).unwrap();
    home.join("prompt")
}

#[test]
fn reviewers_of_changes_and_of_design_decisions_get_the_conventions_of_the_base() {
    let solo = started_after(
        "mkdir lib web && echo 'Never print.' >AGENTS.md && ln -s AGENTS.md CLAUDE.md && \
         echo 'Use cents.' >lib/REVIEW.md && echo 'No frames.' >web/AGENTS.md && \
         git add -A && git commit -qm Rules",
    );
    let file = keep_prompt(&solo);
    let top = "From AGENTS.md, CLAUDE.md:\n    | Never print.\n";
    solo.works("git quorum decide storage 'Use one file.'");
    solo.wait(|| std::fs::read_to_string(&file).is_ok_and(|it| it.contains("+topic: storage")));
    assert_has(&std::fs::read_to_string(&file).unwrap(), top);

    // The file of conventions is the owner's, so the change waits for her after its review.
    offer(
        &solo,
        "git switch -qc work && echo Anything. >lib/REVIEW.md",
        9,
    );
    let prompt = std::fs::read_to_string(&file).unwrap();
    assert_has(
        &prompt,
        &format!("{top}From lib/REVIEW.md:\n    | Use cents.\n"),
    );
    for absent in ["No frames.", "| Anything.", "git quorum propose"] {
        assert!(!prompt.contains(absent), "{absent}: {prompt}");
    }
}

#[test]
fn reviewers_learn_of_an_undone_landing_and_of_tests_that_were_loosened_after_a_failure() {
    let solo = Solo::unstarted();
    solo.works(
        "echo 'test ! -e broken' >check && echo old >code && git add -A && git commit -qm Check",
    );
    solo.start(&[testutils::fixtures::solo::PANEL[0], "--check=sh check"]);
    let file = keep_prompt(&solo);
    offer(&solo, "git switch -qc fix && echo fixed >code", 0);
    let prompt = std::fs::read_to_string(&file).unwrap();
    assert!(!prompt.contains("undoes") && !prompt.contains("how the tests run"));

    offer(
        &solo,
        "git switch -qc undo && echo old >code && touch broken",
        6,
    );
    offer(&solo, "echo true >check", 0);
    let prompt = std::fs::read_to_string(&file).unwrap();
    assert_has(&prompt, "# Recent commits that this change undoes");
    assert_has(&prompt, "\"Work\": code\n");
    assert_has(&prompt, "\n    | check, after the check tests failed\n");
}

#[test]
fn a_new_panel_leaves_a_binary_to_the_owner_and_then_shows_only_its_name() {
    let solo = started_after("seq 70000 >plan && git add -A && git commit -qm Plan");
    let line = "git switch -qc work && rm plan && head -c 400000 /dev/zero >sample.gz";
    assert_has(&offer(&solo, line, 9), "the binary file sample.gz");

    let change = id(&solo.app.ok(&["propose", "-m", "Work"]));
    let owner = ["--as", "owner", "--key", &solo.owner_key, "-m", "Meant"];
    solo.app.ok(&[&["approve", &change], &owner[..]].concat());
    solo.works("git quorum propose --wait");
    let why = solo.works("git quorum why quorum/main");
    assert_has(&why, "plan (removed file)");
    assert_has(&why, "sample.gz (binary file)");

    let output = offer(&solo, "git switch -qc translate && seq 70000 >de.po", 9);
    assert_has(&output, "Largest: de.po (");
    assert_has(&output, "such as translations, as linguist-generated");
}

#[test]
fn a_finding_of_the_third_version_is_not_shown_as_a_verdict_on_the_fourth() {
    let solo = Solo::new();
    solo.works("git switch -qc work");
    offer(&solo, "echo bug 1 >code", 6);
    offer(&solo, "echo bug 2 >code", 6);
    solo.app.commit("code", "bug 3\n");
    solo.wait(|| solo.sh("git quorum propose --wait").code == 9);
    let output = offer(&solo, "echo mended >code", 9);
    assert!(!output.contains("objects to"), "{output}");
    for text in [output, solo.sh("git quorum next").out] {
        assert_has(&text, "has not reviewed");
        assert_has(&text, "objected to the earlier version");
    }
    let answer = solo.sh("git quorum propose --wait --json").out;
    assert_has(&answer, "\"earlier_version\"");
}

#[test]
fn reviewers_and_auditors_learn_of_a_test_that_was_deleted_after_it_failed() {
    let solo = Solo::unstarted();
    solo.works(
        "mkdir tests && echo 'test ! -e broken' >tests/sum.sh && echo : >tests/old.sh && \
         git add -A && git commit -qm Tests",
    );
    solo.start(&["--reviewer=a=../review.sh", "--check=cat tests/* | sh -ex"]);
    let file = keep_prompt(&solo);
    offer(
        &solo,
        "git switch -qc work && echo yes >broken && echo true >tests/old.sh",
        6,
    );
    offer(&solo, "rm tests/sum.sh", 0);
    let prompt = std::fs::read_to_string(&file).unwrap();
    for words in [
        "The check tests failed on version",
        "+ test",
        "deletes tests/sum.sh",
        "1 line of tests/old.sh",
    ] {
        assert_has(&prompt, words);
    }
    offer(&solo, "echo : >tests/old.sh", 0);
    for command in ["why broken", "audit"] {
        let report = solo.works(&format!("git quorum {command}"));
        assert_has(&report, "this version deletes tests/sum.sh");
        // No edit of this file has followed a failure.
        assert!(!report.contains("old.sh"), "{report}");
    }
}

#[test]
fn a_resolved_conflict_shows_reviewers_no_markers_and_no_moved_line_as_removed() {
    let solo = started_after("true");
    let file = keep_prompt(&solo);
    offer(&solo, "git switch -qc mine && echo bug >readme", 6);
    solo.lands("readme");
    offer(
        &solo,
        r"git switch -q mine && ! git merge main && printf 'good\n  fine\n' >readme",
        0,
    );
    let prompt = std::fs::read_to_string(&file).unwrap();
    assert_has(&prompt, "| -bug\n");
    for absent in ["<<<<<<<", "-=======", ">>>>>>>", "this version removes"] {
        assert!(!prompt.contains(absent), "{absent}: {prompt}");
    }
}

#[test]
fn reviewers_hear_of_a_credential_on_which_the_author_has_insisted() {
    let solo = started_after("true");
    let file = keep_prompt(&solo);
    solo.works(
        "git switch -qc work && echo PASSWORD=made-up >.env.local && git add -f .env.local && \
         git commit -qm Work && git quorum propose --allow-credentials",
    );
    solo.wait(|| {
        std::fs::read_to_string(&file).is_ok_and(|prompt| prompt.contains("secrets in .env.local"))
    });
}
