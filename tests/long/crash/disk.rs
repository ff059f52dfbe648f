//! Full disks, read-only directories and limits on file sizes. The answer names what could not be
//! written, and nothing is lost, half done, or signed twice. A small file system needs the
//! permission to mount one.

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use testutils::aftermath::{assert_published, assert_sound, install, signed};
use testutils::fixtures::crash::harness::FOUR;
use testutils::world::{Seat, Team};

fn run(program: &str, args: &[&str]) -> bool {
    Command::new(program)
        .args(args)
        .output()
        .is_ok_and(|output| output.status.success())
}

/// A directory with a file system of its own.
pub struct Mount(PathBuf);

impl Mount {
    /// Mounts a small file system in memory on the directory, with the former content of the
    /// directory.
    pub fn small(folder: &Path, kilobytes: usize) -> Mount {
        let aside = folder.with_extension("aside");
        if folder.exists() {
            std::fs::rename(folder, &aside).unwrap();
        }
        std::fs::create_dir_all(folder).unwrap();
        let size = format!("size={kilobytes}k,mode=700");
        let mounted = run(
            "mount",
            &[
                "-t",
                "tmpfs",
                "-o",
                &size,
                "tmpfs",
                folder.to_str().unwrap(),
            ],
        );
        assert!(mounted, "mounting is not allowed");
        if aside.exists() {
            let from = format!("{}/.", aside.display());
            assert!(
                run("cp", &["-a", &from, folder.to_str().unwrap()]),
                "it must have room for what was there"
            );
            std::fs::remove_dir_all(aside).unwrap();
        }
        Mount(folder.to_owned())
    }

    /// Mounts the directory as read-only.
    fn read_only(folder: &Path) -> Mount {
        let path = folder.to_str().unwrap();
        assert!(
            run("mount", &["--bind", path, path]),
            "mounting is not allowed"
        );
        let mount = Mount(folder.to_owned());
        assert!(run("mount", &["-o", "remount,ro,bind", path]));
        mount
    }

    /// Fills the file system, except for this number of pages of four kilobytes.
    pub fn fill_but(&self, pages: usize) {
        self.empty();
        let filler = self.0.join("filler");
        let of = format!("of={}", filler.display());
        let _ = run("dd", &["if=/dev/zero", &of, "bs=4k"]);
        let full = std::fs::metadata(&filler).unwrap().len();
        let file = std::fs::OpenOptions::new()
            .write(true)
            .open(&filler)
            .unwrap();
        file.set_len(full.saturating_sub(4096 * pages as u64))
            .unwrap();
    }

    pub fn empty(&self) {
        let _ = std::fs::remove_file(self.0.join("filler"));
    }
}

impl Drop for Mount {
    fn drop(&mut self) {
        run("umount", &["-l", self.0.to_str().unwrap()]);
    }
}

/// Runs a command. Returns its answer, or the code, message and hint of its failure.
fn answer(seat: &Seat, args: &[&str]) -> Result<Value, String> {
    let run = seat.run(&[args, &["--json"]].concat());
    let envelope: Value = serde_json::from_str(&run.out).unwrap();
    match run.code {
        0 => Ok(envelope),
        _ => {
            let long = |field: &str| envelope[field].as_str().is_some_and(|text| text.len() > 8);
            assert!(long("message") && long("hint"), "{envelope}");
            Err(format!(
                "{} {} {}",
                envelope["code"], envelope["message"], envelope["hint"]
            ))
        }
    }
}

/// Runs bob's command with more and more room, until there is enough. Each failure must say that
/// there was no room, and once there is room the next command goes on.
fn starve(team: &Team, disk: &Mount, most: usize, says: &[&str]) {
    let bob = &team.seats[1];
    let proposal = team.seats[0].propose("starve");
    bob.sync();
    let mut failures = 0;
    for pages in 0..most {
        let before = signed(bob);
        disk.fill_but(pages);
        let text = format!("with {pages} pages {}", "x".repeat(2000));
        let answer = answer(bob, &["review", &proposal, "--abstain", "-m", &text]);
        disk.empty();
        if let Err(why) = &answer {
            failures += 1;
            assert!(
                says.iter().any(|words| why.contains(words)),
                "{pages}: {why}"
            );
        }
        let at_failure = signed(bob);
        assert!(at_failure.starts_with(&before));
        assert_sound(team);
        bob.ok(&["review", &proposal, "--abstain", "-m", &text]);
        assert_eq!(
            signed(bob).len(),
            before.len() + 1,
            "{pages}: it was said once"
        );
        assert!(signed(bob).starts_with(&at_failure));
        assert_published(team, bob, "bob");
        assert_sound(team);
        if answer.is_ok() {
            break;
        }
    }
    assert!(failures > 0, "the disk was full at least once");
}

#[test]
fn a_full_disk_under_the_sign_state_loses_nothing() {
    let team = Team::with_seats(&FOUR, 2);
    team.seats[1].sync();
    let disk = Mount::small(&team.seats[1].state, 256);
    starve(&team, &disk, 8, &["No space left on device"]);
}

#[test]
#[cfg_attr(not(has_mount), ignore = "mounting is not allowed")]
fn a_full_disk_under_a_clone_loses_nothing() {
    let team = Team::with_seats(&FOUR, 2);
    let disk = Mount::small(&team.seats[1].dir, 4096);
    starve(
        &team,
        &disk,
        40,
        &["No space left on device", "couldn't write"],
    );
}

#[test]
fn a_full_disk_under_the_server_loses_nothing() {
    let team = Team::with_seats(&FOUR, 2);
    install(&team, &[]);
    let disk = Mount::small(&team.server, 4096);
    starve(
        &team,
        &disk,
        40,
        &["No space left on device", "couldn't write"],
    );
}

/// A fetch without room reports that, and what was known before stays.
#[test]
#[cfg_attr(not(has_mount), ignore = "mounting is not allowed")]
fn a_fetch_onto_a_full_disk_fails_and_keeps_the_known_entries() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let disk = Mount::small(&bob.dir, 4096);
    let noise: String = (0..40_000)
        .map(|n: u64| format!("{:x}", n.wrapping_mul(0x9e37_79b9_7f4a_7c15)))
        .collect();
    let proposal = alice.propose(&noise[..50]);
    alice.commit("noise", &noise);
    let large = testutils::world::id(&alice.ok(&["propose", "-m", "large", "--keep-commits"]));
    disk.fill_but(20);
    let run = bob.run(&["sync", "--json"]);
    assert!(
        run.code == 1 && format!("{run:?}").contains("No space left on device"),
        "{run:?}"
    );
    assert_sound(&team);
    disk.empty();
    bob.sync();
    for id in [proposal, large] {
        bob.approve(&id);
    }
    assert_sound(&team);
}

#[test]
fn a_directory_that_cannot_be_written_is_reported_and_nothing_is_lost() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = alice.propose("one");
    bob.ok(&["review", &proposal, "--abstain"]);
    let review = ["review", &proposal, "--approve"];
    let cases = [
        (bob.state.clone(), "SIGN_STATE"),
        (bob.dir.join(".git"), "CANNOT_WRITE"),
        (
            team.server.clone(),
            "unable to create temporary object directory",
        ),
    ];
    for (folder, says) in cases {
        let before = signed(bob);
        let mount = Mount::read_only(&folder);
        let why = answer(bob, &review).unwrap_err();
        assert!(why.contains(says), "{why}");
        drop(mount);
        assert!(signed(bob).starts_with(&before));
        assert_sound(&team);
    }
    bob.ok(&review);
    assert_eq!(signed(bob).len(), 2, "it was signed once");
    assert_published(&team, bob, "bob");
}

/// A limit on the size of files, like a quota: no bytes at all, less than the sign state needs, and
/// so on.
#[test]
fn a_limit_on_file_sizes_is_reported_and_nothing_is_lost() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = alice.propose("one");
    bob.sync();
    let mut failures = 0;
    for blocks in [0, 1, 2, 4, 8] {
        let before = signed(bob);
        let text = format!("{blocks} {}", "x".repeat(1500));
        let script = format!("trap '' XFSZ; ulimit -f {blocks}; exec \"$@\"");
        let mut command = bob.world.command("sh", &bob.dir);
        command.env("GIT_QUORUM_STATE", &bob.state).args([
            "-c",
            &script,
            "sh",
            env!("CARGO_BIN_EXE_git-quorum"),
        ]);
        let output = command
            .args(["review", &proposal, "--abstain", "-m", &text])
            .output()
            .unwrap();
        let said = testutils::aftermath::text(&output);
        if !output.status.success() {
            failures += 1;
            let told = ["File too large", "couldn't write", "unable to write"]
                .iter()
                .any(|words| said.contains(words));
            assert!(
                output.status.code() == Some(1) && told,
                "{blocks}: {output:?}"
            );
        }
        assert_sound(&team);
        let at_failure = signed(bob);
        bob.ok(&["review", &proposal, "--abstain", "-m", &text]);
        assert!(at_failure.starts_with(&before) && signed(bob).starts_with(&at_failure));
        assert_eq!(
            signed(bob).len(),
            before.len() + 1,
            "{blocks}: it was said once"
        );
        assert_published(&team, bob, "bob");
    }
    assert!(failures > 1);
}

#[test]
fn watch_reports_a_full_disk_once_and_goes_on() {
    use std::io::{BufRead as _, BufReader};

    let team = Team::with_seats(&FOUR, 2);
    let bob = &team.seats[1];
    let disk = Mount::small(&bob.dir, 4096);
    let proposal = team.seats[0].propose("a");
    bob.sync();
    bob.ok(&["approve", &proposal, "--local"]);
    disk.fill_but(0);
    let mut command = bob
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &bob.dir);
    command.env("GIT_QUORUM_STATE", &bob.state).arg("watch");
    let mut watch = command
        .stdout(std::process::Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(watch.stdout.take().unwrap())
        .lines()
        .map(Result::unwrap);
    let first = lines.next();
    disk.empty();
    let second = lines.find(|line| !line.starts_with(' '));
    watch.kill().unwrap();
    watch.wait().unwrap();
    assert!(first.is_some_and(|line| line.contains("Z failed")));
    assert!(second.is_some_and(|line| line.ends_with("Z works again")));
}

/// The sandboxes of agents mount everything outside the working tree read-only, and Codex `.git` too.
#[test]
fn a_refused_write_names_the_directories_and_the_settings_of_sandboxes() {
    let team = Team::with_seats(&FOUR, 2);
    let bob = &team.seats[1];
    let proposal = team.seats[0].propose("greeting");
    std::fs::create_dir_all(&bob.state).unwrap();
    let directories = [bob.dir.join(".git"), bob.state.clone()];
    for directory in &directories {
        let _mount = Mount::read_only(directory);
        let run = bob.run(&["approve", &proposal, "-m", "Fine."]);
        let mut lines = run.err.lines();
        let advice = lines.find(|line| line.starts_with("hint: in an agent's sandbox"));
        for needed in &directories {
            let needed = needed.to_str().unwrap();
            assert!(advice.is_some_and(|line| line.contains(needed)), "{run:?}");
        }
        assert!(run.err.contains("writable_roots") && run.err.contains("allowWrite"));
    }
}
