//! The box tests each change before she reads it, or says that it will not.

use std::net::TcpListener;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use testutils::fixtures::confinement::by_default;
use testutils::fixtures::team::{Watcher, app, has_landed, soon};
use testutils::world::Seat;

use super::{OneClone, WAIT, offer};

fn tally(seat: &Seat) -> Tally {
    seat.world.load(&seat.world.path("server.git")).tally
}

/// Returns who has proposed each version of a change, and whether that version has passed its tests.
fn versions(seat: &Seat, change: &str) -> Vec<String> {
    let tally = tally(seat);
    let change: EntryId = change.parse().unwrap();
    let mut lines = Vec::new();
    for version in tally.versions(change) {
        let result = match tally.check_results(version).first() {
            Some(result) if result.passed => "passed",
            Some(_) => "failed",
            None => "untested",
        };
        lines.push(format!(
            "{} {result}",
            tally.proposal(version).unwrap().proposer
        ));
    }
    lines.sort();
    lines
}

/// Lands a change before the box tests any unapproved one.
fn overtake(clone: &OneClone, file: &str) {
    let change = offer(&clone.agent(file), file, "1\n");
    clone.land(&change, file);
}

#[test]
fn the_box_renews_an_overtaken_change_once_to_test_it() {
    let clone = OneClone::new();
    let good = offer(&clone.agent("good"), "good", "1\n");
    let broken = offer(&clone.agent("broken"), "broken", "1\n");
    overtake(&clone, "first");
    clone.work();
    overtake(&clone, "second");
    clone.work();
    assert_eq!(
        versions(&clone.her, &good),
        ["agent untested", "box passed"]
    );
    assert_eq!(
        versions(&clone.her, &broken),
        ["agent untested", "box failed"]
    );
    clone.land(&good, "good");
}

#[test]
fn the_bottom_of_an_overtaken_stack_is_tested_first() {
    let clone = OneClone::new();
    let agent = clone.agent("lower");
    let lower = offer(&agent, "lower", "1\n");
    agent.works("git switch -q -c upper");
    let upper = offer(&agent, "upper", "1\n");
    let first = offer(&clone.agent("first"), "first", "1\n");
    clone.ann(&["approve", &first]);
    // With a secret, the box tests only approved code.
    clone
        .her
        .works("git quorum team watch --once --env TOKEN=secret");
    assert!(has_landed(&clone.her, "first"));
    clone.work();
    let tally = tally(&clone.her);
    let [lower, upper] = [lower, upper].map(|change| {
        let mut results = tally
            .versions(change.parse().unwrap())
            .flat_map(|id| tally.check_results(id));
        let entry = tally.dag().find(results.next().unwrap().entry).unwrap();
        tally.dag().entry(entry).seq
    });
    assert!(lower < upper);
}

#[test]
fn a_run_without_the_variables_of_the_watcher_is_no_pass_but_lifts_a_failure_for_her_review() {
    let clone = OneClone::new();
    let her = &clone.her;
    let runner = her.world.path("runner");
    her.world.script(&runner, r#"exec "$@""#);
    her.git(&["config", "quorum.runner", runner.to_str().unwrap()]);
    her.works("git quorum team watch --once --accept-settings");
    let agent = clone.agent("flaky");
    let change = offer(&agent, "broken", "1\n");
    clone.work();
    her.works("git quorum team watch --once --env DATABASE_URL=secret");
    agent.run(&[&WAIT[..], &["--retry"]].concat());

    her.world.script(&runner, r#"rm -f broken; exec "$@""#);
    let said = her.works(&format!(
        "git quorum check {change} tests --as box --key $(git config quorum.team.keys)/box"
    ));
    assert!(said.contains("succeeded early, which is no pass"), "{said}");
    assert_eq!(versions(her, &change), ["agent failed"]);
    assert_eq!(
        her.ok(&["status", &change])["proposal"]["blocker"],
        "reviews"
    );
    clone.land(&change, "broken");
}

#[test]
fn an_author_leaves_the_renewals_of_her_change_to_the_box_that_runs_in_her_clone() {
    let clone = OneClone::new();
    let agent = clone.agent("late");
    let late = offer(&agent, "late", "1\n");
    let first = offer(&clone.agent("first"), "first", "1\n");
    clone.ann(&["approve", &first]);
    // With a secret, the box tests only approved code.
    clone
        .her
        .works("git quorum team watch --once --env TOKEN=secret");
    assert!(has_landed(&clone.her, "first"));
    assert_eq!(versions(&clone.her, &late), ["agent untested"]);

    // The box is busy with another change for as long as the file `busy` exists.
    let busy = clone.her.world.path("busy");
    let runner = clone.her.world.path("runner");
    let pause = format!("while [ -e {} ]; do sleep 0.1; done", busy.display());
    let script = format!("case \"$*\" in *broken*) {pause};; esac; exec \"$@\"");
    clone.her.world.script(&runner, &script);
    let setting = ["config", "quorum.runner", runner.to_str().unwrap()];
    clone.her.git(&setting);
    std::fs::write(&busy, "").unwrap();
    offer(&clone.agent("second"), "second", "1\n");
    let watcher = Watcher::start(&clone.her, &["--accept-settings"]);
    watcher.wait_for("checking");
    agent.sync();
    std::fs::remove_file(&busy).unwrap();
    let expected = ["agent untested", "box passed"];
    soon(
        || versions(&clone.her, &late) == expected,
        || format!("{:?}\n{}", versions(&clone.her, &late), watcher.output()),
    );
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn she_is_asked_for_a_change_whose_tests_need_a_service_and_so_wait_for_her_approval() {
    let service = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = service.local_addr().unwrap().port();
    let her = app();
    by_default(&her.world);
    her.works(&format!(
        "git quorum team new box --approver ann --author coder --approvals 1 --no-passphrase \
         --check \"bash -c ': >/dev/tcp/127.0.0.1/{port}'\""
    ));
    let [ann, coder] = ["app-ann", "app-coder"].map(|name| her.at(her.world.path(name)));
    let watcher = Watcher::start(&her, &[]);
    coder.works("git switch -q --no-track -c work origin/main");
    let change = offer(&coder, "one", "1\n");
    watcher.wait_for("waits for the approvals");
    soon(
        || ann.ok(&["next"])["tasks"]["shown"][0]["change_id"] == *change,
        || ann.run(&["next"]).out,
    );
}
