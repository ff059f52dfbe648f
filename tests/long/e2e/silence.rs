//! While the box is down, the others read what waits for it, and since when.

use std::time::{SystemTime, UNIX_EPOCH};

use testutils::fixtures::box_team::BoxTeam;
use testutils::fixtures::dashboard::client::{Dashboard, text};
use testutils::fixtures::team::{Watcher, soon};
use testutils::world::Seat;

/// Returns the same seat, ten minutes from now.
fn later(seat: &Seat) -> Seat {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    seat.with("GIT_QUORUM_TIME", &(now.as_secs() + 630).to_string())
}

#[test]
fn a_voter_is_silent_only_once_a_sync_has_found_its_landing_overdue() {
    let team = BoxTeam::new("merges");
    let change = team.offer("one").to_string();
    team.ann.approve(&change);
    team.coder.sync();

    // A test can take long.
    let coder = later(&team.coder);
    for command in [
        "sync && git quorum status",
        &format!("wait {change} --timeout 0"),
    ] {
        let run = coder.sh(&format!("git quorum {command}"));
        let printed = run.out + &run.err;
        assert!(printed.contains("box: waiting 1"), "{printed}");
        assert!(printed.contains("run the checks of"), "{printed}");
        assert!(printed.contains(", since 20"), "{printed}");
        assert!(!printed.contains("silent"), "{printed}");
    }

    team.tester.works("git quorum watch --checks --once");
    team.coder.sync();
    let unsynced = coder.works("git quorum status");
    assert!(unsynced.contains("for its watcher to land"), "{unsynced}");
    assert!(!unsynced.contains("silent"), "{unsynced}");
    let synced = coder.works("git quorum sync && git quorum status");
    assert!(synced.contains("box is silent"), "{synced}");

    // On its own machine, the watcher has the answer.
    let watcher = Watcher::without_landing(&team.tester);
    team.tester.sync();
    let has_started = || team.tester.dir.join(".git/quorum/watching-box").exists();
    soon(has_started, || watcher.output());
    let own = later(&team.tester).works("git quorum sync && git quorum status");
    assert!(own.contains("for its watcher to land"), "{own}");
    assert!(!own.contains("silent"), "{own}");
}

#[test]
fn the_dashboard_and_the_wait_of_an_author_name_the_box() {
    let team = BoxTeam::new("merges");
    let change = team.offer("one").to_string();
    team.ann.approve(&change);
    team.tester.works("git quorum watch --checks --once");
    team.ann.sync();
    team.coder.sh("git quorum propose --wait --timeout 0");

    let run = later(&team.coder).sh("git quorum propose --wait --timeout 0");
    assert!(run.err.contains("box is silent"), "{run:?}");

    let ann = later(&team.ann);
    let mut command = ann.world.command(testutils::program(), &ann.dir);
    command.env("GIT_QUORUM_STATE", &ann.state).envs(ann.env);
    let dashboard = Dashboard::start(command.args(["dashboard", "--interval=1"]));
    let page = text(&dashboard.until(&dashboard.home, "box is silent"));
    assert!(page.contains("Waiting for box"), "{page}");
    assert!(!page.contains("Nothing needs you"), "{page}");
}

#[test]
fn the_doctor_only_suggests_hooks_to_a_member_without_a_vote() {
    let team = BoxTeam::new("merges");
    let printed = team.ann.works("git quorum doctor");
    assert!(printed.contains("advice: optional hooks"), "{printed}");
    assert!(!printed.contains("problem"), "{printed}");
    team.tester.ok(&["uninstall"]);
    team.tester.no(7, "NOT_SOUND", &["doctor"]);
}
