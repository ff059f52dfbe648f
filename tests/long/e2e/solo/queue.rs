//! Changes that share their test runs, what a result says about itself, and the author's retry.

use testutils::fixtures::dashboard::client::{Dashboard, text};
use testutils::fixtures::solo::Solo;

const WAIT: [&str; 2] = ["propose", "--wait"];
const RETRY: [&str; 3] = ["propose", "--wait", "--retry"];

/// Waits while the file `hold` is beside it. Fails on the file `broken`, on two migrations, and on
/// the file `download` while the file `offline` is beside it.
const TESTS: &str = r#"
here=$(dirname "$0")
while [ -e "$here/hold" ]; do sleep 0.1; done
[ ! -e broken ] && [ "$(ls | grep -c ^migration)" -lt 2 ] || exit 1
[ ! -e download ] || [ ! -e "$here/offline" ]
"#;

/// Returns a panel with those tests, in which one change has landed.
fn panel() -> Solo {
    let mut solo = Solo::unstarted();
    solo.install("tools", "run-tests", TESTS);
    solo.start(&[
        "--reviewer=a=../review.sh",
        "--reviewer=b=../review.sh",
        "--check=run-tests",
    ]);
    solo.lands("first");
    solo
}

/// Returns how many jobs have begun to test a proposal.
fn test_jobs(solo: &Solo) -> usize {
    let events = std::fs::read_to_string(solo.panel().join("events.jsonl")).unwrap();
    events.matches("\"checking\"").count()
}

/// Proposes a change for each file, and lets no test end before all are approved.
fn propose_at_once(solo: &Solo, files: &[&str]) -> Vec<String> {
    let hold = solo.world.path("tools/hold");
    std::fs::write(&hold, "").unwrap();
    let mut ids = Vec::new();
    for file in files {
        solo.write(file, "fine\n");
        let proposed = solo.app.ok(&["propose", "-m", file]);
        ids.push(proposed["id"].as_str().unwrap().to_owned());
    }
    for id in &ids {
        solo.wait(|| {
            solo.app.sync();
            solo.app.ok(&["status", id])["proposal"]["approvals"] == serde_json::json!(["a", "b"])
        });
    }
    std::fs::remove_file(hold).unwrap();
    ids
}

#[test]
fn eight_changes_share_their_runs() {
    let solo = panel();
    let before = test_jobs(&solo);
    let files = ["a1", "a2", "a3", "a4", "a5", "a6", "a7", "a8"];
    propose_at_once(&solo, &files);
    solo.wait(|| files.iter().all(|it| solo.has(it)));
    assert!(test_jobs(&solo) - before <= 3);
    let landed = solo.app.run(&WAIT).out;
    assert!(landed.contains("tests passed for batch "), "{landed}");
    let result = &solo.app.ok(&WAIT)["results"][0];
    assert_eq!(result["tested"], "in-batch");
    assert_eq!(result["together_with"].as_array().unwrap().len(), 6);
    solo.assert_sound();
}

#[test]
fn a_failure_names_the_main_that_was_tested_and_stays_red_when_main_moves() {
    let solo = panel();
    solo.write("migration-b", "");
    solo.lands("migration-a");
    let main = solo.main();
    solo.app.git(&["switch", "-q", "work-migration-b"]);
    let failed = solo.app.no(6, "CHECK_FAILED", &WAIT)["data"].take();
    assert_eq!(failed["results"][0]["base"], main);
    assert_eq!(failed["results"][0]["remembered"], false);
    assert_eq!(failed["branch_lacks"], main);
    let again = solo.app.run(&WAIT);
    let said = again.out + &again.err;
    let words = format!("on top of main at {main:.7} (a remembered result");
    assert!(
        said.contains(&words) && said.contains("git merge --no-ff"),
        "{said}"
    );

    solo.lands("other");
    let site = Dashboard::at(solo.app.ok(&["dashboard"])["url"].as_str().unwrap());
    let board = site.until(&site.home, "Check failed");
    assert!(
        board.contains(r#"<li class="bad" title="tests failed""#),
        "{board}"
    );
    let id = failed["id"].as_str().unwrap();
    let page = text(&site.page(&format!("{}/change/{id}", site.ledger())));
    assert!(
        page.contains(&format!("on top of main at {main:.7}")),
        "{page}"
    );
}

#[test]
fn an_approved_change_whose_tests_failed_is_not_shown_as_queued() {
    let solo = panel();
    let ids = propose_at_once(&solo, &["a1", "a2", "a3", "broken"]);
    solo.app.no(6, "CHECK_FAILED", &WAIT);
    solo.write("other", "fine\n");
    solo.app.ok(&["propose", "-m", "other"]);
    solo.wait(|| solo.has("other"));
    let status = solo.works("git quorum status");
    assert!(
        status.contains(&format!("{:.12}  open", ids[3])),
        "{status}"
    );
    solo.wait(|| ["a1", "a2", "a3"].iter().all(|it| solo.has(it)));
    solo.assert_sound();
}

#[test]
fn an_author_gets_one_retry_and_the_evidence_shows_it() {
    let solo = panel();
    let offline = solo.world.path("tools/offline");
    std::fs::write(&offline, "").unwrap();
    solo.write("download", "");
    let failed = solo.app.run(&WAIT);
    assert!((failed.out + &failed.err).contains("git quorum propose --wait --retry"));
    std::fs::remove_file(offline).unwrap();
    let landed = solo.app.run(&RETRY);
    assert!(
        landed.out.contains("tests passed after a retry\n"),
        "{landed:?}"
    );
    let why = solo.app.run(&["why", "HEAD", "--all"]).out;
    assert!(why.contains("retried by the author"), "{why}");

    solo.write("broken", "");
    assert_eq!(
        solo.app.no(6, "CHECK_FAILED", &WAIT)["data"]["may_retry"],
        true
    );
    let before = test_jobs(&solo);
    for is_remembered in [false, true] {
        let failed = solo.app.no(6, "CHECK_FAILED", &RETRY)["data"].take();
        assert_eq!(failed["results"][0]["retry"], "author");
        assert_eq!(failed["results"][0]["remembered"], is_remembered);
        assert!(failed["may_retry"].is_null());
    }
    solo.app
        .git(&["commit", "-q", "--amend", "-m", "The same files"]);
    solo.app.no(6, "CHECK_FAILED", &WAIT);
    assert_eq!(test_jobs(&solo) - before, 1);
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn the_prompt_says_which_files_have_passed() {
    let solo = panel();
    let main = solo.main();
    let home = solo.panel().join("homes/a");
    std::fs::write(home.join("before"), r#"echo "$prompt" >"$HOME/prompt""#).unwrap();
    solo.lands("second");
    let prompt = std::fs::read_to_string(home.join("prompt")).unwrap();
    assert!(
        prompt.contains("The check tests passed for version "),
        "{prompt}"
    );
    assert!(
        prompt.contains(&format!("on top of main at {main:.7}.")),
        "{prompt}"
    );
}
