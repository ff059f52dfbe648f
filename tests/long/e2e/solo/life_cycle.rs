//! The long stories that go with `tests/program/e2e/solo/life_cycle.rs`.

use std::fs;
use std::time::Duration;

use serde_json::json;
use testutils::fixtures::solo::{PANEL, Solo};
use testutils::rng::cases;

/// Stands in for `systemctl`, and records its calls. It has no manager beside a file `no-bus`.
#[cfg(target_os = "linux")]
const SYSTEMCTL: &str = r#"
[ ! -e "$HOME/no-bus" ] || exit 1
echo "$*" >>"$HOME/calls"
case $2 in
show-environment) echo "HOME=$HOME" ;;
show) cat "$HOME/main-pid" ;;
start) "$HOME/.local/share/git-quorum/bin/git-quorum" serve & echo $! >"$HOME/main-pid" ;;
esac
"#;

#[cfg(target_os = "linux")]
const UNIT: &str = "home/.config/systemd/user/git-quorum.service";

#[test]
fn a_stopped_service_is_named_at_once_and_an_agent_may_start_it_on_another_port() {
    let solo = Solo::new();
    let port = u16::try_from(solo.address()["port"].as_u64().unwrap()).unwrap();
    solo.write("code", "fine\n");
    assert_eq!(solo.app.ok(&["stop"])["ended"], true);
    assert_eq!(solo.app.ok(&["stop"])["ended"], false);
    let down = solo.app.no(1, "SERVICE_DOWN", &["propose", "--wait"]);
    assert!(down.to_string().contains("git quorum start"), "{down}");
    let token = || fs::read(solo.panel().join("token.json")).unwrap();
    let exposed = (token(), solo.address()["token"].clone());
    let _taken = std::net::TcpListener::bind(("127.0.0.1", port));
    solo.app.ok(&["start"]);
    assert_ne!(token(), exposed.0);
    assert_ne!(solo.address()["token"], exposed.1);
    assert_ne!(solo.address()["port"], port);
    solo.app.ok(&["propose", "--wait"]);
}

#[test]
fn a_successor_continues_after_lost_keys_and_after_a_lost_panel() {
    let solo = Solo::new();
    solo.lands("one");
    let first = solo.panel();
    fs::write(first.join("keys/a"), "").unwrap();
    let damaged = solo.app.no(1, "KEY", &["start"]);
    assert!(damaged.to_string().contains("from a backup"), "{damaged}");
    fs::remove_dir_all(first.join("keys")).unwrap();
    let author = || fs::read(solo.app.dir.join(".git/quorum-author/key")).unwrap();
    let stolen = author();
    assert_eq!(solo.start(&["--again"])["reviewers"], json!(["a", "b"]));
    assert_ne!(solo.panel(), first);
    assert_ne!(author(), stolen);
    solo.lands("two");
    let older = solo.app.ok(&["why", "one"]);
    assert_ne!(
        older["records"][0]["ledger"].as_str().unwrap(),
        solo.app.git(&["config", "quorum.ledger"])
    );

    solo.app.ok(&["stop"]);
    fs::remove_dir_all(solo.home()).unwrap();
    let lost = solo.app.no(2, "USAGE", &["start"]);
    assert!(lost.to_string().contains("start --again"), "{lost}");
    let again = solo.start(&["--again", PANEL[0]]);
    assert_eq!(again["check"], "test ! -e broken");
    solo.lands("three");
    assert!(solo.has("one") && solo.has("two"));
    solo.assert_sound();
}

#[test]
fn a_successor_that_fails_leaves_the_keys_as_they_were() {
    let solo = Solo::unstarted();
    solo.start(&[PANEL[0], "--author=helper"]);
    let directory = solo.app.dir.join(".git/quorum-author");
    let keys = || ["key", "others/helper"].map(|name| fs::read(directory.join(name)).ok());
    let before = keys();
    // The name fails only when the charter is put together, after the keys were made.
    let again = solo.start_args(&["--again", "--reviewer=tests=../review.sh"]);
    solo.app.no(2, "USAGE", &again);
    assert_eq!(keys(), before);
    solo.app.ok(&["start"]);
    solo.lands("one");

    solo.start(&["--again", "--author=helper"]);
    let after = keys();
    assert!((0..2).all(|index| after[index].is_some() && after[index] != before[index]));
    solo.lands("two");
}

#[test]
fn a_moved_clone_and_a_second_clone_find_the_same_panel() {
    let mut solo = Solo::new();
    let panel = solo.panel();
    fs::rename(&solo.app.dir, solo.world.path("moved")).unwrap();
    solo.app = solo.app.at(solo.world.path("moved"));
    solo.lands("one");
    solo.app.ok(&["start"]);
    solo.write("code", "bug\n");
    let mut push = solo.world.command("git", &solo.app.dir);
    assert!(
        !push
            .args(["push", "origin", "HEAD:main"])
            .output()
            .unwrap()
            .status
            .success()
    );

    solo.app = solo.world.seat("second", solo.forge.to_str().unwrap());
    solo.app.no(2, "NOT_CONFIRMED", &["start"]);
    assert_eq!(solo.start(&[])["created"], false);
    assert_eq!(solo.panel(), panel);
    assert_eq!(solo.app.git(&["config", "quorum.member"]), "author-2");
    solo.lands("two");
}

#[test]
fn a_panel_is_removed_although_its_branch_moves_after_the_last_fetch() {
    let mut solo = Solo::new();
    solo.lands("one");
    solo.app.ok(&["stop"]);
    solo.app.git(&["switch", "-q", "main"]);
    let landed = solo.main();
    let home = solo.panel().join("repo.git");
    let commit = ["commit-tree", "-p", "main", "-m", "Late", "main^{tree}"];
    let late = solo.world.git(&home, &commit);
    // This Git stands in for a service that lands a change just after the clone has fetched the branch.
    let git = format!(
        r#"PATH=${{PATH#*:}}
        case "$*" in *fetch*--stdin*)
            tee ~/refspecs | git "$@" || exit
            grep -qx refs/heads/main ~/refspecs || exit 0
            touch ~/moved
            exec git --git-dir='{}' -c core.hooksPath=/dev/null update-ref refs/heads/main {late}
        esac
        exec git "$@""#,
        home.display()
    );
    solo.install("late", "git", &git);
    solo.app
        .ok(&["stop", "--remove", "--owner-key", &solo.owner_key]);
    solo.works("test -e ~/moved");
    assert_eq!(solo.app.git(&["rev-parse", "main"]), landed);
}

#[test]
fn five_repositories_share_one_process_which_a_new_program_replaces() {
    let first = Solo::new();
    let process = first.address()["process"].clone();
    let others = ["b", "c", "d", "e"].map(|name| Solo::beside(first.world.clone(), name));
    for solo in &others {
        solo.start(&PANEL);
    }
    others[0]
        .app
        .ok(&["stop", "--remove", "--owner-key", &first.owner_key]);
    first.lands("one");
    assert_eq!(first.address()["process"], process);

    let mut program = fs::read(env!("CARGO_BIN_EXE_git-quorum")).unwrap();
    program.push(0);
    let newer = first.world.path("git-quorum");
    first.world.script(&newer, "");
    fs::write(&newer, &program).unwrap();
    // Another test's child may hold the new file open for a moment.
    let mut start = first.world.command(&newer, &first.app.dir);
    start.arg("start");
    first.wait(|| start.output().is_ok_and(|output| output.status.success()));
    assert!(fs::read(first.home().join("bin/git-quorum")).unwrap() == program);
    assert_ne!(first.address()["process"], process);
    for solo in &others[1..] {
        solo.lands("two");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn systemd_gets_a_unit_and_stop_takes_it_away() {
    let mut solo = Solo::unstarted();
    solo.install("bin", "systemctl", SYSTEMCTL);
    solo.install("bin", "loginctl", "echo yes");
    assert_eq!(solo.start(&PANEL)["service"], "systemd");
    let unit = solo.world.path(UNIT);
    assert!(
        fs::read_to_string(&unit)
            .unwrap()
            .contains("bin/git-quorum")
    );
    solo.app.ok(&["stop"]);
    assert!(!unit.exists());
    let calls = fs::read_to_string(solo.world.path("home/calls")).unwrap();
    assert!(calls.contains("--user enable git-quorum.service\n"));
    assert!(calls.ends_with("--user disable git-quorum.service\n"));
}

#[test]
#[cfg(target_os = "linux")]
fn an_update_without_systemd_keeps_the_unit_and_the_next_start_hands_the_service_back() {
    let mut solo = Solo::unstarted();
    solo.install("bin", "systemctl", SYSTEMCTL);
    solo.install("bin", "loginctl", "echo yes");
    solo.start(&PANEL[..1]);
    let no_bus = solo.world.path("home/no-bus");
    fs::write(&no_bus, "").unwrap();
    fs::remove_file(solo.home().join("bin/git-quorum")).unwrap();
    assert_eq!(solo.app.ok(&["start"])["service"], "detached");
    assert!(solo.world.path(UNIT).exists());

    fs::remove_file(no_bus).unwrap();
    assert_eq!(solo.app.ok(&["start"])["service"], "systemd");
    let supervised = fs::read_to_string(solo.world.path("home/main-pid")).unwrap();
    assert_eq!(supervised.trim(), solo.address()["process"].to_string());
}

#[test]
#[cfg(target_os = "linux")]
fn a_running_service_gets_its_unit_back_and_lingering_is_offered() {
    let mut solo = Solo::unstarted();
    solo.install("bin", "systemctl", SYSTEMCTL);
    solo.install("bin", "loginctl", "echo no");
    let first = solo.app.run(&solo.start_args(&PANEL[..1]));
    assert!(first.out.contains("loginctl enable-linger"), "{first:?}");
    solo.install("bin", "loginctl", "echo yes");
    let (process, unit) = (solo.address()["process"].clone(), solo.world.path(UNIT));
    let whole = fs::read(&unit).unwrap();
    fs::write(&unit, "").unwrap();
    assert_eq!(solo.app.ok(&["start"])["ends_at_logout"], false);
    assert_eq!(fs::read(&unit).unwrap(), whole);
    assert_eq!(solo.address()["process"], process);
}

#[test]
#[cfg(target_os = "linux")]
fn a_hung_systemctl_is_named_and_keeps_the_service_neither_up_nor_down() {
    let mut solo = Solo::unstarted();
    solo.install("bin", "systemctl", SYSTEMCTL);
    solo.install("bin", "loginctl", "echo yes");
    solo.start(&PANEL[..1]);
    solo.install("bin", "systemctl", "exec sleep 600");
    let hasty = solo.app.in_haste();
    let stopped = hasty.no(1, "IO", &["stop"]);
    assert!(stopped.to_string().contains("did not end"), "{stopped}");
    solo.app.no(1, "SERVICE_DOWN", &["dashboard"]);
    let started = hasty.run(&["start"]);
    assert!(started.err.contains("did not end"), "{started:?}");
    solo.lands("one");
}

#[test]
fn start_replaces_a_frozen_service_and_stop_ends_one() {
    let solo = Solo::new();
    let hasty = solo.app.in_haste();
    solo.signal("STOP");
    hasty.ok(&["start"]);
    solo.lands("one");
    solo.signal("STOP");
    assert_eq!(hasty.ok(&["stop"])["ended"], true);
}

/// `GIT_QUORUM_KILLS` sets the number of kills.
#[test]
fn after_many_kills_nothing_is_lost_and_nobody_is_convicted() {
    let solo = Solo::new();
    let changes = cases("GIT_QUORUM_KILLS", 12) / 2;
    let files = Vec::from_iter((0..changes).map(|number| format!("file-{number}")));
    for (number, file) in (0u64..).zip(&files) {
        solo.write(file, "fine\n");
        solo.app.ok(&["propose", "-m", file]);
        for step in [397, 613] {
            // Spreads the kills over the second in which a change is tested, reviewed and decided.
            std::thread::sleep(Duration::from_millis((number + 1) * step % 1000));
            solo.kill();
            solo.app.ok(&["start"]);
        }
    }
    solo.wait(|| files.iter().all(|file| solo.has(file)));
    solo.wait(|| solo.world.git(&solo.forge, &["rev-parse", "main"]) == solo.main());
    solo.assert_sound();
}
