//! All commands show the same health of a panel, also if its files are damaged.

use std::fs;

use serde_json::Value;
use testutils::fixtures::dashboard::client::{Dashboard, text};
use testutils::fixtures::solo::Solo;

const SHOWING: [&str; 3] = ["status", "next", "doctor"];

fn health(solo: &Solo, command: &str) -> Value {
    let run = solo.app.run(&[command, "--json"]);
    serde_json::from_str::<Value>(&run.out).unwrap()["data"]["panel"].take()
}

/// Asserts that the commands show a state in JSON, and these words in their text.
fn assert_shown(solo: &Solo, state: &str, words: &str) {
    for command in SHOWING {
        assert_eq!(health(solo, command)["state"], state, "{command}");
        let run = solo.app.run(&[command]);
        let is_shown = run.out.contains(words) || run.err.contains(words);
        assert!(is_shown, "{command}: {run:?}");
    }
}

/// Waits for the branch, and asserts the exit status and some words of the output.
fn assert_wait_ends(solo: &Solo, timeout: &str, code: i32, words: &str) -> String {
    let run = solo.app.run(&["propose", "--wait", "--timeout", timeout]);
    assert!(run.code == code && run.out.contains(words), "{run:?}");
    run.out
}

/// Makes the service open the panel again, and waits until that has failed.
fn reopen_in_vain(solo: &Solo) {
    let request = solo.panel().join("request");
    fs::write(&request, fs::read_to_string(&request).unwrap() + "x").unwrap();
    solo.wait(|| health(solo, "status")["state"] == "failed");
}

#[test]
fn a_pending_change_names_its_running_tests_and_a_panel_that_fails_ends_the_wait() {
    let solo = Solo::unstarted();
    let check = "--check=test ! -e slow || sleep 600";
    solo.start(&["--reviewer=a=../review.sh", check]);
    solo.write("slow", "fine\n");
    let change = solo.app.ok(&["propose", "-m", "Slow"])["id"].take();
    solo.wait(|| {
        let jobs = health(&solo, "status")["jobs"].take();
        let mut jobs = jobs.as_array().unwrap().iter();
        jobs.any(|job| job["change"] == change && job["check"] == "tests")
    });
    let words = "the tests have run for ";
    let out = assert_wait_ends(&solo, "0", 8, &format!("is pending: {words}"));
    assert!(!out.contains("approval"), "{out}");
    assert_shown(&solo, "running", words);
    let site = Dashboard::at(solo.app.ok(&["dashboard"])["url"].as_str().unwrap());
    assert!(text(&site.page(&site.home)).contains(words));

    fs::remove_file(solo.panel().join("keys/a")).unwrap();
    reopen_in_vain(&solo);
    // Far longer than a test may take.
    assert_wait_ends(&solo, "3600", 9, "the panel does not run");
    assert_shown(&solo, "failed", "does not run");

    // The service holds this lock during a part of each new attempt.
    let lock = fs::File::open(solo.panel().join("lock")).unwrap();
    lock.lock().unwrap();
    assert_shown(&solo, "failed", "does not run");
}

#[test]
fn the_service_answers_start_only_after_it_has_recorded_the_health() {
    let solo = Solo::new();
    solo.app.ok(&["stop"]);
    let [health, report] = ["health.json", "report.json"].map(|it| solo.panel().join(it));
    fs::remove_file(&health).unwrap();
    fs::remove_file(&report).unwrap();
    std::thread::scope(|scope| {
        let start = scope.spawn(|| solo.start(&[]));
        while !report.exists() && !start.is_finished() {
            std::thread::sleep(std::time::Duration::from_millis(1));
        }
        assert!(health.exists());
    });
}

#[test]
fn a_frozen_and_a_dead_service_are_shown_as_such() {
    let mut solo = Solo::new();
    solo.app = solo.app.in_haste();
    solo.signal("STOP");
    let shown = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        assert_shown(&solo, "service-frozen", "does not answer");
    }));
    solo.signal("KILL");
    shown.unwrap();
    solo.wait(|| health(&solo, "status")["state"] == "service-down");
    assert_shown(&solo, "service-down", "The service is not running");
    solo.app.no(7, "NOT_SOUND", &["doctor"]);
    assert_eq!(
        solo.app.ok(&["status"])["panel"]["health"]["status"],
        "failing"
    );
    solo.app.ok(&["stop"]);
    assert_eq!(
        solo.app.ok(&["doctor"])["panel"]["health"]["status"],
        "stopped"
    );
}

#[test]
fn a_failed_login_and_a_failed_panel_reach_every_kind_of_monitor() {
    let solo = Solo::unstarted();
    let notified = solo.world.path("notified");
    solo.world
        .script("notify.sh", &format!("cat >>{notified:?}"));
    solo.start(&["--reviewer=a=../review.sh", "--notify=../notify.sh"]);
    let assert_reported = |event: &str| {
        solo.wait(|| {
            let lines = fs::read_to_string(&notified).unwrap_or_default();
            let mut events = lines.lines().flat_map(serde_json::from_str::<Value>);
            events.any(|it| it["event"] == event && it["health"]["status"] == "failing")
        });
        assert_eq!(solo.healthz(), "503");
        assert_eq!(solo.app.run(&["doctor"]).code, 7);
    };
    assert_eq!(solo.healthz(), "200");

    fs::write(solo.panel().join("homes/a/before"), "exit 77").unwrap();
    solo.write("code", "fine\n");
    solo.app.ok(&["propose", "-m", "Code"]);
    assert_reported("failed");

    fs::remove_file(solo.panel().join("keys/a")).unwrap();
    reopen_in_vain(&solo);
    assert_reported("stopped");
}

#[test]
fn a_damaged_file_is_named_and_what_the_message_says_helps() {
    let solo = Solo::new();
    solo.lands("first");
    for name in [
        "in-use.json",
        "token.json",
        "panel.signed",
        "runs.json",
        "rejections.json",
    ] {
        let file = solo.panel().join(name);
        fs::write(&file, "").unwrap();
        reopen_in_vain(&solo);
        assert_shown(&solo, "failed", &format!("{name} is damaged"));
        if solo.app.run(&["next"]).out.contains("remove it") {
            fs::remove_file(file).unwrap();
        }
        solo.start(&[]);
        solo.lands(&format!("after-{name}"));
    }

    // The running panel has no reason of its own to write its report again.
    fs::write(solo.panel().join("report.json"), "").unwrap();
    solo.start(&[]);

    let address = solo.address();
    fs::write(solo.home().join("service.json"), "").unwrap();
    solo.wait(|| solo.home().join("service.json").metadata().unwrap().len() > 0);
    assert_eq!(solo.address(), address);
    solo.assert_sound();
}

#[test]
fn a_damaged_verdict_stops_only_its_change_until_the_owner_removes_it() {
    let solo = Solo::new();
    // The approval of `a` stays unsigned while `b` reads.
    let before = solo.panel().join("homes/b/before");
    fs::write(&before, "sleep 600").unwrap();
    solo.write("code", "fine\n");
    solo.app.ok(&["propose", "-m", "Code"]);
    let verdict = || {
        let change = fs::read_dir(solo.panel().join("reviews")).ok()?.next()?;
        Some(change.ok()?.path().join("a/verdict.json")).filter(|it| it.exists())
    };
    solo.wait(|| verdict().is_some());
    let file = verdict().unwrap();
    solo.app.ok(&["stop"]);
    fs::remove_file(before).unwrap();
    fs::write(&file, "").unwrap();
    solo.start(&[]);
    solo.wait(|| {
        let health = health(&solo, "status");
        health["failures"][0].is_string() && health["jobs"][0].is_null()
    });
    assert_wait_ends(&solo, "0", 9, "verdict.json is damaged");
    assert_shown(&solo, "running", "verdict.json is damaged");

    let runs = solo.runs("a");
    solo.lands("other");
    assert_eq!(solo.runs("a"), runs + 1);
    fs::remove_file(file).unwrap();
    solo.lands("third");
    solo.wait(|| solo.has("code"));
}
