//! What the tests of `start` get of the owner's shell and home.

use std::fs;

use crate::fixtures::solo::{PANEL, Solo};

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn start_and_doctor_name_a_reviewer_that_an_older_kernel_leaves_only_the_patch() {
    let solo = Solo::unstarted();
    solo.start(&PANEL[..1]);
    let file = solo.panel().join("panel.toml");
    let older = "[environment]\nGIT_QUORUM_TEST_LANDLOCK = '3'\n";
    let like_codex = "[reviewers.a]\nconfined_args = ['--sandbox', 'danger-full-access']\n";
    let settings = fs::read_to_string(&file)
        .unwrap()
        .replace("[environment]\n", older)
        .replace("[reviewers.a]\n", like_codex);
    fs::write(file, settings).unwrap();
    for args in [solo.start_args(&[]), vec!["doctor"]] {
        let run = solo.app.run(&args);
        let line = "a reads only the patch, because it reads files with a shell";
        assert!(run.code == 0 && run.out.contains(line), "{run:?}");
    }
}

#[test]
fn the_service_raises_a_low_limit_on_open_files() {
    let solo = Solo::unstarted();
    let args = solo.start_args(&[PANEL[0], "--check=test $(ulimit -n) -gt 256"]);
    let start = shlex::try_join(args).unwrap();
    solo.works(&format!("ulimit -S -n 256 && git quorum {start}"));
}
