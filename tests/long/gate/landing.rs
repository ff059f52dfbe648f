//! The long stories that go with `tests/program/gate/landing.rs`.

use testutils::fixtures::gate::landing::{Landing, check_out};
use testutils::formats::Formats;
use testutils::lab::*;
use testutils::server::*;

#[test]
fn a_removed_working_tree_of_the_server_is_forgotten_as_the_refusal_says() {
    let mut landing = Landing::new();
    let tree = check_out(&landing.site, "tree", "main");
    std::fs::remove_dir_all(tree).unwrap();
    let mut specs = landing.specs();
    specs.push(format!("{}:{MAIN}", landing.second));
    let advice = "git worktree prune";
    let (site, second) = (&mut landing.site, landing.second);
    site.refused(&parts(&specs), &["CHECKED_OUT", advice]);
    let server = site.server();
    let doctor = site.quorum(&server, &["doctor"]);
    assert!(text(&doctor).contains(advice), "{}", text(&doctor));
    site.git(&server, &["worktree", "prune"], b"");
    site.accepted(&parts(&specs));
    assert_eq!(site.at(MAIN), Some(second));
}

/// Git 2.54 and newer run such hooks. The status 129 is also that of a wrong option.
#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn an_update_hook_in_the_settings_refuses_with_any_status() {
    let (mut site, first) = Site::in_formats(charter(&FOUR), Formats::SHA1_REFTABLE);
    site.set("hook.strict.event", "update");
    site.set("hook.strict.command", "exit 129 #");
    site.lab.say("a", vec![]);
    let lane = site.lane("a");
    let topic = format!("{first}:refs/heads/topic");
    site.refused_late(&["--atomic"], &[&lane, &topic], &["hook declined"]);
    site.git(
        &site.server(),
        &["config", "--unset", "hook.strict.event"],
        b"",
    );
    site.accepted_with(&["--atomic"], &[&lane, &topic]);
}

#[test]
fn a_server_that_lets_pushes_move_its_current_branch_lands_there_too() {
    for value in ["ignore", "warn", "false"] {
        let mut landing = Landing::new();
        check_out(&landing.site, "tree", "main");
        landing.site.set("receive.denyCurrentBranch", value);
        let specs = landing.specs();
        landing.site.accepted(&parts(&specs));
        assert_eq!(landing.site.at(MAIN), Some(landing.second), "{value}");
    }
}
