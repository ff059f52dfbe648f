use std::fs;
use std::path::PathBuf;

use git_quorum_core::id::Oid;

use super::Update;
use crate::repo::testing::Sandbox;
use crate::repo::{Edits, Repo, TreeObstacle};

/// A working tree at the first of two commits.
struct Scene {
    sandbox: Sandbox,
    repo: Repo,
    branch: String,
    old: Oid,
    new: Oid,
}

impl Scene {
    fn new(old: &[(&str, &str)], new: &[(&str, &str)]) -> Self {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("clone");
        let branch = repo.head().unwrap().unwrap();
        let old = sandbox.commit_text(&repo, &[], old);
        let new = sandbox.commit_text(&repo, &[old], new);
        repo.fast_forward(&branch, old).unwrap().unwrap();
        Self {
            sandbox,
            repo,
            branch,
            old,
            new,
        }
    }

    fn git(&self, args: &[&str]) -> String {
        self.sandbox.git(self.repo.work_dir(), args)
    }

    fn write(&self, name: &str, text: &str) {
        let file = self.repo.work_dir().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.repo.work_dir().join(name)).unwrap()
    }

    fn catch_up(&self) -> Result<(), TreeObstacle> {
        let moved = self
            .repo
            .catch_up(&self.branch, self.new, Edits::OfOtherFiles);
        moved.unwrap()
    }

    fn record(&self) {
        let update = Update {
            from: Some(self.old),
            to: self.new,
        };
        self.repo.write_record(update).unwrap();
    }

    fn dirty_files(&self) -> Vec<String> {
        let files = self.repo.uncommitted().unwrap();
        [files.changed, files.untracked].concat()
    }
}

#[test]
fn every_kind_of_her_work_in_the_way_is_named_and_stays() {
    let ignore = (".gitignore", "ignored*\n");
    for (added, hers) in [
        ("ignored", "ignored"),
        ("untracked", "untracked"),
        ("edited", "edited"),
        ("hidden", "hidden"),
        ("ignored/below", "ignored"),
        ("ignored", "ignored/below"),
    ] {
        let old = [ignore, ("edited", "old\n"), ("hidden", "old\n")];
        let mut new = Vec::from_iter(old.into_iter().filter(|(name, _)| *name != added));
        new.push((added, "new\n"));
        let scene = Scene::new(&old, &new);
        scene.repo.set_config("merge.autoStash", "true").unwrap();
        scene.git(&["update-index", "--assume-unchanged", "hidden"]);
        scene.write(hers, "hers\n");
        let expected = TreeObstacle::Files(vec![PathBuf::from(hers)]);
        assert_eq!(scene.catch_up(), Err(expected), "{added}");
        assert_eq!(scene.read(hers), "hers\n");
    }
}

#[test]
fn a_move_that_a_hook_refuses_leaves_nothing_staged() {
    let old = [("f", "1"), ("file", "1"), ("directory/file", "1")];
    let new = [("f", "2"), ("file/below", "2"), ("directory", "2")];
    let scene = Scene::new(&old, &new);
    let refusal = "#!/bin/sh\n! grep -q refs/heads/\n";
    scene
        .sandbox
        .hook(&scene.repo, "reference-transaction", refusal);
    assert!(matches!(scene.catch_up(), Err(TreeObstacle::Git(_))));
    assert_eq!(scene.dirty_files(), [""; 0]);
    assert_eq!(scene.read("directory/file"), "1");

    scene
        .sandbox
        .hook(&scene.repo, "reference-transaction", "#!/bin/sh\n");
    scene.catch_up().unwrap();
    assert_eq!(scene.dirty_files(), [""; 0]);
}

#[test]
fn undoing_restores_written_cut_and_missing_files_and_keeps_her_edits() {
    let long = "new\n".repeat(2000);
    let names = ["written", "cut", "missing", "edited", "shortened"];
    let mut old = Vec::from(names.map(|name| (name, "old\n")));
    let mut new = Vec::from(names.map(|name| (name, long.as_str())));
    for files in [&mut old, &mut new] {
        files.push((".gitattributes", "written eol=crlf\n"));
    }
    new.extend([("added/file", "new\n"), ("hers", "new\n")]);
    let scene = Scene::new(&old, &new);
    scene.record();
    scene.write(".git/index.lock", "");
    scene.write("written", &long.replace('\n', "\r\n"));
    scene.write("cut", &long[..4096]);
    fs::remove_file(scene.repo.work_dir().join("missing")).unwrap();
    scene.write("added/file", "");
    scene.write("edited", "hers\n");
    scene.write("shortened", "new\n");
    scene.write("hers", "hers\n");

    // Only Linux shows that no Git holds the lock.
    if !cfg!(target_os = "linux") {
        fs::remove_file(scene.repo.index_lock()).unwrap();
    }
    assert!(scene.repo.undo_interrupted_update().unwrap());
    assert_eq!(scene.dirty_files(), ["edited", "shortened", "hers"]);
    assert!(!scene.repo.work_dir().join("added").exists());
    assert!(!scene.repo.undo_interrupted_update().unwrap());
}

#[test]
fn nothing_is_undone_while_a_command_of_hers_holds_the_index() {
    let scene = Scene::new(&[("f", "1"), ("g", "1")], &[("f", "2"), ("g", "1")]);
    scene.record();
    scene.write("f", "2");
    scene.write("g", "hers");
    // The editor waits until the pipe is closed.
    let mut commit = std::process::Command::new("git")
        .args(["-c", "user.name=Ann", "-c", "user.email=ann@example.org"])
        .args(["commit", "--all"])
        .env("GIT_EDITOR", "read line; false")
        .current_dir(scene.repo.work_dir())
        .stdin(std::process::Stdio::piped())
        .stderr(std::process::Stdio::null())
        .spawn()
        .unwrap();
    while !scene.repo.git_dir().join("COMMIT_EDITMSG").exists() {
        assert_eq!(commit.try_wait().unwrap(), None);
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    assert!(!scene.repo.undo_interrupted_update().unwrap());
    assert!(scene.repo.index_lock().exists());

    commit.wait().unwrap();
    assert!(scene.repo.undo_interrupted_update().unwrap());
    assert_eq!(scene.dirty_files(), ["g"]);
}
