//! `audit`, `why` and the other commands that read a ledger with a forge branch.

use serde_json::json;
use testutils::fixtures::evidence::merges::scene::{Scene, add_four_gaps, column, passing, report};
use testutils::forge_lab::{VOTERS, team};

#[test]
fn why_names_the_request_or_the_gap_behind_a_line_or_a_commit() {
    let mut scene = Scene::new();
    let start = scene.forge.start;
    let request = scene
        .forge
        .open_from(start, &[&[("a", "1\n")], &[("b", "1\n")]]);
    scene.forge.clear(&request);
    let merged = scene.forge.merge(&request);
    scene.forge.record(merged);
    let gap = scene.push("pushed");
    let unmerged = scene.forge.cleared(&[("c", "1\n")]);
    let auditor = scene.auditor();

    for (asked, result) in [("a:1", "intermediate"), ("HEAD~1", "backed")] {
        let found = auditor.ok(&["why", asked]);
        assert_eq!(found["forge"][0]["result"], result);
        assert_eq!(found["forge"][0]["merge"]["request"]["number"], 1);
        let decision = &found["decisions"]["shown"][0];
        assert_eq!(decision["proposal"], json!(request.id));
        assert_eq!(decision["reviews"].as_array().unwrap().len(), 3);
    }
    let by_number = auditor.ok(&["why", "#1"]);
    assert_eq!(by_number["forge"][0]["commit"], json!(merged.after));

    let pushed = auditor.no(6, "NO_DECISION", &["why", "pushed:1"]);
    assert_eq!(pushed["data"]["forge"][0]["gap"]["commit"], gap);
    let proposed = scene.forge.lab.tally.ref_change(unmerged.id).unwrap().to;
    let proposed = proposed.unwrap().to_string();
    for (asked, state) in [
        ("readme:1", "older-than-decisions"),
        (&proposed, "not-in-ref"),
    ] {
        let found = auditor.no(6, "NO_DECISION", &["why", asked]);
        assert_eq!(column(&found["data"]["origins"], "state"), [state]);
    }
    let (_, notes) = auditor.noted(&["why", &unmerged.id.to_string()]);
    assert!(notes.contains("backs no commit"), "{notes}");
}

#[test]
fn the_gaps_of_an_earlier_period_stay_in_the_audit() {
    let mut scene = Scene::new();
    let merged = scene.merge("first");
    let gap = scene.push("pushed");
    let charter = scene
        .forge
        .propose_charter(team(&VOTERS, Some(scene.forge.main)));
    scene.forge.decide(charter);
    scene.merge("second");
    let auditor = scene.auditor();

    assert_eq!(passing(&auditor, &[])["counts"]["backed"], 1);
    let report = auditor.ok(&["audit"]);
    assert_eq!(report["violations"], json!([]));
    let earlier = &report["forge_branches"][0];
    assert_eq!(earlier["has_ended"], true);
    assert_eq!(column(&earlier["open_gaps"], "commit"), [&gap]);
    assert_eq!(report["clearances"][0]["merged_as"], json!(merged.after));
    let found = auditor.ok(&["why", "first:1"]);
    assert_eq!(found["forge"][0]["commit"], json!(merged.after));

    let old = auditor.ok(&["audit", "--to", "1999-01-01"]);
    assert_eq!(old["forge_branches"][0]["merges"]["shown"], json!([]));
    assert_eq!(
        column(&old["forge_branches"][0]["open_gaps"], "commit"),
        [&gap]
    );
}

#[test]
fn only_a_web_address_becomes_a_link_and_a_login_stays_text() {
    let mut scene = Scene::new();
    let from = scene.forge.main;
    let hostile = scene
        .forge
        .open_with(from, &[&[("a", "1\n")]], |_, request| {
            request.login = "=<script>[x](y)\u{202e}".to_owned();
            request.url = "javascript:alert(1)".to_owned();
        });
    scene.forge.clear(&hostile);
    let receipt = scene.forge.squash(&hostile);
    scene.forge.record(receipt);
    scene.merge("second");
    let auditor = scene.auditor();

    let report = |format| report(&auditor, format);
    for format in ["text", "json", "md", "csv", "html"] {
        assert!(!report(format).contains("javascript:"), "{format}");
    }
    let page = report("html");
    assert!(page.contains("href=\"https://example.org/pulls/2\""));
    assert!(page.contains("=&lt;script&gt;") && !page.contains("=<script>"));
    assert!(report("md").contains(r"=\<script\>\[x\]"));
    assert!(report("csv").contains("\"'=<script>"));
}

#[test]
fn the_other_commands_of_an_auditor_read_such_a_ledger() {
    let mut scene = Scene::new();
    let merged = scene.merge("first");
    add_four_gaps(&mut scene.forge);
    let dave = scene.member("dave");
    for command in [&["log"][..], &["log", "--graph"], &["faults"]] {
        assert_eq!(dave.run(command).code, 0, "{command:?}");
    }
    assert_eq!(dave.ok(&["compare", "origin"])["relation"], "same");
    let report = dave.ok(&["audit", "--reviewers"]);
    assert_eq!(report["population"]["is_complete"], true);
    assert_eq!(report["population"]["unexplained"], json!([]));

    let due = dave.ok(&["spot-checks", "100"]);
    let id = merged.proposal.to_string();
    assert!(column(&due["due"], "proposal").contains(&id.as_str()));
}
