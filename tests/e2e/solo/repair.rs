//! `start` makes the machine match the settings, and says only what it has seen.

use std::fs;
use std::os::unix::fs::symlink;

use super::{REVIEWER, Solo};

#[test]
#[cfg_attr(not(has_time), ignore = "takes long: GIT_QUORUM_REQUIRE=long")]
fn a_reviewer_that_has_updated_itself_reads_the_next_change() {
    let mut solo = Solo::unstarted();
    for version in ["home/versions/1", "home/versions/2"] {
        solo.install(version, "judge", REVIEWER);
    }
    solo.install("home/bin", "other", "");
    let link = solo.world.path("home/bin/judge");
    symlink("../versions/1/judge", &link).unwrap();
    solo.start(&["--reviewer=a=judge"]);
    fs::remove_file(&link).unwrap();
    symlink("../versions/2/judge", &link).unwrap();
    solo.lands("one");
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_reviewer_that_may_not_read_its_program_is_not_told_to_log_in() {
    let mut solo = Solo::unstarted();
    solo.install("home/tools", "claude", "echo 1");
    let real = solo.world.path("home/tools/claude");
    solo.install("bin", "claude", &format!("exec {}", real.display()));
    let run = solo.app.run(&solo.start_args(&["--reviewer=claude"]));
    assert!(run.err.contains("read = ["), "{run:?}");
    assert!(!run.err.contains("login"), "{run:?}");
}
