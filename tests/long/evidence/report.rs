//! What a reader of `verify`, `why` and `audit` learns first.

use git_quorum::{Context, Session, Verify, Why, verify, why};
use serde_json::json;
use testutils::fixtures::bypass::{slip, team};
use testutils::fixtures::evidence::merges::scene::{Scene, report};
use testutils::world::{Seat, Team};

const FORMATS: [&str; 3] = ["text", "md", "html"];

#[test]
fn thirteen_ordinary_changes_take_three_lines_of_verify_and_thirty_seven_of_audit() {
    let mut scene = Scene::new();
    for number in 0..13 {
        scene.merge(&format!("file{number}"));
    }
    let auditor = scene.auditor();
    for (command, most) in [("verify", 3), ("audit", 37)] {
        let run = auditor.run(&[command]);
        assert!(
            run.out
                .starts_with("Verified: a quorum approved all 13 changes on main"),
            "{run:?}"
        );
        assert!(
            run.out.lines().count() + run.err.lines().count() <= most,
            "{}",
            run.out
        );
    }
}

/// Asserts that a clone whose ledger lacks the approval of the file `new` accuses nobody, and that
/// `--genesis` fetches the approval.
fn assert_is_only_old(auditor: &Seat, ledger: &str) {
    for (args, code) in [
        (&["verify", "--offline"][..], 7),
        (&["verify", "--offline", "main", "--at", "HEAD"], 7),
        (&["why", "new:1"], 6),
        (&["audit", "--offline"], 0),
        (&["audit", "--offline", "--format=md"], 0),
        (&["audit", "--offline", "--format=html"], 0),
    ] {
        let run = auditor.run(args);
        assert_eq!(run.code, code, "{run:?}");
        let printed = run.out + &run.err;
        assert!(
            printed.contains("copy of the ledger") && printed.contains("git quorum sync"),
            "{printed}"
        );
        for accusation in [
            "FAILED:",
            "VIOLATION",
            "OPEN GAP",
            "WITHOUT",
            "Responsible",
            "--rewrite",
        ] {
            assert!(!printed.contains(accusation), "{args:?}: {printed}");
        }
    }
    let fetched = auditor.run(&["audit", "--genesis", ledger]).out;
    assert!(
        fetched.starts_with("Verified:") && !fetched.contains("last sync"),
        "{fetched}"
    );
}

#[test]
fn a_pull_without_a_sync_accuses_nobody_and_hides_no_bypass() {
    let (team, _) = team();
    let ledger = team.seats[0].git(&["config", "quorum.ledger"]);
    let auditor = team.world.seat("auditor", team.server.to_str().unwrap());
    auditor.ok(&["join", "--genesis", &ledger]);
    team.decide("new");
    auditor.git(&["pull", "-q"]);
    assert_is_only_old(&auditor, &ledger);

    slip(&team.seats[0]);
    auditor.sync();
    for format in FORMATS {
        let page = report(&auditor, format);
        for words in [
            "main has commits that no quorum approved",
            "Changes on main",
        ] {
            assert!(page.contains(words), "{page}");
        }
    }
}

#[test]
fn a_pulled_merge_without_its_receipt_accuses_nobody_and_hides_no_gap() {
    let mut scene = Scene::new();
    let ledger = scene.forge.lab.ledger.to_string();
    let auditor = scene.clone_as("auditor");
    auditor.ok(&["join", "--genesis", &ledger]);
    scene.merge("new");
    scene.publish();
    auditor.git(&["pull", "-q"]);
    assert_is_only_old(&auditor, &ledger);

    scene.push("pushed");
    scene.publish();
    auditor.sync();
    scene.merge("newest");
    scene.publish();
    auditor.git(&["pull", "-q"]);
    let text = auditor.run(&["verify", "--offline"]).out;
    assert!(
        text.starts_with("FAILED:") && text.contains("OPEN GAP (1)"),
        "{text}"
    );
}

#[test]
fn html_has_every_line_of_the_details_and_its_links_lead_somewhere() {
    let mut scene = Scene::new();
    scene.merge("one");
    let auditor = scene.auditor();
    let html = report(&auditor, "html");
    let letters = |text: &str| {
        text.replace("&quot;", "")
            .replace(|c: char| !c.is_alphanumeric(), "")
    };
    let between_tags = html.split('<').filter_map(|it| Some(it.split_once('>')?.1));
    let shown = letters(&String::from_iter(between_tags));
    let text = auditor.run(&["audit", "--all"]).out;
    let (_, details) = text.split_once("\nLedger\n").unwrap();
    assert!(details.contains("automatic votes of"), "{text}");
    // The heading of a decision has more columns in HTML.
    for line in details.lines().filter(|it| !it.contains("  decided  ")) {
        assert!(shown.contains(&letters(line)), "{line}: {html}");
    }
    let links = Vec::from_iter(html.split("href=\"#").skip(1));
    assert!(links.len() >= 2, "the table and the timeline have one each");
    for link in links {
        let (anchor, _) = link.split_once('"').unwrap();
        assert_eq!(html.matches(&format!("id=\"{anchor}\"")).count(), 1);
    }
}

#[test]
fn the_views_of_the_library_are_the_data_of_the_commands() {
    let mut scene = Scene::new();
    let merges = ["one", "two"].map(|file| Some(scene.merge(file).after));
    let auditor = scene.auditor();
    let repo = scene.world.open(&auditor.dir.join(".git"));
    let context = Context::new(auditor.state.clone());
    let request = Verify {
        all_backed: true,
        ..Verify::default()
    };
    let verified = verify(repo.clone(), &context, &request).unwrap().view;
    assert_eq!(json!(verified), auditor.ok(&["verify", "--backed"]));
    let records = &verified.examination.changes.records;
    assert_eq!(Vec::from_iter(records.iter().map(|it| it.commit)), merges);

    let session = Session::open(repo, &context).unwrap();
    let found = why(&session, &Why::new("one:1")).unwrap().view;
    assert_eq!(json!(found), auditor.ok(&["why", "one:1"]));
    assert_eq!(found.records[0].commit, merges[0]);
}

#[test]
fn a_push_before_the_first_approved_change_is_named_by_its_date() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    // An earlier release records no start.
    std::fs::remove_dir_all(alice.dir.join(".git/quorum/seen")).unwrap();
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    let mut commit = team.world.command("git", &alice.dir);
    commit.args(["commit", "-q", "--allow-empty", "-m", "Slipped in"]);
    assert!(
        commit
            .env("GIT_COMMITTER_DATE", "2099-01-01T00:00:00Z")
            .status()
            .unwrap()
            .success()
    );
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    alice.sync();
    let check = |verdict: &str, of_verify: i32| {
        for (command, code) in [("verify", of_verify), ("audit", 0)] {
            let run = alice.run(&[command]);
            assert!(run.code == code && run.out.starts_with(verdict), "{run:?}");
            assert!(
                run.out.contains("NO APPROVAL ON RECORD") && run.out.contains("Slipped in"),
                "{run:?}"
            );
        }
    };
    check("Not verified:", 7);
    team.decide("first");
    check("Verified, with exceptions:", 0);
}
