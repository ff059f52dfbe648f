//! A watcher under systemd gets the ssh-agent that the desktop provides after the watcher's start.
#![cfg(target_os = "linux")]

use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use testutils::fixtures::team::{Watcher, soon};
use testutils::world::Seat;

use super::watchers::team;

/// Stands in for `systemctl`. The manager's variables are in a file.
const SYSTEMCTL: &str = r#"case $2 in
show-environment) echo "HOME=$HOME"; cat ~/variables; echo >>~/asked ;;
show) cat ~/main-pid ;;
esac"#;

/// Answers as ssh does without a key, while the file `denied` exists.
const UPLOAD_PACK: &str =
    "test -e ~/denied && { echo 'Permission denied (publickey).' >&2; exit 255; }; git upload-pack";

/// Starts a watcher without an ssh-agent, as the process of a unit. Returns the unit's file too.
fn start_under_systemd(seat: &Seat) -> (Watcher, PathBuf) {
    let world = &seat.world;
    seat.git(&["config", "remote.origin.uploadpack", UPLOAD_PACK]);
    seat.works("mkdir -p ~/bin ~/.config/systemd/user && touch ~/variables ~/asked");
    world.script("home/bin/systemctl", SYSTEMCTL);
    let bin = world.path("home/bin");
    let path = format!("{}:{}", bin.display(), world.path_with_program());
    let watcher = Watcher::start(&seat.with("PATH", &path).in_haste(), &["--detached"]);
    let find_id = || seat.sh("ls ~/.local/share/git-quorum/watchers").out;
    soon(|| !find_id().is_empty(), || watcher.output());
    let unit = world.path(&format!(
        "home/.config/systemd/user/git-quorum-team-{}.service",
        find_id().trim()
    ));
    fs::write(&unit, "").unwrap();
    seat.works(&format!("echo {} >~/main-pid", watcher.process.id()));
    (watcher, unit)
}

fn log_in(seat: &Seat) {
    seat.works("echo SSH_AUTH_SOCK=$HOME/agent >~/variables");
}

#[test]
fn a_watcher_that_is_denied_access_starts_again_once_systemd_has_an_agent() {
    let [_, alice, _] = team(&["--clones"]);
    alice.works("touch ~/denied");
    let (mut watcher, _) = start_under_systemd(&alice);
    let times_asked = || fs::read(alice.world.path("home/asked")).unwrap().len();
    soon(|| times_asked() >= 2, || watcher.output());
    log_in(&alice);
    watcher.wait_for("another ssh-agent");
    // The unit restarts after this status.
    assert_eq!(watcher.process.wait().unwrap().code(), Some(1));
    assert!(!alice.run(&["status"]).err.contains("has ended"));
}

#[test]
fn a_watcher_keeps_its_agent_if_it_has_access_or_if_its_unit_names_that_agent() {
    let [_, alice, _] = team(&["--clones"]);
    let (mut watcher, unit) = start_under_systemd(&alice);
    // The watcher looks every two seconds. On a slow machine, this test only proves less.
    let let_it_look = || std::thread::sleep(Duration::from_secs(3));
    log_in(&alice);
    let_it_look();
    fs::write(unit, "Environment=\"SSH_AUTH_SOCK=/her/own\"\n").unwrap();
    alice.works("touch ~/denied");
    watcher.wait_for("denies access");
    let_it_look();
    let ended = watcher.process.try_wait().unwrap();
    assert_eq!(ended, None, "{}", watcher.output());
}
