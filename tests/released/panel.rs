//! A panel that `start` of an earlier release made goes on under today's program.
//!
//! Its signed settings hold absolute paths, and its clone knows a port. So the test runs in
//! namespaces of its own, where `/srv` is empty and every port is free.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::Command;

use super::released;
use crate::e2e::solo::Solo;
use crate::world::{Seat, World};

/// Is set for a test that runs in its namespaces.
const INSIDE: &str = "GIT_QUORUM_TEST_IN_NAMESPACES";

/// Empties `/srv`, brings the loopback interface up (`SIOCSIFFLAGS`), and runs its arguments. The
/// shell stays, because the first process must reap the ended services.
const PREPARE: &str = r#"
mount -t tmpfs tmpfs /srv
/usr/bin/python3 -c 'import fcntl, socket, struct
fcntl.ioctl(socket.socket(), 0x8914, struct.pack("16sH22x", b"lo", 1))'
"$@"
exit
"#;

/// Runs the calling test again in new namespaces, and there its body. No process outlives it.
fn in_namespaces(body: impl FnOnce()) {
    if std::env::var_os(INSIDE).is_some() {
        return body();
    }
    let test = std::thread::current().name().unwrap().to_owned();
    let output = Command::new("unshare")
        .args(["--map-root-user", "--mount", "--net", "--pid"])
        .args(["--kill-child", "--mount-proc", "sh", "-ec", PREPARE, "sh"])
        .arg(std::env::current_exe().unwrap())
        .args([&test, "--exact", "--include-ignored"])
        .env(INSIDE, "1")
        .output()
        .unwrap();
    let out = String::from_utf8_lossy(&output.stdout);
    let err = String::from_utf8_lossy(&output.stderr);
    let has_passed = output.status.success() && out.contains("ok. 1 passed");
    assert!(has_passed, "{out}{err}");
}

/// Unpacks the files of a release where they were written. The service does not run.
fn unpack(release: &str) -> Solo {
    let world = World::at(Path::new("/srv/solo"));
    let mut tar = world.command("tar", &world.path(""));
    tar.arg("-xozf").arg(released(release, "panel.tgz"));
    assert!(tar.status().unwrap().success());
    // The archive leaves the service's copy of the old program out.
    let program = env!("CARGO_BIN_EXE_git-quorum");
    let stand_in = format!("exec '{program}' \"$@\"");
    world.script("home/.local/share/git-quorum/bin/git-quorum", &stand_in);
    let app = Seat {
        world: world.clone(),
        dir: world.path("app"),
        state: world.path("home/.local/state/git-quorum"),
        env: vec![],
    };
    Solo {
        forge: world.path("app.git"),
        owner_key: app.git(&["config", "quorum.ownerKey"]),
        app,
        world,
    }
}

/// Returns how often a reviewer has read a line, under the old program and the new one.
fn readings(solo: &Solo, reviewer: &str, line: &str) -> usize {
    let read = fs::read_to_string(solo.panel().join("homes").join(reviewer).join("read")).unwrap();
    read.lines().filter(|each| *each == line).count()
}

#[test]
#[cfg_attr(
    not(all(has_released, has_namespaces, has_time)),
    ignore = "takes long, and needs the old panel and Landlock: GIT_QUORUM_REQUIRE=long"
)]
fn an_old_panel_goes_on_with_its_open_change_without_the_owners_passphrase() {
    in_namespaces(|| {
        let solo = unpack("50304846");
        let text = fs::read_to_string(released("50304846", "panel.json")).unwrap();
        let changes: BTreeMap<String, String> = serde_json::from_str(&text).unwrap();
        let signed = || fs::read(solo.panel().join("panel.signed")).unwrap();
        let (old_settings, old_address) = (signed(), solo.address());

        // An agent runs this: it has no terminal, and the owner's key is encrypted.
        solo.app.ok(&["start"]);
        assert_eq!(signed(), old_settings);
        for bookmarked in ["port", "token"] {
            assert_eq!(solo.address()[bookmarked], old_address[bookmarked]);
        }

        // `a` had approved the open change, and `b` was still reading it.
        solo.wait(|| solo.has("open"));
        assert_eq!(readings(&solo, "a", "work that is open"), 1);
        assert_eq!(readings(&solo, "b", "work that is open"), 2);

        solo.lands("later");
        solo.wait(|| solo.world.git(&solo.forge, &["rev-parse", "main"]) == solo.main());

        // What was stopped stays stopped, and nobody reads it again.
        let state = |change: &str| solo.app.state(&changes[change]);
        assert_eq!(
            ["landed", "rejected", "failing", "for-the-owner"].map(state),
            ["landed", "rejected", "open", "open"]
        );
        for reviewer in ["a", "b"] {
            assert_eq!(readings(&solo, reviewer, "work with a bug again"), 1);
            assert_eq!(readings(&solo, reviewer, "work for the owner"), 1);
            assert_eq!(readings(&solo, reviewer, "work that fails"), 0);
        }

        // The author revises the rejected change on its old branch.
        solo.app.git(&["switch", "-q", "rejected"]);
        solo.app.commit("code", "work that is corrected\n");
        solo.app.ok(&["propose", "--wait"]);

        // The owner's old key still changes the panel.
        let owner = solo.app.with("GIT_QUORUM_PASSPHRASE", "sesame");
        owner.ok(&["start", "--owner-key", &solo.owner_key, "--notify=true"]);
        assert_ne!(signed(), old_settings);
        solo.lands("last");
        solo.assert_sound();
    });
}
