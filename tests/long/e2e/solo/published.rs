//! The long stories that go with `tests/program/e2e/solo/published.rs`.

use std::fs;

use testutils::fixtures::solo::published::assert_verifies;
use testutils::fixtures::solo::terminal::{PUBLISH, converse};
use testutils::fixtures::solo::{PANEL, Solo};
use testutils::world::id;

const UNCONFIRMED: &str = "the forge has not confirmed it yet";

#[test]
fn an_older_copy_of_a_ledger_that_the_forge_has_lost_accuses_nobody() {
    let solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    solo.lands("one");
    solo.wait_until_published();
    let ledger = solo.ledger();
    let auditor = solo.plain_clone("auditor");
    assert_verifies(&auditor, &ledger);
    solo.lands("two");
    solo.wait_until_published();
    solo.app.ok(&["stop"]);
    let names = solo.on_forge(&["for-each-ref", "--format=%(refname)", "refs/quorum/"]);
    for name in names.lines() {
        solo.on_forge(&["update-ref", "-d", name]);
    }
    auditor.git(&["pull", "-q", "--ff-only"]);
    for command in ["verify", "audit"] {
        let stale = auditor.no(1, "EXCHANGE_INCOMPLETE", &[command, "--genesis", &ledger]);
        assert_eq!(stale["data"]["verdict"], "not-verified");
    }
}

#[test]
fn clones_with_other_remotes_or_without_the_branch_are_told_the_way_on() {
    let mut solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    let ledger = solo.ledger();
    let verify = ["verify", "--genesis", &ledger];
    let url = solo.forge.display().to_string();
    let auditor = solo.plain_clone("auditor");
    auditor.git(&["remote", "rename", "origin", "hub"]);
    auditor.git(&["remote", "add", "fork", &url]);
    assert!(
        auditor
            .run(&verify)
            .err
            .contains("git config quorum.remote")
    );
    auditor.git(&["config", "quorum.remote", "hub"]);
    auditor.ok(&verify);
    auditor.git(&["config", "--unset", "quorum.remote"]);
    assert!(auditor.run(&verify).err.contains("several remotes"));

    solo.works("git clone -q --bare ../app.git ../fork.git");
    let fork = solo.world.path("fork.git");
    let refused = solo.world.seat("fork", fork.to_str().unwrap()).run(&verify);
    assert!(refused.err.contains("clone of the original"), "{refused:?}");

    solo.lose_the_machine(&url, "second");
    solo.works("git switch -q --detach && git branch -D main && git branch -Dr origin/main");
    solo.works("git remote set-branches origin docs");
    let refused = solo.app.run(&solo.start_args(&["--again", PANEL[0]]));
    let fetch = "git fetch origin refs/heads/main:refs/remotes/origin/main";
    assert!(refused.err.contains(fetch), "{refused:?}");
    solo.works(fetch);
    solo.start(&["--again", PANEL[0]]);
}

#[test]
fn one_fetch_finds_a_renamed_branch_and_its_old_changes_are_not_open() {
    let solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    solo.write("one", "fine\n");
    let change = id(&solo.app.ok(&["propose", "-m", "A change"]));
    solo.wait(|| solo.has("one"));
    solo.wait_until_published();
    let ledger = solo.ledger();
    let verify = ["verify", "--all", "--genesis", &ledger];
    let auditor = solo.plain_clone("auditor");
    solo.on_forge(&["branch", "-m", "main", "trunk"]);
    solo.app.git(&["fetch", "-q", "--prune", "origin"]);
    solo.start(&["--protect=trunk"]);
    let status = solo.app.run(&["status"]);
    assert!(status.out.contains("no open change"), "{status:?}");
    assert_eq!(
        solo.app.ok(&["show", &change])["proposal"]["state"],
        "landed"
    );

    let watcher = solo.plain_clone("watcher");
    solo.wait(|| watcher.run(&verify).out.contains("refs/heads/trunk"));
    let verified = auditor.run(&verify);
    assert!(verified.out.contains("trunk (origin)"), "{verified:?}");
}

#[test]
fn rubbish_on_the_forge_neither_stops_the_panel_nor_counts() {
    let solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    solo.lands_renewed("one");
    solo.wait_until_published();
    let ledger = solo.ledger();
    let writer = solo.plain_clone("writer");
    writer.commit("rubbish", "rubbish\n");
    let prefix = format!("refs/quorum/{}", &ledger[..16]);
    for name in ["genesis", "lane/a", "lane/nobody", "kept/author", "other"] {
        writer.git(&["push", "-q", "origin", &format!("+HEAD:{prefix}/{name}")]);
    }
    let other_ledger = "HEAD:refs/quorum/0707070707070707/genesis";
    writer.git(&["push", "-q", "origin", other_ledger]);

    solo.lands_renewed("two");
    solo.wait_until_published();
    assert_verifies(&solo.plain_clone("auditor"), &ledger);
}

#[test]
fn a_finding_is_published_without_the_key_that_it_quotes() {
    let solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    let key = ["AKIA", "MADEUPMADEUPMADE"].concat();
    let quote = format!("findings=$(echo \"$findings\" | sed 's/a bug/the key {key}/')");
    fs::write(solo.panel().join("homes/a/before"), quote).unwrap();
    solo.write("code", &format!("bug {key}\n"));
    let propose = ["propose", "--wait", "--allow-credentials"];
    assert_ne!(solo.app.run(&propose).code, 0);
    let all = ["log", "--all", "--patch"];
    solo.wait(|| solo.on_forge(&all).contains("It is the key"));
    assert!(!solo.on_forge(&all).contains(&key));
}

#[test]
fn after_a_rewrite_the_ledger_brings_no_removed_commit_back() {
    let solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    solo.lands("clean");
    let clean = solo.main();
    solo.lands_renewed("leak");
    solo.wait_until_published();
    solo.on_forge(&["update-ref", "refs/heads/main", &clean]);
    solo.wait(|| solo.mirror()["state"] == "rewritten");
    let holders = [
        "for-each-ref",
        "--format=%(refname)",
        "refs/quorum/*/kept/*",
        "refs/quorum/*/landed",
        "refs/quorum/*/proposal/*",
    ];
    for name in solo.on_forge(&holders).lines() {
        solo.on_forge(&["update-ref", "-d", name]);
    }
    let advice = solo.works("git quorum next || true");
    assert!(advice.contains("DROPS the landed changes"), "{advice}");
    let rewrite = solo
        .app
        .ok(&["propose", &clean, "--rewrite", "-m", "Follow"]);
    let key = format!("--key={}", solo.owner_key);
    let overriding = ["--as=owner", &key, "--override", "-m", "I have read it."];
    solo.app
        .ok(&[&["approve", &id(&rewrite)], &overriding[..]].concat());
    solo.wait(|| solo.main() == clean);

    solo.lands_renewed("later");
    solo.wait_until_published();
    let files = solo.on_forge(&["log", "--all", "--format=", "--name-only"]);
    assert!(!files.contains("leak"), "{files}");
    let auditor = solo.plain_clone("auditor");
    auditor.ok(&["verify", "--backed", "--genesis", &solo.ledger()]);
}

#[test]
fn a_new_clone_continues_from_the_forge_and_an_audit_covers_all_ledgers() {
    let mut solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    let url = solo.forge.display().to_string();
    let mut ledgers = Vec::new();
    for name in ["second", "third"] {
        solo.lands_renewed(name);
        solo.wait_until_published();
        ledgers.insert(0, solo.ledger());
        solo.lose_the_machine(&url, name);
        let refused = solo.app.run(&solo.start_args(&PANEL[..1]));
        assert!(refused.err.contains("start --again"), "{refused:?}");
        solo.start(&["--again", PANEL[0]]);
        solo.hurry_mirror();
    }
    solo.lands("last");
    solo.wait_until_published();

    let (auditor, latest) = (solo.plain_clone("auditor"), solo.ledger());
    let verified = assert_verifies(&auditor, &latest);
    let start = format!(r#"refs stood at: {{\"charter\":\"{latest}"#);
    let entries = auditor.git(&["log", "--all", "--format=%B"]);
    assert_eq!(entries.matches(&start).count(), 1, "{entries}");
    let text = auditor.run(&["verify", "--genesis", &latest]).out;
    assert_eq!(text.matches("verified up to").count(), 2, "{text}");
    for (index, ledger) in ledgers.iter().enumerate() {
        assert_eq!(verified["earlier_ledgers"][index]["ledger"], *ledger);
        let report = auditor.ok(&["audit", "--genesis", &latest, "--earlier", ledger]);
        assert_eq!(report["ledger"], *ledger);
        assert_eq!(report["violations"], serde_json::json!([]));
    }
    let page = auditor.run(&["audit", "--genesis", &latest, "--format=html"]);
    // Each `start --again` has named its ledger in a commit that only the owner approved.
    for words in ["5 of 7 changes", "Needs attention: Override (2)."] {
        assert!(page.out.contains(words), "{page:?}");
    }
    let outdated = auditor.run(&["verify", "--genesis", &ledgers[0]]);
    assert!(outdated.err.contains(&latest), "{outdated:?}");
}

#[test]
fn a_ledger_that_the_project_does_not_name_is_continued_only_at_the_owners_word() {
    let mut solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    let ledger = solo.ledger();
    solo.app.ok(&["stop"]);
    solo.on_forge(&["update-ref", "refs/heads/main", "main~"]);
    solo.lose_the_machine(&solo.forge.display().to_string(), "second");
    let again = solo.start_args(&["--again", PANEL[0]]);
    let refusal = solo.app.no(2, "NOT_CONFIRMED", &again).to_string();
    assert!(refusal.contains(&ledger), "{refusal}");
    assert_eq!(solo.app.git(&["for-each-ref", "refs/quorum"]), "");

    solo.app.ok(&["join", "--genesis", &ledger]);
    assert_ne!(solo.app.ok(&again)["ledger"], ledger);
}

#[test]
fn a_new_ledger_says_that_it_drops_a_history_which_was_never_published() {
    let mut solo = Solo::with_quick_mirror(&[]);
    solo.lose_the_machine(&solo.forge.display().to_string(), "second");
    let (_, notes) = solo.app.noted(&solo.start_args(&["--again", PANEL[0]]));
    assert!(notes.contains("NONE of its decisions"), "{notes}");
}

#[test]
fn a_panel_stops_for_good_when_another_copy_has_signed_and_a_successor_keeps_that_work() {
    let mut solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    let idle = solo.plain_clone("idle");
    idle.ok(&solo.start_args(&[]));
    // Files that are restored in place look like the original, and no clone shows the loss.
    let in_panel = format!("cd '{}'", solo.panel().display());
    solo.app.ok(&["stop"]);
    solo.works(&format!("{in_panel} && cp -a . ../../backup"));
    solo.app.ok(&["start"]);
    solo.lands("elsewhere");
    solo.wait_until_published();
    solo.app.ok(&["stop"]);
    solo.works(&format!(
        "{in_panel} && rm -rf clone state repo.git/* && cp -a ../../backup/. ."
    ));
    let panel = solo.panel();
    fs::remove_dir_all(&solo.app.dir).unwrap();
    solo.app = idle;

    solo.app.run(&["start"]);
    solo.wait(|| panel.join("rival.json").exists());
    for command in ["status", "next"] {
        let told = solo.works(&format!("git quorum {command} || true"));
        assert!(told.contains("this copy signs nothing"), "{told}");
        assert!(told.contains("start --again"), "{told}");
    }

    // `start` casts the votes for a new charter itself, so it asks the forge too.
    solo.app.ok(&["stop"]);
    fs::remove_file(panel.join("rival.json")).unwrap();
    let new_author = solo.start_args(&["--author=helper"]);
    solo.app.no(4, "SIGN_STATE_AHEAD", &new_author);

    solo.start(&["--again"]);
    assert!(solo.has("elsewhere"));
    solo.lands("later");
    solo.assert_sound();
}

#[test]
fn a_landing_that_the_forge_refused_survives_the_machine() {
    let mut solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    solo.refuse("refs/heads/main", "No.");
    solo.lands("one");
    solo.wait(|| solo.mirror()["state"] == "refused");
    solo.lose_the_machine(&solo.forge.display().to_string(), "second");
    solo.start(&["--again", PANEL[0]]);
    assert!(solo.has("one"));
}

#[test]
fn a_protected_branch_is_reported_to_the_author_and_a_push_ends_that() {
    let solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    let words = "Not allowed to push to protected branch main";
    solo.refuse("refs/heads/main", words);
    solo.write("one", "fine\n");
    let first = solo.works("git quorum propose --wait");
    // On a slow machine, the refusal can come after the wait.
    assert!(
        first.contains(words) || first.contains(UNCONFIRMED),
        "{first}"
    );
    solo.wait(|| solo.mirror()["state"] == "refused");
    solo.write("two", "fine\n");
    let landed = solo.works("git quorum propose --wait");
    assert!(landed.contains("the forge refuses the push"), "{landed}");
    let advice = solo.works("git quorum next || true");
    assert!(advice.contains("allow list"), "{advice}");
    assert!(!advice.contains("--rewrite"), "{advice}");

    // With the usual interval, no poll comes to the rescue.
    fs::remove_file(solo.forge.join("hooks/update")).unwrap();
    let file = solo.panel().join("panel.toml");
    let text = fs::read_to_string(&file).unwrap();
    fs::write(file, text.replace("poll_interval = 1\n", "")).unwrap();
    solo.start(&[]);
    solo.wait_until_published();
    assert_verifies(&solo.plain_clone("auditor"), &solo.ledger());
}

#[test]
fn a_forge_that_hangs_does_not_hold_the_author_and_she_is_told() {
    let solo = Solo::with_quick_mirror(&[]);
    let hook = "while [ -e hooks/update ]; do sleep 0.1; done";
    solo.world.script("app.git/hooks/update", hook);
    solo.write("one", "fine\n");
    let landed = solo.works("git quorum propose --wait");
    assert!(landed.contains(UNCONFIRMED), "{landed}");
    fs::remove_file(solo.forge.join("hooks/update")).unwrap();
    solo.wait_until_published();
    let again = solo.works("git quorum propose --wait");
    assert!(!again.contains("forge"), "{again}");
}

#[test]
fn a_forge_that_refuses_only_the_ledger_still_gets_each_landing() {
    let solo = Solo::with_quick_mirror(&["--publish-ledger"]);
    solo.refuse("refs/quorum/*", "Only branches and tags.");
    for file in ["one", "two"] {
        solo.lands(file);
        solo.wait_for_forge();
    }
    solo.wait(|| {
        let advice = solo.works("git quorum next || true");
        advice.contains("--no-publish-ledger")
    });
}

#[test]
#[cfg_attr(
    not(all(has_script, has_landlock)),
    ignore = "needs script and Landlock"
)]
fn a_first_start_offers_to_publish_the_ledger() {
    let solo = Solo::unstarted();
    let line = "git quorum start --port 0 --reviewer a=../review.sh --check true";
    let answers = [
        (PUBLISH, "y"),
        ("New passphrase: ", "sesame"),
        ("The same again: ", "sesame"),
    ];
    let shown = converse(&solo, line, &answers);
    assert!(!shown.contains("only copy"), "{shown}");
    solo.wait(|| solo.on_forge(&["for-each-ref"]).contains("/genesis"));
}
