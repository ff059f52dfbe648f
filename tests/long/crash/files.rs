//! Kills and a full disk while the files of her working tree follow a landing.

use std::collections::BTreeSet;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};

use testutils::aftermath::{faulty, text};
use testutils::fixtures::crash::harness::{Mode, Snapshot, crash_everywhere};
use testutils::world::{Seat, World};

/// The files before and after the change. Git writes them in the order of their names.
const OLD: &str =
    "echo old | tee a edited m removed z; seq 40000 >n; echo 'm filter=m' >.gitattributes";
const NEW: &str =
    "echo new | tee a edited m z; seq 2 40000 >n; rm removed; mkdir b; echo new >b/added";

/// Returns a clone without a remote, on a `main` that a decided change has yet to move.
fn decided_change() -> Seat {
    let world = World::new();
    let key = world.key("ann").display().to_string();
    let her = world.seat("app", world.server("server.git").to_str().unwrap());
    her.works(&format!(
        "git remote remove origin && git switch -qC main && ({OLD}) && git add -A && \
         git commit -qm Old && \
         git quorum init --as ann --key {key} --member ann={key}.pub --protect main && \
         git switch -qc work && ({NEW}) && git add -A && git commit -qm New && \
         git quorum propose -m New && git switch -q main"
    ));
    assert_eq!(her.works("cat a"), "old\n");
    her.in_haste()
}

/// She edits a file of the change. The next command must leave that edit and no other, and the change
/// must land once the edit is gone.
fn assert_whole_after_next_command(her: &Seat, case: &str) {
    her.works("echo hers >edited; git quorum status");
    let changes =
        her.works("git status --porcelain; find .git -name '*.lock' ! -path '*/quorum/*'");
    assert_eq!(changes, " M edited\n", "{case}");
    assert_eq!(her.works("cat edited"), "hers\n", "{case}");
    let landed = her.works("git restore edited && git quorum land >&2 && git status --porcelain");
    assert!(!landed.contains(" M "), "{case}: {landed}");
    her.works("git diff --exit-code work && test -e b/added");
}

/// Lands in a process group of its own, in which a filter or a hook kills all, as systemd would.
fn land_and_die(her: &Seat) {
    let mut land = her.world.command(testutils::program(), &her.dir);
    land.env("GIT_QUORUM_STATE", &her.state).arg("land");
    let output = land.process_group(0).output().unwrap();
    assert_eq!(output.status.signal(), Some(9), "{}", text(&output));
}

fn killed_among_the_files() -> Seat {
    let her = decided_change();
    her.git(&["config", "filter.m.smudge", "kill -9 0"]);
    land_and_die(&her);
    her.works("git config --remove-section filter.m && test -e .git/index.lock && test ! -e m");
    her
}

fn killed_before_the_branch_moves() -> Seat {
    let her = decided_change();
    let hook = her.dir.join(".git/hooks/reference-transaction");
    her.world
        .script(&hook, "! grep -q refs/heads/main || kill -9 0");
    land_and_die(&her);
    std::fs::remove_file(hook).unwrap();
    her.works("git diff --cached --quiet work && test -e .git/refs/heads/main.lock");
    her
}

fn crash(mode: Mode, her: &Seat, command: &str) -> BTreeSet<String> {
    crash_everywhere(mode, her, &[command], |place| {
        assert_whole_after_next_command(her, &format!("{place:?}"));
    })
}

pub const SCENES: [fn(Mode) -> BTreeSet<String>; 3] = [
    |mode| crash(mode, &decided_change(), "land"),
    |mode| crash(mode, &killed_among_the_files(), "status"),
    |mode| crash(mode, &killed_before_the_branch_moves(), "status"),
];

#[test]
fn a_kill_at_each_step_of_an_update_leaves_her_files_whole() {
    SCENES[0](Mode::Crash);
}

#[test]
fn a_kill_of_git_among_the_files_is_undone_also_if_the_undoing_is_killed() {
    SCENES[1](Mode::Crash);
}

#[test]
fn a_kill_of_git_before_the_branch_moves_is_undone_also_if_the_undoing_is_killed() {
    SCENES[2](Mode::Crash);
}

#[test]
fn a_full_disk_at_each_step_leaves_her_files_whole() {
    let updating = ["files.record", "files.forget"];
    let undoing = ["files.unstage", "files.restore", "files.forget"];
    for (her, command, points) in [
        (decided_change(), "land", &updating[..]),
        (killed_before_the_branch_moves(), "status", &undoing[..]),
    ] {
        let start = Snapshot::of(&her.world);
        for point in points {
            let told = text(&faulty(&her, &format!("{point}=error"), &[command]));
            assert!(told.contains("no storage space"), "{point}: {told}");
            assert_whole_after_next_command(&her, point);
            start.restore();
        }
    }
}

#[test]
fn a_file_that_git_could_write_only_in_part_comes_back() {
    let her = decided_change();
    // The limit also cuts the old version of `n` short, when the command tries to bring it back.
    let run = her.sh("trap '' XFSZ; ulimit -f 128; git quorum land");
    assert_ne!(run.code, 0, "{run:?}");
    assert_eq!(her.works("git status --porcelain"), " M n\n");
    assert_whole_after_next_command(&her, "a limit on the size of files");
}
