//! Tests what happens around refs that land by themselves: which hooks hear of them, and that a branch
//! in use by a working tree stays.

use std::path::Path;

use testutils::fixtures::gate::landing::{Landing, check_out};
use testutils::fixtures::gate::load::{start, wait_until, went_through};
use testutils::formats::Formats;
use testutils::lab::*;
use testutils::server::*;

#[test]
fn hooks_after_a_push_hear_once_of_a_ref_that_lands_by_itself() {
    let mut landing = Landing::new();
    landing.site.set("receive.advertisePushOptions", "true");
    let note = "#!/bin/sh\necho \"$GIT_PUSH_OPTION_COUNT $GIT_PUSH_OPTION_0 $PWD\" >>heard\n\
                cat >>heard\necho heard it\n";
    landing.site.hook("post-receive", note);
    landing
        .site
        .hook("post-update", "#!/bin/sh\necho \"updated $*\" >>heard\n");
    let specs = landing.specs();
    let options = ["--push-option=deploy"];
    let pushed = landing.site.accepted_with(&options, &parts(&specs));
    assert_eq!(landing.site.at(MAIN), Some(landing.second));
    assert!(pushed.text.contains("remote: heard it"), "{}", pushed.text);
    let heard = landing.heard();
    assert_eq!(heard.matches(&landing.line()).count(), 1, "{heard}");
    assert_eq!(heard.matches(MAIN).count(), 2, "{heard}");
    assert!(heard.contains(&format!("updated {MAIN}\n")), "{heard}");
    let server = landing.site.server().canonicalize().unwrap();
    let asked = format!("1 deploy {}\n{}", server.display(), landing.line());
    assert!(heard.contains(&asked), "{heard}");

    // The same push again moves nothing.
    landing.site.accepted_with(&options, &parts(&specs));
    assert_eq!(landing.heard().matches(MAIN).count(), 2);
}

#[test]
fn an_empty_push_option_reaches_the_hooks_and_refuses_nothing() {
    let mut landing = Landing::new();
    landing.site.set("receive.advertisePushOptions", "true");
    let note = "#!/bin/sh\necho \"$GIT_PUSH_OPTION_COUNT <$GIT_PUSH_OPTION_0>\" >>heard\n";
    landing.site.hook("post-receive", note);
    let specs = landing.specs();
    let options = ["--push-option="];
    landing.site.accepted_with(&options, &parts(&specs));
    assert_eq!(landing.site.at(MAIN), Some(landing.second));
    // The gate runs the hook for the landed ref, and Git for the pushed ones.
    assert_eq!(landing.heard(), "1 <>\n1 <>\n");
}

#[test]
fn a_hook_that_fails_or_reads_nothing_changes_nothing() {
    for script in ["#!/bin/sh\necho x >>heard\nexit 1\n", "#!/bin/nowhere\n"] {
        let mut landing = Landing::new();
        landing.site.hook("post-receive", script);
        let specs = landing.specs();
        landing.site.accepted(&parts(&specs));
        assert_eq!(landing.site.at(MAIN), Some(landing.second));
    }
}

#[test]
fn others_push_while_a_slow_hook_deploys() {
    let mut landing = Landing::new();
    let slow = "#!/bin/sh\ngrep -q refs/heads/main || exit 0\n: >started\n\
                until test -e go; do sleep 0.05; done\n";
    landing.site.hook("post-receive", slow);
    let specs = landing.specs();
    let push = start(&mut landing.site, &specs, "nowhere");
    let server = landing.site.server();
    wait_until(|| server.join("started").exists());
    landing.site.lab.say("a", vec![]);
    let lane = landing.site.lane("a");
    landing.site.accepted(&[&lane]);
    std::fs::write(server.join("go"), "").unwrap();
    assert!(went_through(push));
}

fn leave(site: &Site, tree: &Path) {
    site.git(tree, &["switch", "-q", "--detach"], b"");
}

#[test]
fn a_branch_that_a_working_tree_of_the_server_has_does_not_land() {
    let mut landing = Landing::new();
    let tree = check_out(&landing.site, "tree", "main");
    let specs = landing.specs();
    let pushed = landing.site.accepted(&parts(&specs));
    let advice = format!("git -C {} switch --detach", tree.display());
    let words = pushed
        .text
        .split_whitespace()
        .filter(|word| *word != "remote:");
    let said = words.collect::<Vec<_>>().join(" ");
    assert!(said.contains("is checked out on this server"), "{said}");
    assert!(said.contains(&advice), "{said}");
    let (site, second) = (&mut landing.site, landing.second);
    assert_eq!(site.at(MAIN), Some(landing.first));

    let main = format!("{second}:{MAIN}");
    for value in ["refuse", "updateInstead", "true"] {
        site.set("receive.denyCurrentBranch", value);
        site.refused(&[&main], &["CHECKED_OUT", &advice]);
    }
    leave(site, &tree);
    site.lab.say("a", vec![]);
    let lane = site.lane("a");
    site.accepted(&[&lane]);
    assert_eq!(site.at(MAIN), Some(second));
}

#[test]
fn a_bare_server_whose_settings_do_not_say_so_has_no_branch_in_use() {
    let mut landing = Landing::new();
    let server = landing.site.server();
    landing
        .site
        .git(&server, &["config", "--unset", "core.bare"], b"");
    let specs = landing.specs();
    landing.site.accepted(&parts(&specs));
    assert_eq!(landing.site.at(MAIN), Some(landing.second));
}

#[test]
fn an_atomic_push_moves_no_ordinary_branch_that_a_working_tree_has() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    site.accepted(&[&format!("{first}:refs/heads/topic")]);
    let tree = check_out(&site, "tree", "topic");
    site.lab.say("a", vec![]);
    let lane = site.lane("a");
    let atomic = ["--atomic", "--force"];
    let topic = format!("{second}:refs/heads/topic");
    site.refused_late(&atomic, &[&lane, &topic], &["CHECKED_OUT"]);
    site.refused_late(&atomic, &[&lane, ":refs/heads/topic"], &["CHECKED_OUT"]);
    leave(&site, &tree);
    site.accepted_with(&atomic, &[&lane, &topic]);
    assert_eq!(site.at("refs/heads/topic"), Some(second));
}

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
