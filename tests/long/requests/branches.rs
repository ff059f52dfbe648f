//! A panel with several protected branches.

use git_quorum_forge::CheckState;
use serde_json::{Value, json};
use testutils::fixtures::requests::hosted::Hosted;

/// Creates a branch on the forge where `main` is.
fn branch_off(hosted: &Hosted, name: &str) {
    let seat = hosted.solo.world.seat(
        &name.replace('/', "-"),
        &hosted.project.clone_url(&hosted.bob),
    );
    seat.git(&["push", "-q", "origin", &format!("main:refs/heads/{name}")]);
}

#[track_caller]
fn refuses_start(hosted: &Hosted, options: &[&str], why: &str) {
    let output = hosted.solo.app.run(&hosted.solo.start_args(options));
    assert!(output.code != 0 && output.err.contains(why), "{output:?}");
}

/// Verifies in the owner's clone, and returns whether each branch passes.
fn passing_branches(hosted: &Hosted) -> Value {
    let output = hosted.solo.app.run(&["verify", "--json"]);
    let answer: Value = serde_json::from_str(&output.out).unwrap();
    let branches = answer["data"]["forge_branches"]
        .as_array()
        .expect(&output.out);
    branches.iter().map(|it| it["passes"].clone()).collect()
}

#[test]
fn one_command_adds_a_branch_whose_merges_and_gaps_are_its_own() {
    let hosted = Hosted::new(&[]);
    let Hosted {
        project, solo, bob, ..
    } = &hosted;
    refuses_start(&hosted, &["--protect=develop"], "has no branch develop");
    refuses_start(&hosted, &["--protect=release/*"], "is not one branch");
    branch_off(&hosted, "develop");
    let (started, notes) = solo.app.noted(&solo.start_args(&["--protect=develop"]));
    assert_eq!(started["branch"], "main");
    assert_eq!(started["further_branches"], json!(["develop"]));
    assert!(notes.contains("develop can be merged without"), "{notes}");
    assert_eq!(solo.start(&["--protect=develop"])["changes"], json!([]));

    let head = project.commit(bob, "work", "code", "fine\n");
    let number = project.open(bob, "work", "develop", "Work");
    hosted.wait_for_status(&head, CheckState::Success);
    project.merge(bob, number, "squash");
    let auditor = hosted.wait_until_verified();
    solo.app.git(&["switch", "-q", "develop"]);
    solo.app.git(&["pull", "-q", "--ff-only"]);
    solo.app.git(&["switch", "-q", "-c", "local"]);
    solo.app.commit("local", "fine\n");
    solo.app.ok(&["propose", "--wait", "--onto=develop"]);
    solo.app.git(&["switch", "-q", "main"]);
    auditor.wait_for(|run| run.code == 0);

    project.commit(&hosted.ann, "develop", "hasty", "fine\n");
    assert_eq!(passing_branches(&hosted), json!([false, true]));
    let leave = solo.start_args(&["--unprotect=develop"]);
    solo.wait(|| solo.app.run(&leave).err.contains("open gap"));
    refuses_start(&hosted, &["--unprotect=main"], "main branch");
    refuses_start(&hosted, &["--no-pull-requests"], "--unprotect develop");
    hosted.as_owner(&["acknowledge", "--all", "--ref=develop", "-m", "A hotfix."]);
    assert_eq!(solo.app.ok(&leave)["further_branches"], json!([]));
    solo.app.sync();
    assert_eq!(passing_branches(&hosted), json!([true]));
}

#[test]
fn a_first_start_takes_several_branches_and_a_successor_keeps_their_gaps() {
    let hosted = Hosted::unstarted();
    hosted.instruct_agents();
    branch_off(&hosted, "develop");
    branch_off(&hosted, "release/1");
    let all = ["--protect=main", "--protect=release/1", "--protect=develop"];
    refuses_start(&hosted, &all, "only in pull-request mode");
    hosted.start(&all);
    hosted
        .project
        .commit(&hosted.ann, "release/1", "hasty", "fine\n");
    assert_eq!(passing_branches(&hosted), json!([true, true, false]));

    let successor = hosted.solo.start(&["--again"]);
    assert_eq!(successor["branch"], "main");
    assert_eq!(passing_branches(&hosted), json!([true, true, false]));
}
