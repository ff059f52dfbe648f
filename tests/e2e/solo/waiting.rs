//! What happens in the author's clone while `propose --wait` runs.

use super::Solo;
use super::habits::{assert_has, started_after};

/// Returns a protected clone whose `pre-push` hook runs the file `../during` once, if there is one.
fn started_with_hook() -> Solo {
    started_after(
        "printf '#!/bin/sh\\n[ ! -f ../during ] || { sh ../during; rm ../during; }\\n' \
         >.git/hooks/pre-push && chmod +x .git/hooks/pre-push",
    )
}

fn during_the_hook(solo: &Solo, line: &str) {
    std::fs::write(solo.world.path("during"), line).unwrap();
}

#[test]
#[ignore = "takes long"]
fn the_commits_that_a_branch_gets_during_the_wait_are_named() {
    let solo = started_with_hook();
    for (file, line) in [
        ("more", "git commit -qam Late"),
        ("amended", "git commit -qa --amend --no-edit"),
        ("left", "git commit -qam Late && git switch -qc other HEAD~"),
    ] {
        solo.write(file, "fine\n");
        during_the_hook(&solo, &format!("echo late >>{file} && {line}"));
        let shown = solo.works("git quorum propose --wait");
        let late = solo.works(&format!("git rev-parse work-{file}"));
        assert_has(&shown, &format!("and so not in it: {}", &late[..7]));
    }
    solo.write("quiet", "fine\n");
    assert!(
        !solo
            .works("git quorum propose --wait")
            .contains("not in it")
    );
}

#[test]
#[ignore = "takes long"]
fn a_change_that_is_signed_and_not_sent_is_named() {
    let solo = started_with_hook();
    solo.write("code", "fine\n");
    during_the_hook(&solo, "git quorum stop");
    let run = solo.sh("git quorum propose --wait");
    assert_ne!(run.code, 0, "{run:?}");
    assert_has(&run.err, "is signed, and the next sync sends it");
}
