//! Our hooks do not silently drop the work of other hooks, and claim nothing for jj.

use testutils::world::{Seat, Team};

/// The settings with which an older Git gets our hooks as files, and in a directory of ours.
const MANNERS: [&str; 2] = ["true", "git config core.hooksPath .git/hooks"];

fn clone_after(set_up: &str) -> Seat {
    let alice = Team::new(&["alice", "bob"]).seats.remove(0);
    alice.works(&format!(
        "rm .git/hooks/* && git switch -qc work && {set_up}"
    ));
    alice.ok(&["install"]);
    alice
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "git-lfs is not installed")]
fn a_push_uploads_large_files_or_fails() {
    for set_up in MANNERS
        .into_iter()
        .chain(["git config lfs.storage elsewhere"])
    {
        let alice = clone_after(set_up);
        alice.works("git lfs install; git lfs track '*.png'");
        alice.commit("logo.png", "large");
        alice.works(
            "mkdir ~/short && for it in git sh cat; do ln -s $(command -v $it) ~/short; done",
        );
        let run = alice.sh("PATH=~/short git push origin work");
        assert!(
            run.code != 0 && run.err.contains("git-lfs"),
            "{set_up}: {run:?}"
        );
        alice.works("git push origin work && find ../server.git/lfs/objects -type f | grep .");
    }
}

#[test]
#[cfg_attr(not(has_older_git), ignore = "Git takes hooks from its settings")]
fn a_moved_clone_runs_her_hooks_or_says_that_it_does_not() {
    let hook =
        r"printf '#!/bin/sh\necho hers; exit 1\n' >.git/hooks/pre-push && chmod +x .git/hooks/*";
    let [files, directory] = MANNERS.map(|manner| {
        let alice = clone_after(&format!("{manner} && {hook}"));
        alice.commit("mine", "mine");
        alice.works("mv ../alice ../moved");
        alice.at(alice.world.path("moved"))
    });
    let run = files.sh("git push origin work");
    assert!(run.code != 0 && run.out.contains("hers"), "{run:?}");
    for command in ["doctor", "propose -m Mine"] {
        let run = directory.sh(&format!("git quorum {command} 2>&1"));
        assert!(run.out.contains("your own hooks do not run"), "{run:?}");
    }
}

#[test]
fn install_and_doctor_say_that_jj_runs_no_hooks() {
    let alice = clone_after("mkdir .jj");
    assert!(
        alice
            .works("git quorum install")
            .contains("jj runs no hooks")
    );
    let report = alice.works("git quorum doctor");
    assert!(
        report.starts_with("This clone's hooks work for Git, but not for jj."),
        "{report}"
    );
}
