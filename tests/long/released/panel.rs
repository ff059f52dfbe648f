//! A panel that `start` of an earlier release made goes on under today's program.
//!
//! Its signed settings hold absolute paths, and its clone knows a port. So the test runs in
//! namespaces of its own, where `/srv` is empty and every port is free.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use testutils::fixtures::released::released;
use testutils::fixtures::solo::Solo;
use testutils::server::files_below;
use testutils::world::{Seat, World};

/// Is set for a test that runs in its namespaces.
const INSIDE: &str = "GIT_QUORUM_TEST_IN_NAMESPACES";

/// Empties `/srv`, brings the loopback interface up (`SIOCSIFFLAGS`), and runs a command. The shell
/// stays, because the first process must reap the ended services.
///
/// `/var/tmp` is private too. Other tests cannot see this `/srv`, and would remove the checks directory
/// of a panel that they take for deleted.
///
/// The first two arguments are the sources and the build, which stay visible wherever they are.
const PREPARE: &str = r#"
{
    mount -t tmpfs tmpfs /srv
    mount -t tmpfs tmpfs /var/tmp
    mkdir -p "$1" "$2"
    mount --no-canonicalize --rbind /proc/self/fd/3 "$1"
    mount --no-canonicalize --rbind /proc/self/fd/4 "$2"
} 3<"$1" 4<"$2"
shift 2
/usr/bin/python3 -c 'import fcntl, socket, struct
fcntl.ioctl(socket.socket(), 0x8914, struct.pack("16sH22x", b"lo", 1))'
"$@"
exit
"#;

/// Runs the calling test again in new namespaces, and there its body, for at most ten minutes. No
/// process outlives it.
pub(super) fn in_namespaces(body: impl FnOnce()) {
    if std::env::var_os(INSIDE).is_some() {
        return body();
    }
    let test = std::thread::current().name().unwrap().to_owned();
    let program = Path::new(env!("CARGO_BIN_EXE_git-quorum"));
    let output = Command::new("timeout")
        .args(["--signal=KILL", "600", "unshare"])
        .args(["--map-root-user", "--mount", "--net", "--pid"])
        .args(["--kill-child", "--mount-proc", "sh", "-ec", PREPARE, "sh"])
        .arg(env!("CARGO_MANIFEST_DIR"))
        .arg(program.parent().unwrap())
        .arg(std::env::current_exe().unwrap())
        .args([&test, "--exact", "--include-ignored"])
        .env(INSIDE, "1")
        .output()
        .unwrap();
    let out = String::from_utf8_lossy(&output.stdout);
    let err = String::from_utf8_lossy(&output.stderr);
    let has_passed = output.status.success() && out.contains("ok. 1 passed");
    assert!(has_passed, "{}\n{out}{err}", output.status);
}

/// Unpacks an archive of a release where its files were written.
pub(super) fn extract(release: &str, archive: &str) -> Arc<World> {
    let world = World::at(Path::new("/srv/solo"));
    let mut tar = world.command("tar", &world.path(""));
    tar.arg("-xozf").arg(released(release, archive));
    assert!(tar.status().unwrap().success());
    world
}

/// Returns a clone of an unpacked archive, and makes the hooks of its service call today's program.
pub(super) fn unpacked_clone(world: &Arc<World>, clone: &str, home: &str) -> Seat {
    let home = world.path(home);
    // The archive leaves the service's copy of the old program out.
    let program = env!("CARGO_BIN_EXE_git-quorum");
    let stand_in = format!("exec '{program}' \"$@\"");
    world.script(
        home.join(".local/share/git-quorum/bin/git-quorum"),
        &stand_in,
    );
    Seat {
        world: world.clone(),
        dir: world.path(clone),
        state: home.join(".local/state/git-quorum"),
        env: vec![("HOME".to_owned(), home.display().to_string())],
    }
}

/// Unpacks a panel with its owner's clone. The service does not run.
pub(super) fn unpack(release: &str, archive: &str) -> Solo {
    let world = extract(release, archive);
    let app = unpacked_clone(&world, "app", "home");
    Solo {
        forge: world.path("app.git"),
        owner_key: app.git(&["config", "quorum.ownerKey"]),
        app,
        world,
    }
}

/// Returns how often a reviewer has read a line, under the old program and the new one.
pub(super) fn readings(solo: &Solo, reviewer: &str, line: &str) -> usize {
    let read = fs::read_to_string(solo.panel().join("homes").join(reviewer).join("read")).unwrap();
    read.lines().filter(|each| *each == line).count()
}

/// Returns the id of one of the changes that the README of a release lists.
fn recorded_change(release: &str, name: &str) -> String {
    let text = fs::read_to_string(released(release, "panel.json")).unwrap();
    let changes: BTreeMap<String, String> = serde_json::from_str(&text).unwrap();
    changes[name].clone()
}

pub(super) fn signed_settings(solo: &Solo) -> Vec<u8> {
    fs::read(solo.panel().join("panel.signed")).unwrap()
}

/// Starts the service without the owner, and lands the open change and a new one.
fn start_and_land(solo: &Solo, release: &str) {
    let old_settings = signed_settings(solo);
    let old_address = solo.address();

    // An agent runs this: it has no terminal, and the owner's key is encrypted.
    solo.app.ok(&["start"]);
    assert_eq!(signed_settings(solo), old_settings);
    for bookmarked in ["port", "token"] {
        assert_eq!(solo.address()[bookmarked], old_address[bookmarked]);
    }

    // `a` had approved the open change, and `b` was still reading it.
    solo.wait(|| solo.has("open"));
    assert_eq!(readings(solo, "a", "work that is open"), 1);
    assert_eq!(readings(solo, "b", "work that is open"), 2);

    solo.lands("later");
    solo.wait_for_forge();

    // What was stopped stays stopped, and nobody reads it again.
    let state = |name: &str| solo.app.state(&recorded_change(release, name));
    assert_eq!(
        ["landed", "rejected", "failing", "for-the-owner"].map(state),
        ["landed", "rejected", "open", "open"]
    );
    for reviewer in ["a", "b"] {
        assert_eq!(readings(solo, reviewer, "work with a bug again"), 1);
        assert_eq!(readings(solo, reviewer, "work for the owner"), 1);
        assert_eq!(readings(solo, reviewer, "work that fails"), 0);
    }
}

/// Revises the rejected change on its old branch, and lands it.
fn revise_rejected_change(solo: &Solo) {
    solo.app.git(&["switch", "-q", "rejected"]);
    solo.app.commit("code", "work that is corrected\n");
    solo.app.ok(&["propose", "--wait"]);
}

/// Signs new settings with the owner's old key, and lands a change under them.
fn change_settings_as_owner(solo: &Solo) {
    let old_settings = signed_settings(solo);
    let owner = solo.app.with("GIT_QUORUM_PASSPHRASE", "sesame");
    owner.ok(&["start", "--owner-key", &solo.owner_key, "--notify=true"]);
    assert_ne!(signed_settings(solo), old_settings);
    solo.lands("last");
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn an_old_panel_goes_on_with_its_open_change_without_the_owners_passphrase() {
    in_namespaces(|| {
        let solo = unpack("0.2.0-50304846", "panel.tgz");
        start_and_land(&solo, "0.2.0-50304846");
        revise_rejected_change(&solo);
        change_settings_as_owner(&solo);
        solo.assert_sound();
    });
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn a_panel_of_0_5_0_goes_on_in_direct_mode() {
    in_namespaces(|| go_on_in_direct_mode("0.5.0-68018691"));
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn a_panel_of_0_6_0_goes_on_in_direct_mode() {
    in_namespaces(|| go_on_in_direct_mode("0.6.0-adc4772c"));
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn a_panel_of_0_7_0_goes_on_in_direct_mode() {
    in_namespaces(|| go_on_in_direct_mode("0.7.0-c6f0bcb9"));
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn a_panel_of_0_8_0_goes_on_in_direct_mode() {
    in_namespaces(|| go_on_in_direct_mode("0.8.0-241385de"));
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn a_panel_of_97135239_goes_on_in_direct_mode() {
    in_namespaces(|| go_on_in_direct_mode("0.8.0-97135239"));
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn a_panel_of_0_9_0_goes_on_in_direct_mode() {
    in_namespaces(|| go_on_in_direct_mode("0.9.0-ddb7ee23"));
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn a_panel_of_0_11_0_goes_on_in_direct_mode() {
    in_namespaces(|| go_on_in_direct_mode("0.11.0-2196394b"));
}

fn go_on_in_direct_mode(release: &str) {
    let solo = unpack(release, "panel.tgz");
    start_and_land(&solo, release);
    revise_rejected_change(&solo);
    change_settings_as_owner(&solo);
    solo.assert_sound();
    let events = fs::read_to_string(solo.panel().join("events.jsonl")).unwrap();
    assert!(!events.contains("damaged"), "{events}");
}

/// The files of the panel of 0.3.0 that a running service keeps, besides the verdicts.
const STATE_FILES: [&str; 11] = [
    "checks-directory",
    "clones.json",
    "health.json",
    "in-use.json",
    "mirror.json",
    "panel.signed",
    "rejections.json",
    "report.json",
    "runs.json",
    "token.json",
    "warm/tests/tests.1/warm.json",
];

/// Returns the texts of the files that a directory has gained since `old` was listed.
fn new_texts(directory: &Path, old: &BTreeSet<PathBuf>) -> Vec<String> {
    files_below(directory)
        .difference(old)
        .filter(|path| path.is_file())
        .map(|path| fs::read_to_string(path).unwrap())
        .collect()
}

#[test]
#[cfg_attr(not(has_namespaces), ignore = "needs Landlock and namespaces")]
fn an_old_panel_keeps_its_findings_and_its_state_files_but_no_build_output() {
    in_namespaces(|| {
        let mut solo = unpack("0.3.0-2ced8cca", "panel.tgz");
        // A warm state is valid only for the variables with which it was recorded.
        solo.app = solo.app.with("PATH", "/usr/local/bin:/usr/bin:/bin");
        let panel = solo.panel();
        let read = |file: &str| fs::read_to_string(panel.join(file)).unwrap();
        let old_files = files_below(&panel);
        let old_directory = read("checks-directory");
        let old_build = read("warm/tests/tests.1/saved/0");

        start_and_land(&solo, "0.3.0-2ced8cca");

        // The tests print an ignored file, and make a new one if it is missing.
        let logs = new_texts(&panel.join("logs"), &old_files);
        assert!(!logs.is_empty() && !logs.contains(&old_build), "{logs:?}");
        // The service would replace an unreadable `checks-directory` without a report.
        assert_eq!(read("checks-directory"), old_directory);

        // The author still sees the findings, and both reviewers get them with the revision.
        let rejected = recorded_change("0.3.0-2ced8cca", "rejected");
        let shown = solo.app.run(&["show", &rejected]).out;
        let earlier_reviews = files_below(&panel.join("reviews"));
        revise_rejected_change(&solo);
        let reviews = new_texts(&panel.join("reviews"), &earlier_reviews);
        for finding in ["It is a bug.", "It is hard to read."] {
            assert!(shown.contains(finding), "{shown}");
            let prompts = reviews.iter().filter(|text| text.contains(finding));
            assert_eq!(prompts.count(), 2, "{reviews:#?}");
        }

        for file in STATE_FILES {
            assert!(panel.join(file).exists(), "{file} is gone");
        }
        let service_log = fs::read_to_string(solo.home().join("service.log")).unwrap();
        let next = solo.app.run(&["next"]).out;
        for report in [service_log, read("events.jsonl"), next] {
            assert!(!report.contains("damaged"), "{report}");
        }

        change_settings_as_owner(&solo);
        solo.assert_sound();
    });
}
