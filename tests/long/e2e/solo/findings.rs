//! Findings, disputes, revisions and stand-ins, with the real service.

use std::fs;

use testutils::fixtures::solo::Solo;
use testutils::world::id;

use super::habits::{assert_has, command_in};

/// Keeps the prompt. Judges each finding that it is asked about as the file `holds` in its home says.
const JUDGE: &str = r#"
printf '%s\n' "$prompt" >"$HOME/prompt"
finding=$(printf '%s\n' "$prompt" | sed -n 's/^    | .*(id \([0-9a-f]*\))$/\1/p' | head -n 1)
case $prompt in *"Findings to judge"*) findings=; esac
[ ! -f "$HOME/lenient" ] || findings=
[ ! -f "$HOME/holds" ] || {
    printf '{"words":[%s],"findings":[%s],"judgements":[{"id":"%s","holds":%s,"why":"I looked."}]}\n' \
        "$words" "$findings" "$finding" "$(cat "$HOME/holds")"
    exit
}
"#;

/// Returns the line that dismisses a finding of `a`.
fn dismissal_of(finding: &str) -> String {
    let digest = git_quorum_core::id::Digest::of(format!("a\n{finding}").as_bytes());
    format!("dismiss {:.8}", digest.to_string())
}

/// Returns a panel in which only `a` objects to a bug.
fn panel_with_one_objector() -> Solo {
    let solo = Solo::new();
    for name in ["a", "b"] {
        put(&solo, name, "before", JUDGE);
    }
    put(&solo, "b", "lenient", "");
    solo
}

fn put(solo: &Solo, reviewer: &str, file: &str, text: &str) {
    fs::write(solo.panel().join(format!("homes/{reviewer}/{file}")), text).unwrap();
}

fn prompt_of(solo: &Solo, reviewer: &str) -> String {
    fs::read_to_string(solo.panel().join(format!("homes/{reviewer}/prompt"))).unwrap()
}

/// Proposes a bug, and follows the hint to dispute it. Returns the change.
fn dispute_a_bug(solo: &Solo) -> String {
    solo.write("code", "bug\n");
    let objected = solo.sh("git quorum propose --wait").out;
    let hint = command_in(&objected, "git quorum comment");
    solo.works(&hint.replace("WHY", "'Trust me.'"));
    hint.split(' ').nth(3).unwrap().to_owned()
}

/// Lets `a` report one finding in `code`.
fn a_finds(solo: &Solo, blocking: bool, line: u8, what: &str) {
    let finding =
        format!(r#"{{"blocking":{blocking},"file":"code","line":{line},"what":"{what}"}}"#);
    put(
        solo,
        "a",
        "before",
        &format!("findings='{finding}'\n{JUDGE}"),
    );
}

/// Edits `code` with `sed`, and proposes that. Returns the change, to which `a` objects.
fn objected_edit(solo: &Solo, edit: &str) -> String {
    solo.works(&format!(
        "sed -i.old '{edit}' code && rm code.old && git commit -qam Edit"
    ));
    let objected = solo.sh("git quorum propose --wait").out;
    objected.split_once("a objects to ").unwrap().1[..12].to_owned()
}

fn as_owner(solo: &Solo, args: &[&str]) {
    let owner = ["--as", "owner", "--key", &solo.owner_key];
    solo.app.ok(&[args, &owner].concat());
}

#[test]
fn a_finding_that_all_refute_is_retracted_and_only_its_reviewer_reads_the_reply() {
    let solo = panel_with_one_objector();
    for name in ["a", "b"] {
        put(&solo, name, "holds", "false");
    }
    dispute_a_bug(&solo);
    assert_has(
        &solo.works("git quorum propose --wait"),
        "approved by a and b",
    );
    assert_has(&prompt_of(&solo, "a"), "Trust me.");
    assert_has(&prompt_of(&solo, "b"), "It is a bug.");
    assert!(!prompt_of(&solo, "b").contains("Trust me."));
    assert_has(
        &solo.works("git quorum audit --all"),
        "a retracted the finding",
    );
    solo.assert_sound();
}

#[test]
fn the_owner_sees_each_opinion_and_her_dismissal_lasts_until_the_lines_change() {
    let solo = panel_with_one_objector();
    put(&solo, "a", "holds", "false");
    put(&solo, "b", "holds", "true");
    let change = dispute_a_bug(&solo);
    solo.app.no(9, "NEEDS_PERSON", &["propose", "--wait"]);
    assert_has(
        &solo.sh("git quorum propose --wait").out,
        "(b upheld it: I looked.)",
    );
    let told = solo.app.run(&["next"]).out;
    for words in [
        "a refuted it: I looked.",
        "b upheld it",
        "b has no objection",
    ] {
        assert_has(&told, words);
    }
    let finding = &told.split_once("(finding ").unwrap().1[..8];
    as_owner(
        &solo,
        &["comment", &change, "-m", &format!("dismiss {finding}")],
    );
    as_owner(
        &solo,
        &["approve", &change, "--override", "-m", "It is fine."],
    );
    solo.app.ok(&["propose", "--wait"]);
    // The first line is the one of the finding, and the second one is next to it.
    for (text, is_named) in [("bug\n\nmore\n", true), ("other\n\nmore\n", false)] {
        solo.write("code", text);
        solo.app.ok(&["propose", "--wait"]);
        assert_eq!(prompt_of(&solo, "a").contains("It is a bug."), is_named);
        assert_eq!(
            prompt_of(&solo, "a").contains("# Dismissed findings"),
            is_named
        );
    }
}

#[test]
fn neither_a_dismissed_finding_nor_a_fixed_one_comes_back_with_a_revision() {
    let solo = panel_with_one_objector();
    let change = dispute_a_bug(&solo);
    solo.app.no(9, "NEEDS_PERSON", &["propose", "--wait"]);
    let told = solo.app.run(&["next"]).out;
    let finding = &told.split_once("(finding ").unwrap().1[..8];
    as_owner(
        &solo,
        &["comment", &change, "-m", &format!("dismiss {finding}")],
    );
    put(&solo, "a", "lenient", "");
    let new = r#"findings='{"blocking":true,"file":"other","line":1,"what":"New."}'"#;
    put(&solo, "b", "before", new);
    solo.works("echo more >other && git add other && git commit -qm More");
    let objected = solo.sh("git quorum propose --wait").out;
    assert_has(&objected, "b objects to");
    for start in ["a objects to", "a has not reviewed"] {
        assert!(!objected.contains(start), "{objected}");
    }
    let prompt = prompt_of(&solo, "a");
    assert_has(&prompt, "# Your review of the last version");
    assert_eq!(prompt.matches("It is a bug.").count(), 1, "{prompt}");
}

#[test]
fn a_dismissal_covers_an_earlier_line_a_removed_line_and_an_untouched_file() {
    let solo = panel_with_one_objector();
    solo.write("code", "1\n2\n3\n4\n5\n6\n7\n8\n");
    solo.app.ok(&["propose", "--wait"]);
    let object = |line: u8, edit: &str| {
        let findings =
            [("code", line, "Lost."), ("readme", 1, "Stale.")].map(|(file, line, what)| {
                format!(r#"{{"blocking":true,"file":"{file}","line":{line},"what":"{what}"}}"#)
            });
        put(
            &solo,
            "a",
            "before",
            &format!("findings='{}'\n{JUDGE}", findings.join(",")),
        );
        solo.works(&format!(
            "sed -i.old {edit} code && rm code.old && git commit -qam Edit"
        ));
        solo.sh("git quorum propose --wait").out
    };
    object(7, "6,8d");
    let objected = object(8, "s/1/one/");
    let hint = command_in(&objected, "git quorum comment");
    solo.works(hint);
    solo.app.no(9, "NEEDS_PERSON", &["propose", "--wait"]);
    for rest in solo.app.run(&["next"]).out.split("(finding ").skip(1) {
        let change = hint.split(' ').nth(3).unwrap();
        as_owner(
            &solo,
            &["comment", change, "-m", &format!("dismiss {}", &rest[..8])],
        );
    }
    object(8, "s/2/two/");
    let prompt = prompt_of(&solo, "b");
    assert!(!prompt.contains("# Earlier findings"), "{prompt}");
    assert_has(&prompt, "code:8: Lost.");
    assert_has(&prompt, "readme:1: Stale.");
}

#[test]
fn the_dismissal_of_a_removed_line_lasts_until_that_line_is_back() {
    let solo = panel_with_one_objector();
    solo.write("code", "1\n2\n3\n4\n5\n6\n7\n8\n");
    solo.app.ok(&["propose", "--wait"]);
    a_finds(&solo, true, 8, "Lost.");
    let change = objected_edit(&solo, "6,8d");
    let dismissal = dismissal_of("blocking: code:8: Lost.");
    as_owner(&solo, &["comment", &change, "-m", &dismissal]);
    a_finds(&solo, true, 1, "Other.");
    for (edit, is_named) in [("s/5/five/", true), ("3a\\\n8\n", false)] {
        objected_edit(&solo, edit);
        assert_eq!(prompt_of(&solo, "b").contains("Lost."), is_named, "{edit}");
    }
}

#[test]
fn a_dismissal_without_effect_says_so() {
    let solo = panel_with_one_objector();
    solo.write("code", "fine\n");
    a_finds(&solo, true, 1, "Wrong.");
    let change = objected_edit(&solo, "1a\\\nmore\n");
    let right = dismissal_of("blocking: code:1: Wrong.");
    let owner = format!("--as owner --key {}", solo.owner_key);
    for (text, signer, has_effect) in [
        ("dismiss deadbeef: Fine.", &*owner, false),
        (&right[..12], &owner, false),
        (&format!("  {right}"), &owner, false),
        (&right, "", false),
        (&right, &owner, true),
    ] {
        let told = solo.works(&format!("git quorum comment {change} -m '{text}' {signer}"));
        assert_eq!(told.contains("dismisses nothing"), !has_effect, "{told}");
    }
}

#[test]
fn a_finding_that_its_reviewer_lowers_to_a_note_is_in_the_prompt_once() {
    let solo = panel_with_one_objector();
    solo.write("code", "fine\n");
    a_finds(&solo, true, 1, "Slow.");
    objected_edit(&solo, "1a\\\nmore\n");
    let both = r#"findings='{"blocking":false,"file":"code","line":2,"what":"Slow."},
        {"blocking":true,"file":"code","line":1,"what":"New."}'"#;
    put(&solo, "a", "before", &format!("{both}\n{JUDGE}"));
    objected_edit(&solo, "1i\\\nfirst\n");
    objected_edit(&solo, "1i\\\nsecond\n");
    let prompt = prompt_of(&solo, "a");
    assert_has(&prompt, "note: code:2: Slow.");
    assert!(!prompt.contains("blocking: code:1: Slow."), "{prompt}");
}

#[test]
fn a_finding_that_is_called_fixed_and_reported_again_stays_open_and_is_the_reason() {
    let solo = panel_with_one_objector();
    solo.write("code", "bug\n");
    solo.app.no(6, "OBJECTED", &["propose", "--wait"]);
    put(&solo, "a", "holds", "false");
    solo.app.commit("code", "bug 2\n");
    let objected = solo.sh("git quorum propose --wait").out;
    assert_has(&solo.app.run(&["next"]).out, "| a, blocking: code:1");
    let json = solo.app.run(&["next", "--json"]).out;
    assert_has(&json, r#""reason":"a: blocking: code:1"#);
    put(&solo, "b", "holds", "true");
    solo.works(command_in(&objected, "git quorum comment"));
    solo.app.no(9, "NEEDS_PERSON", &["propose", "--wait"]);
    assert_has(&solo.app.run(&["next"]).out, "(finding ");
}

#[test]
fn colours_a_decorated_path_and_a_name_that_git_quotes_void_no_approval() {
    let solo = Solo::new();
    let notes = r#"findings='{"blocking":false,"file":"`code:1`","line":1,"what":"A typo."},
        {"blocking":false,"file":"a\u200cb","line":1,"what":"A long line."}'"#;
    put(&solo, "b", "before", &format!("{notes}; printf '\\033[0m'"));
    solo.write("code", "good\n");
    solo.app.commit("a\u{200c}b", "good\n");
    let landed = solo.works("git quorum propose --wait");
    assert_has(&landed, "code:1 A typo.");
    assert_has(&landed, "A long line.");
}

#[test]
fn an_answer_without_judgements_refutes_nothing() {
    let solo = panel_with_one_objector();
    dispute_a_bug(&solo);
    let run = solo.sh("git quorum propose --wait");
    assert_eq!(run.code, 9);
    assert_has(&run.out, "a gave no judgement");
    assert!(!solo.has("code"));
}

#[test]
fn the_author_gets_all_findings_of_a_round_and_the_notes_of_a_landing() {
    let solo = Solo::new();
    put(
        &solo,
        "b",
        "before",
        r#"until [ -e "$HOME/go" ]; do sleep 0.1; done; sleep 2"#,
    );
    solo.write("code", "bug\n");
    solo.wait(|| solo.sh("git quorum propose --wait --timeout 1").code == 6);
    put(&solo, "b", "go", "");
    let objected = solo.sh("git quorum propose --wait").out;
    assert_has(&objected, "a objects to");
    assert_has(&objected, "b objects to");
    assert_has(&solo.works("git quorum status"), "(2 runs of reviewers)");

    let note = r#"findings='{"blocking":false,"file":"code","line":1,"what":"A typo."}'"#;
    put(&solo, "b", "before", note);
    let landed = solo.works("echo good >code && git commit -qam Fix && git quorum propose --wait");
    assert_has(&landed, "b notes: code:1 A typo.");
    assert_has(
        &solo.works("git quorum status"),
        "4 runs of reviewers this week",
    );
}

#[test]
fn a_revision_that_keeps_its_own_file_in_a_conflict_is_shown_with_what_it_undoes() {
    let solo = panel_with_one_objector();
    solo.works("git switch -qc mine && echo bug >readme && git commit -qam Mine");
    solo.app.no(6, "OBJECTED", &["propose", "--wait"]);
    solo.lands("readme");
    let objects = r#"case $prompt in *"that this version removes"*"| readme: fine"*)
        findings='{"blocking":true,"file":"readme","line":1,"what":"It undoes a change."}'; esac"#;
    put(&solo, "b", "before", objects);
    solo.works("git switch -q mine && echo good >readme && git commit -qam Better");
    solo.works(&format!("git merge -q -X ours {}", solo.main()));
    assert_has(
        &solo.sh("git quorum propose --wait").out,
        "It undoes a change.",
    );
    let prompt = prompt_of(&solo, "a");
    for words in [
        "Your verdict was: reject",
        "What differs from that version",
        "\n-fine\n+good\n",
    ] {
        assert_has(&prompt, words);
    }
}

#[test]
fn a_change_that_is_about_to_conflict_costs_no_review() {
    let solo = Solo::new();
    put(
        &solo,
        "a",
        "before",
        r#"until [ -e "$HOME/go" ]; do sleep 0.1; done"#,
    );
    let before = solo.runs("b");
    solo.write("readme", "first\n");
    let first = id(&solo.app.ok(&["propose", "-m", "First"]));
    solo.wait(|| solo.runs("b") > before);
    solo.works(
        "git switch -qc second quorum/main && echo second >readme && git commit -qam Second",
    );
    let waits = format!(
        "for {} \"readme\", which changes the same lines",
        &first[..12]
    );
    solo.wait(|| {
        solo.sh("git quorum propose --wait --timeout 1")
            .out
            .contains(&waits)
    });
    put(&solo, "a", "go", "");
    assert_has(
        &solo.sh("git quorum propose --wait 2>&1").out,
        "conflicts in readme with",
    );
    assert_eq!(solo.runs("b"), before + 1);

    // The author keeps its own file. `b` objects only if the prompt marks the lost line.
    let undone = r#"{"blocking":true,"file":"readme","what":"Undone."}"#;
    let objects = format!("case $prompt in *'| readme: first'*) findings='{undone}'; esac");
    put(&solo, "b", "before", &objects);
    let main = solo.main();
    solo.app.git(&["merge", "-q", "-X", "ours", &main]);
    solo.app.no(6, "OBJECTED", &["propose", "--wait"]);
    assert_eq!(solo.main(), main);
}

#[test]
fn a_stand_in_reads_for_a_reviewer_without_quota_and_the_landing_says_so() {
    let solo = Solo::new();
    let (file, script) = (
        solo.panel().join("panel.toml"),
        solo.world.path("review.sh"),
    );
    let table = format!("\n[reviewers.a.stand_in]\ncommand = [{script:?}]\n");
    fs::write(&file, fs::read_to_string(&file).unwrap() + &table).unwrap();
    put(&solo, "a", "before", "exit 75");
    let home = solo.panel().join("stand-ins/homes/a");
    fs::create_dir_all(&home).unwrap();
    fs::write(home.join("before"), "exit 77").unwrap();
    let failed = solo.app.run(&solo.start_args(&[]));
    assert_has(
        &(failed.out + &failed.err),
        "its stand-in: it needs a login",
    );
    fs::remove_file(home.join("before")).unwrap();
    solo.start(&[]);
    solo.write("code", "fine\n");
    assert_has(
        &solo.works("git quorum propose --wait"),
        "a stand-in read for a",
    );
    assert_has(
        &solo.works("git quorum audit --all"),
        "that was a stand-in for a",
    );
}

#[test]
fn a_run_without_a_result_has_its_cost() {
    let solo = Solo::new();
    let file = solo.panel().join("panel.toml");
    let table = "[reviewers.a]\nusage_at = \"/usage\"\ncost_at = \"/cost\"\n";
    let settings = fs::read_to_string(&file).unwrap();
    fs::write(&file, settings.replace("[reviewers.a]\n", table)).unwrap();
    solo.start(&[]);
    let once = r#"[ ! -e "$HOME/paid" ] || exit 75
        touch "$HOME/paid"; echo '{"usage":{"input_tokens":9},"cost":0.004}'; exit"#;
    put(&solo, "a", "before", once);
    solo.write("code", "fine\n");
    solo.sh("git quorum propose --wait --timeout 1");
    solo.wait(|| solo.works("git quorum status").contains("at least $0.0040"));
}

#[test]
fn an_error_that_quotes_a_secret_is_masked() {
    let solo = Solo::new();
    let file = solo.panel().join("panel.toml");
    let table = "[reviewers.a]\nenv = [\"API_KEY=made-up-key\"]\n";
    let settings = fs::read_to_string(&file).unwrap();
    fs::write(&file, settings.replace("[reviewers.a]\n", table)).unwrap();
    put(
        &solo,
        "a",
        "before",
        "echo \"Bad header $API_KEY\" >&2; exit 1",
    );
    let failed = solo.app.run(&solo.start_args(&[]));
    assert_has(&(failed.out + &failed.err), "Bad header ***");
    let kept = fs::read_to_string(solo.panel().join("trials/a/output")).unwrap();
    assert_eq!(kept, "Bad header ***\n");

    // A finding is cut after 1,000 bytes, which is inside the key.
    let finding = r#"{"blocking":true,"file":"code","what":"'$(printf %0990d 0)$API_KEY'"}"#;
    put(&solo, "a", "before", &format!("findings='{finding}'"));
    solo.start(&[]);
    solo.write("code", "fine\n");
    assert_has(&solo.sh("git quorum propose --wait").out, "000***");
}

#[test]
fn an_upheld_finding_reaches_the_author_and_a_dismissed_one_is_not_hers_to_fix() {
    let solo = panel_with_one_objector();
    solo.write("code", "1\n2\n3\n4\n5\n6\n7\n8\n");
    a_finds(&solo, true, 1, "Old.");
    objected_edit(&solo, "s/3/three/");
    put(&solo, "a", "holds", "true");
    let beside = r#"{"blocking":true,"file":"code","line":2,"what":"New."},
        {"blocking":false,"file":"code","line":1,"what":"Style."}"#;
    put(
        &solo,
        "a",
        "before",
        &format!("findings='{beside}'\n{JUDGE}"),
    );
    let change = objected_edit(&solo, "s/4/four/");
    assert_has(&solo.sh("git quorum propose --wait").out, "code:1 Old.");

    let old = dismissal_of("blocking: code:1: Old.");
    as_owner(&solo, &["comment", &change, "-m", &old]);
    let objected = solo.sh("git quorum propose --wait").out;
    assert_has(&objected, "code:1 (dismissed by the owner) Old.");
    let tasks = solo.sh("git quorum next --json").out.replace(' ', "");
    assert_has(&tasks, r#""what":"New.""#);
    assert!(!tasks.contains(r#""what":"Old.""#), "{tasks}");

    let new = dismissal_of("blocking: code:2: New.");
    as_owner(&solo, &["comment", &change, "-m", &new]);
    solo.wait(|| solo.sh("git quorum propose --wait").code == 9);
    assert_has(&solo.app.run(&["next"]).out, "--override");
}

#[test]
fn a_dismissed_finding_that_comes_again_in_other_words_goes_to_the_owner() {
    let solo = panel_with_one_objector();
    solo.write("code", "1\n2\n3\n4\n");
    a_finds(&solo, true, 1, "Old.");
    let change = objected_edit(&solo, "s/3/three/");
    let dismissal = dismissal_of("blocking: code:1: Old.");
    as_owner(&solo, &["comment", &change, "-m", &dismissal]);
    a_finds(&solo, true, 1, "Reworded.");
    objected_edit(&solo, "s/4/four/");
    solo.wait(|| solo.sh("git quorum propose --wait").code == 9);
    assert_has(
        &solo.app.run(&["next"]).out,
        "findings with these words or lines",
    );
    assert!(!solo.has("code"));
}

#[test]
fn an_approval_cannot_uphold_a_blocking_finding() {
    let solo = panel_with_one_objector();
    solo.write("code", "bug\n1\n");
    objected_edit(&solo, "s/1/one/");
    put(&solo, "a", "holds", "true");
    put(&solo, "a", "lenient", "");
    solo.app.commit("code", "bug\n2\n");
    solo.wait(|| {
        let pending = solo.sh("git quorum propose --wait --timeout 1").out;
        pending.contains("it upholds a blocking finding")
    });
    assert!(!solo.has("code"));
}

#[test]
fn after_three_rejections_the_owner_sees_the_last_finding_and_status_names_who_must_act() {
    let solo = panel_with_one_objector();
    solo.write("code", "bug\n1\n2\n3\n4\n");
    for edit in ["s/1/one/", "s/2/two/", "s/3/three/"] {
        objected_edit(&solo, edit);
    }
    solo.wait(|| solo.sh("git quorum propose --wait").code == 9);
    let status = solo.works("git quorum status");
    assert!(!status.contains("propose --wait"), "{status}");
    solo.app.ok(&["stop"]);
    let stopped = solo.works("git quorum status --json");
    assert_has(&stopped, r#""next":"git quorum start""#);

    solo.app.ok(&["start"]);
    solo.works("sed -i.old s/4/four/ code && rm code.old && git commit -qam Edit");
    let unread = solo.sh("git quorum propose --wait").out;
    assert_has(&unread, "a has not reviewed");
    let next = solo.app.run(&["next"]).out;
    assert_has(&next, "a has not reviewed this version");
    assert_has(&next, "It is a bug. When: Always. (finding");
}

#[test]
fn a_conflict_names_its_cause_and_not_another_change_of_the_file() {
    let solo = Solo::new();
    solo.write("code", "1\n2\n3\n4\n5\n6\n7\n8\n9\n");
    solo.works("git quorum propose --wait && git branch late");
    for (line, title) in [(1, "Before"), (5, "Cause"), (9, "After")] {
        solo.works(&format!(
            "sed -i.old s/{line}/{title}/ code && rm code.old && git commit -qam {title} && git quorum propose --wait"
        ));
    }
    solo.works(
        "git switch -q late && sed -i.old s/5/five/ code && rm code.old && git commit -qam Late",
    );
    assert_has(
        &solo.sh("git quorum propose --wait").err,
        "since \"Cause\" landed",
    );
}

#[test]
fn two_findings_of_one_line_neither_hide_each_other_nor_share_a_dismissal() {
    let solo = panel_with_one_objector();
    solo.write("code", "1\n2\n3\n4\n5\n");
    a_finds(&solo, true, 1, "Old.");
    objected_edit(&solo, "s/3/three/");
    put(&solo, "a", "holds", "true");
    a_finds(&solo, true, 1, "New.");
    let change = objected_edit(&solo, "s/4/four/");
    assert_has(&solo.sh("git quorum propose --wait").out, "code:1 Old.");

    let dismissal = dismissal_of("blocking: code:1: Old.") + ": It is meant so.";
    as_owner(&solo, &["comment", &change, "-m", &dismissal]);
    let change = objected_edit(&solo, "s/5/five/");
    assert_has(&prompt_of(&solo, "a"), "dismissed it: It is meant so.");
    let shown = solo.works(&format!("git quorum show --full {change}"));
    assert_has(&shown, "code:1: New.");
    assert!(!shown.contains("repeats dismissed"), "{shown}");
}

#[test]
fn the_owner_sees_a_fault_that_is_found_at_a_hearing() {
    let solo = panel_with_one_objector();
    let new = r#"findings='{"blocking":true,"file":"code","what":"It loses data."}'; esac"#;
    put(&solo, "a", "before", &JUDGE.replace("findings=; esac", new));
    for name in ["a", "b"] {
        put(&solo, name, "holds", "false");
    }
    dispute_a_bug(&solo);
    solo.app.no(9, "NEEDS_PERSON", &["propose", "--wait"]);
    assert_has(&solo.app.run(&["next"]).out, "It loses data.");
}

#[test]
fn a_bare_name_finds_the_one_changed_file_that_has_it() {
    let solo = panel_with_one_objector();
    a_finds(&solo, true, 1, "Wrong.");
    solo.works("git switch -qc work");
    for (directory, shown) in [("one", "one/code:1 Wrong."), ("two", "(no such line)")] {
        solo.works(&format!(
            "mkdir {directory} && echo x >{directory}/code && git add . && git commit -qm Add"
        ));
        assert_has(&solo.sh("git quorum propose --wait").out, shown);
    }
}

#[test]
fn changes_of_one_second_wait_for_the_first_and_status_names_it() {
    let solo = Solo::new();
    put(&solo, "a", "before", "sleep 600");
    let second = solo.works("date +%s");
    let app = solo.app.with("GIT_QUORUM_TIME", second.trim());
    let ids = ["1", "2", "3", "4"].map(|name| {
        app.git(&["switch", "-qc", name, "quorum/main"]);
        app.commit("code", name);
        id(&app.ok(&["propose", "-m", name]))
    });
    let words = format!("waits in the conflict queue for {}", &ids[0][..12]);
    solo.wait(|| solo.works("git quorum status").matches(&words).count() == 3);
}

#[test]
fn a_dismissed_note_does_not_come_back() {
    let solo = panel_with_one_objector();
    a_finds(&solo, false, 1, "A typo.");
    solo.write("code", "1\n2\n3\n");
    let change = id(&solo.app.ok(&["propose", "-m", "Count"]));
    solo.wait(|| solo.has("code"));
    as_owner(
        &solo,
        &[
            "comment",
            &change,
            "-m",
            &dismissal_of("note: code:1: A typo."),
        ],
    );
    solo.write("code", "1\n2\n3\n4\n");
    let landed = solo.works("git quorum propose --wait");
    assert!(!landed.contains("A typo."), "{landed}");
    a_finds(&solo, false, 5, "Another typo.");
    solo.write("code", "1\n2\n3\n4\n5\n");
    assert_has(&solo.works("git quorum propose --wait"), "Another typo.");
}

#[test]
fn the_owner_is_offered_to_pause_a_reviewer_that_she_has_set_aside_three_times() {
    let solo = panel_with_one_objector();
    let key = format!("--key '{}'", solo.owner_key);
    for file in ["one", "two", "three"] {
        assert!(!solo.works("git quorum next").contains("pause"));
        solo.write(file, "bug\n");
        let change = id(&solo.app.no(6, "OBJECTED", &["propose", "--wait"])["data"]);
        solo.works(&format!(
            "git quorum approve {change} --as owner {key} --override -m Wrong"
        ));
        solo.wait(|| solo.has(file));
    }
    let offer = solo.works("git quorum next");
    assert_has(&offer, "every change comes to you");
    solo.works(&format!(
        "{} {key}",
        command_in(&offer, "git quorum pause a")
    ));
    assert!(!solo.works("git quorum next").contains("objects alone"));
}
