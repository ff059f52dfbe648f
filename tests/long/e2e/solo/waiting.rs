//! What happens in the author's clone while `propose --wait` runs.

use testutils::fixtures::solo::{PANEL, Solo};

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
fn a_revision_that_lands_during_the_wait_is_not_named_as_missing() {
    let solo = Solo::unstarted();
    solo.start(&[PANEL[0], "--check=! grep -qs hang code || sleep 600"]);
    solo.write("code", "hang\n");
    let shown = solo.works(
        "git quorum propose --wait --timeout=100 >../first 2>&1 & first=$!
         while kill -0 $first && ! git quorum status | grep -q 'tests have run'; do sleep 1; done
         echo fine >code && git commit -qam Fixed && git quorum propose --wait >/dev/null &&
         wait $first && cat ../first",
    );
    assert_has(&shown, "landed as");
    assert!(!shown.contains("not in it"), "{shown}");
}

#[test]
fn a_change_that_is_signed_and_not_sent_is_named() {
    let solo = started_after("true");
    solo.write("code", "fine\n");
    let run = solo.sh(
        "GIT_QUORUM_FAULT=transport.push@../go git quorum propose --wait & author=$!
         while kill -0 $author && test ! -e ../go.here; do sleep 0.1; done
         git quorum stop; touch ../go; wait $author",
    );
    assert_ne!(run.code, 0, "{run:?}");
    assert_has(&run.err, "is signed, and the next sync sends it");
}
