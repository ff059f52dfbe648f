//! A panel moves to another machine, which is another home in the same world.

use std::fs;
use std::io;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::os::unix::process::ExitStatusExt as _;
use std::process::Stdio;

use serde_json::Value;
use testutils::fixtures::solo::moves::{
    FILE, IMPORT, Server, assert_says, export, export_args, has_keys, hurried,
};
use testutils::fixtures::solo::{PANEL, Solo};
use testutils::world::Seat;

/// The fault points of each step, in the order in which it reaches them.
const EXPORTING: [&str; 4] = [
    "move.recorded",
    "move.stopped",
    "move.writing",
    "move.written",
];
const BEFORE_CLAIM: [&str; 2] = ["move.unpacked", "move.claiming"];
const AFTER_CLAIM: [&str; 3] = ["move.claimed", "move.placing", "move.arrived"];
const LEAVING: &str = "move.gone";

/// Returns the fault points at which these tests kill a move.
pub fn fault_points() -> impl Iterator<Item = String> {
    let points = [&EXPORTING[..], &BEFORE_CLAIM, &AFTER_CLAIM, &[LEAVING]].concat();
    points.into_iter().map(str::to_owned)
}

fn kill_at(point: &str, seat: &Seat, args: &[&str]) {
    let mut command = seat
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &seat.dir);
    command
        .env("GIT_QUORUM_STATE", &seat.state)
        .envs(seat.env.clone());
    let output = command
        .env("GIT_QUORUM_FAULT", point)
        .args(args)
        .output()
        .unwrap();
    assert_eq!(output.status.signal(), Some(9), "{point}: {output:?}");
}

#[test]
fn an_export_that_is_killed_anywhere_can_be_cancelled_and_its_file_is_then_void() {
    let solo = hurried();
    for point in EXPORTING {
        kill_at(point, &solo.app, &export_args(&solo));
        assert_eq!(
            solo.world.path("app.panel").exists(),
            point == "move.written"
        );
        solo.app.no(2, "USAGE", &["start"]);
        solo.app
            .no(2, "NOT_CONFIRMED", &["start", "--cancel-export"]);
        solo.start(&["--cancel-export"]);
    }
    solo.lands("one");
    let server = Server::new(&solo, "server");
    assert_says(&server.clone.no(6, "REFUSED", &IMPORT), "cancelled");
    assert!(!server.panel.join("keys").exists());
    solo.assert_sound();
}

#[test]
fn a_move_that_is_killed_at_every_point_goes_on_and_only_one_machine_signs() {
    let solo = hurried();
    solo.lands("one");
    solo.wait_for_forge();
    for point in EXPORTING {
        kill_at(point, &solo.app, &export_args(&solo));
    }
    let told = solo.works("git quorum next || true");
    assert!(told.contains("stop --export FILE"), "{told}");
    export(&solo);
    let (_, notes) = solo.app.noted(&["status"]);
    assert!(!notes.contains("no longer a remote"), "{notes}");
    let server = Server::new(&solo, "server");
    let rival = Server::new(&solo, "rival");
    for point in BEFORE_CLAIM {
        kill_at(point, &server.clone, &IMPORT);
        solo.app.ok(&["status"]);
        assert!(has_keys(&solo), "{point}");
    }
    kill_at(AFTER_CLAIM[0], &server.clone, &IMPORT);
    kill_at(LEAVING, &solo.app, &["status"]);
    let cancel = solo.start_args(&["--cancel-export"]);
    assert_says(&solo.app.no(2, "USAGE", &cancel), "has moved");
    assert!(!has_keys(&solo));
    // The thirteenth file is the last one.
    for point in [AFTER_CLAIM[1], "move.placing:13", AFTER_CLAIM[2]] {
        kill_at(point, &server.clone, &IMPORT);
        assert!(!server.panel.join("in-use.json").exists(), "{point}");
        rival.clone.no(6, "REFUSED", &IMPORT);
    }
    server.import();
    server.lands(&solo, "two");
    server.clone.sync();
    server.clone.ok(&["verify", "--backed", "main"]);
    server.clone.ok(&["faults"]);

    // Without the claim, the published entries still stop a second copy.
    let claim = ["for-each-ref", "--format=%(refname)", "refs/quorum-moves/"];
    let claim = solo.world.git(&solo.forge, &claim);
    solo.world.git(&solo.forge, &["update-ref", "-d", &claim]);
    rival.clone.no(4, "SIGN_STATE_AHEAD", &IMPORT);
}

#[test]
fn an_export_after_a_cancel_that_was_killed_can_be_imported() {
    let solo = hurried();
    export(&solo);
    let cancel = solo.start_args(&["--cancel-export"]);
    kill_at(AFTER_CLAIM[0], &solo.app, &cancel);
    fs::remove_file(solo.world.path("app.panel")).unwrap();
    export(&solo);
    Server::new(&solo, "server").import();
}

#[test]
fn a_moved_panel_warns_before_it_stops_publishing_its_ledger() {
    let solo = hurried();
    export(&solo);
    let server = Server::new(&solo, "server");
    server.import();
    let started = server.clone.ok(&solo.start_args(&["--no-publish-ledger"]));
    assert_says(&started["changes"], "CUT OFF");
}

#[test]
fn bad_files_and_a_forged_claim_change_nothing_and_a_lost_file_is_written_again() {
    let solo = hurried();
    let inside = ["stop", "--export=app.panel", "--owner-key", &solo.owner_key];
    assert_says(&solo.app.no(2, "USAGE", &inside), "could be committed");
    export(&solo);
    let server = Server::new(&solo, "server");
    let file = solo.world.path("app.panel");
    let whole = fs::read(&file).unwrap();
    for (bytes, words) in [
        (&whole[..whole.len() / 2], "damaged"),
        (&b"text\n"[..], "not an"),
    ] {
        fs::write(&file, bytes).unwrap();
        assert_says(&server.clone.no(2, "USAGE", &IMPORT), words);
    }
    solo.app.no(4, "FILE_EXISTS", &export_args(&solo));
    fs::remove_file(&file).unwrap();
    export(&solo);

    solo.works("git init -q ../other && git -C ../other commit -q --allow-empty -m other");
    let other = server.clone.at(solo.world.path("other"));
    assert_says(&other.no(2, "USAGE", &IMPORT), "another repository");

    let record = fs::read(solo.panel().join("move.json")).unwrap();
    let record: Value = serde_json::from_slice(&record).unwrap();
    let claim = format!("refs/quorum-moves/{}", record["id"].as_str().unwrap());
    solo.world.git(&solo.forge, &["update-ref", &claim, "main"]);
    assert_says(
        &server.clone.no(6, "REFUSED", &IMPORT),
        "not signed by this panel",
    );
    solo.app.ok(&["status"]);
    assert!(has_keys(&solo));
    solo.world.git(&solo.forge, &["update-ref", "-d", &claim]);

    // The server knows the forge under another address.
    let elsewhere = solo.world.path("elsewhere.git");
    let signed = solo.forge.canonicalize().unwrap();
    fs::rename(&solo.forge, &elsewhere).unwrap();
    let refused = server.clone.run(&IMPORT);
    assert!(refused.err.contains("url.NEW.insteadOf OLD"), "{refused:?}");
    let key = format!("url.{}.insteadOf", elsewhere.display());
    let settings = ["config", "--global", &key, signed.to_str().unwrap()];
    server.clone.git(&settings);
    server.import();
}

#[test]
fn a_panel_stays_if_it_has_no_forge_or_the_forge_takes_no_claims() {
    let solo = Solo::unstarted();
    solo.start(&[PANEL[0], "--no-mirror"]);
    assert_says(&solo.app.no(2, "USAGE", &export_args(&solo)), "no forge");
    solo.start(&["--mirror"]);
    let only_branches = "case $1 in refs/heads/*) ;; *) exit 1 ;; esac";
    fs::create_dir_all(solo.forge.join("hooks")).unwrap();
    solo.world
        .script(solo.forge.join("hooks/update"), only_branches);
    solo.app.no(6, "REFUSED", &export_args(&solo));
    assert_eq!(solo.works("ls ../app.panel* 2>/dev/null || true"), "");
    solo.lands("one");
}

#[test]
fn a_panel_that_was_moved_by_hand_is_shown_as_running_and_is_changed_through_the_charter() {
    let solo = Solo::new();
    solo.app.ok(&["stop"]);
    solo.works(&format!(
        "cp -a {panel}/repo.git ../server.git && mv {panel} ../panel && rm ../panel/panel.signed
         git -C ../panel/clone remote set-url origin $PWD/../server.git
         git remote set-url quorum $PWD/../server.git && git config --unset quorum.panel",
        panel = solo.panel().display()
    ));
    let removal = solo.app.no(2, "USAGE", &["start", "--remove-reviewer=b"]);
    assert_says(&removal, "charter remove-member b");

    let mut serve = solo.spawn(&["serve", "../panel/panel.toml"]);
    let lock = fs::File::open(solo.world.path("panel/lock")).unwrap();
    solo.wait(|| lock.try_lock_shared().is_err() || lock.unlock().is_err());
    let page = dashboard(&solo.app.at(solo.world.path("panel/clone")));
    serve.kill().unwrap();
    serve.wait().unwrap();
    assert!(
        page.contains("<html") && !page.contains("does not run"),
        "{page}"
    );
}

#[test]
fn the_advice_of_doctor_starts_a_panel_that_is_run_by_hand() {
    let solo = Solo::new();
    solo.app.ok(&["stop"]);
    let panel = solo.panel().display().to_string();
    solo.works(&format!(
        "rm -f {panel}/panel.signed {panel}/in-use.json
         git remote set-url quorum {panel}/repo.git && git config --unset quorum.panel"
    ));
    let advice = solo.works("git quorum doctor 2>&1 | sed -n 's/^next: git quorum //p'");
    let command = advice.replace("FILE", &format!("{panel}/panel.toml"));
    let mut serve = solo.spawn(&Vec::from_iter(command.split_whitespace()));
    solo.wait(|| {
        solo.sh("git quorum doctor")
            .out
            .contains("The panel is healthy.")
    });
    serve.kill().unwrap();
    serve.wait().unwrap();
}

/// Returns the first page of the dashboard for the panel around a clone.
fn dashboard(clone: &Seat) -> String {
    let mut command = clone
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &clone.dir);
    command
        .args(["dashboard", "--panel=.."])
        .stdout(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let url = lines.next().unwrap().unwrap();
    let (host, path) = url.trim_start_matches("http://").split_once('/').unwrap();
    let mut stream = TcpStream::connect(host).unwrap();
    write!(stream, "GET /{path} HTTP/1.0\r\nHost: {host}\r\n\r\n").unwrap();
    let page = io::read_to_string(stream).unwrap();
    child.kill().unwrap();
    child.wait().unwrap();
    page
}

#[test]
fn a_panel_moves_without_the_owners_key_and_the_logins_and_can_return() {
    let solo = hurried();
    solo.lands("one");
    solo.wait_for_forge();
    fs::create_dir_all(solo.panel().join("owner")).unwrap();
    for secret in ["homes/a/login", "owner/notes"] {
        fs::write(solo.panel().join(secret), "stays-behind").unwrap();
    }
    solo.app.no(2, "NOT_CONFIRMED", &["stop", "--export", FILE]);
    assert_eq!(export(&solo)["ended"], true);
    assert_eq!(solo.sh("grep -q stays-behind ../app.panel").code, 1);
    assert_eq!(solo.app.git(&["remote"]), "origin");
    assert_says(&solo.app.no(2, "USAGE", &["start"]), "--cancel-export");
    assert!(has_keys(&solo));

    // The server has the script of `a` in another directory, and none of the old machine's copies.
    let mut server = Server::new(&solo, "server");
    assert_eq!(server.clone.run(&["status"]).code, 3);
    solo.works("mkdir ../tools && mv ../review.sh ../tools");
    fs::remove_dir_all(solo.home().join("copies")).unwrap();
    assert_ne!(server.clone.run(&IMPORT).code, 0);
    let path = format!(
        "{}:{}",
        solo.world.path("tools").display(),
        solo.world.path_with_program()
    );
    server.clone = server.clone.with("PATH", &path);
    assert_eq!(server.import()["created"], false);
    server.lands(&solo, "two");
    server.clone.ok(&["start"]);
    assert_eq!(server.clone.ok(&["next"])["panel"]["state"], "running");

    solo.works("git switch -q main && git pull -q && git switch -qc later");
    solo.app.commit("through-the-forge", "fine\n");
    solo.app.ok(&["propose", "--wait"]);
    assert!(!has_keys(&solo));
    assert_says(&solo.app.no(2, "USAGE", &["start"]), "has moved");
    let remove = ["stop", "--remove", "--owner-key", &solo.owner_key];
    assert_says(&solo.app.no(2, "USAGE", &remove), "nothing was removed");

    fs::remove_file(solo.world.path("app.panel")).unwrap();
    server.clone.ok(&export_args(&solo));
    solo.start(&IMPORT[2..]);
    assert!(solo.panel().join("homes/a/login").exists());
    solo.lands("three");
    assert!(solo.has("one") && solo.has("two"));
    solo.assert_sound();
}
