//! A preview leaves the working tree and the git directory as they were, and no temporary file.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, SystemTime};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use testutils::test_dir::processes;

use super::{Project, each};

/// Returns all files with their content, and all directories.
fn content(directory: &Path) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(content(&path));
        }
        found.insert(path.clone(), fs::read(path).ok());
    }
    found
}

fn assert_no_trace(project: &Project, directory: &Path, act: impl FnOnce()) {
    let before = content(directory);
    act();
    let after = content(directory);
    let mut changed = Vec::from_iter(before.keys().chain(after.keys()));
    changed.retain(|path| before.get(*path) != after.get(*path));
    assert!(changed.is_empty(), "{changed:?}");
    let temporary = content(&project.world.path("tmp"));
    assert!(temporary.is_empty(), "{:?}", temporary.keys());
}

/// Gives a file another time, so that Git wants to refresh its index.
fn touch(path: &Path) {
    let file = fs::File::open(path).unwrap();
    file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(1))
        .unwrap();
}

#[test]
fn edits_are_read_without_a_write_to_an_index_or_a_run_of_a_hook() {
    let project = Project::new();
    let seat = &project.seat;
    let server = project.world.path("server.git");
    let add = ["submodule", "add", "-q", server.to_str().unwrap(), "part"];
    seat.git(&[&["-c", "protocol.file.allow=always"], &add[..]].concat());
    seat.git(&["config", "core.splitIndex", "true"]);
    seat.commit("kept", "1\n");
    project
        .world
        .script("clone/.git/hooks/post-index-change", ": >hook-ran");
    touch(&seat.dir.join("kept"));
    touch(&seat.dir.join("part/code"));
    project.write("code", "BUG\n");
    project.write("untracked", "2\n");
    assert_no_trace(&project, &seat.dir, || {
        seat.no(6, "OBJECTED", &["preview"]);
    });
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn the_filter_of_git_lfs_stores_nothing_in_the_repository() {
    let project = Project::new();
    let seat = &project.seat;
    seat.git(&["lfs", "install", "--local", "--skip-repo"]);
    project.write(".gitattributes", "*.bin filter=lfs -text\n");
    seat.commit("data.bin", "old\n");
    project.write("data.bin", "new\n");
    assert_no_trace(&project, &seat.dir, || {
        seat.ok(&["preview"]);
    });
    assert!(!project.seen("claude/prompt").contains("+new\n"));
}

#[test]
fn a_partial_clone_fetches_nothing_and_is_told_how_to_get_its_files() {
    let project = Project::new();
    project
        .seat
        .git(&["config", "uploadpack.allowFilter", "true"]);
    project.seat.commit("code", "three\n");
    let partial = project.clone_with("partial", &["--filter=blob:none"]);
    assert_no_trace(&project, &partial.dir, || {
        let refused = partial.no(4, "INCOMPLETE", &["preview"]);
        let hint = refused["hint"].as_str().unwrap();
        assert!(hint.ends_with("git fetch --refetch --no-filter"), "{hint}");
    });
    partial.git(&["fetch", "-q", "--refetch", "--no-filter"]);
    partial.ok(&["preview"]);
}

#[test]
#[ignore = "takes long"]
fn an_interrupted_preview_prints_what_it_has_and_leaves_nothing() {
    let project = Project::new();
    let seat = &project.seat;
    seat.commit("a", "1\n");
    seat.commit("a", "slow\n");
    project.write("untracked", "2\n");
    // It ignores the request to end, and keeps writing temporary files.
    let hangs = r#"grep -q '^+slow' "$seen/prompt" || { printf %s "$answer"; exit; }
        trap '' TERM; : >"$seen/hangs"; while :; do mkdir -p "$TMPDIR/more"; sleep 0.05; done"#;
    project.reviewer("slow", "BUG", hangs);
    let mark = project.world.path("seen/slow/hangs");
    for (range, outcomes) in [
        (Some("main~2.."), vec!["landed", "undecided"]),
        (None, vec!["undecided"]),
    ] {
        assert_no_trace(&project, &seat.dir, || {
            let mut command = project
                .world
                .command(env!("CARGO_BIN_EXE_git-quorum"), &seat.dir);
            command
                .envs(seat.env.iter().cloned())
                .args(["preview", "--json", "--reviewer=a=slow"])
                .args(range);
            let mut child = command
                .stdout(Stdio::piped())
                .stderr(Stdio::null())
                .spawn()
                .unwrap();
            while !mark.exists() {
                assert!(child.try_wait().unwrap().is_none(), "it ended too early");
                std::thread::sleep(Duration::from_millis(10));
            }
            // A test that a shell has started in the background ignores SIGINT.
            kill_process(Pid::from_child(&child), Signal::TERM).unwrap();
            let output = child.wait_with_output().unwrap();
            assert_eq!(output.status.signal(), Some(Signal::TERM.as_raw()));
            let envelope: Value = serde_json::from_slice(&output.stdout).unwrap();
            assert_eq!(envelope["data"]["interrupted"], true);
            assert_eq!(each(&envelope["data"], "outcome"), outcomes);
            let left = processes(&project.world.path("tmp"));
            assert!(left.is_empty(), "{left:?}");
        });
        fs::remove_file(&mark).unwrap();
    }
}
