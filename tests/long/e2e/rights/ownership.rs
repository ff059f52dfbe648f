//! An agent ends or replaces only its own change, and proposes only its own work.

use testutils::fixtures::team::app;
use testutils::world::{Seat, id};

use super::{Shared, offer};

/// Edits a line of the file `n` under one title, and proposes that.
fn fix_typo(agent: &Seat, line: usize) -> String {
    agent.works(&format!(
        "sed -i.old '{line}s/$/!/' n && rm n.old &&
         git commit -qam 'Fix a typo' --date '@{line}00000000'"
    ));
    id(&agent.ok(&["propose"]))
}

#[test]
fn a_worktree_or_a_branch_with_the_name_of_a_removed_one_starts_a_new_change() {
    let her = app();
    her.works("seq 30 >n && git add n && git commit -qm Numbers && git push -q origin HEAD:main");
    let team = Shared::unlocked(her, "true");
    let her = &team.her;
    for (options, lines) in [("--detach", [3, 9]), ("-b task", [15, 27])] {
        let changes = lines.map(|line| {
            her.works(&format!(
                "git worktree add -q {options} ../{line}/app origin/main"
            ));
            let change = fix_typo(&her.at(her.world.path(&format!("{line}/app"))), line);
            her.sh(&format!(
                "git worktree remove ../{line}/app; git branch -D task"
            ));
            change
        });
        assert_eq!(
            changes.map(|change| her.state(&change)),
            ["open", "open"],
            "{options}"
        );
    }
}

#[test]
fn a_new_worktree_for_the_same_branch_goes_on_with_its_change() {
    let team = Shared::unlocked(app(), "true");
    let first = offer(&team.agent("task"), "parser");
    team.her
        .works("git worktree remove ../task && git worktree add -q ../task task");
    let agent = team.her.at(team.her.world.path("task"));
    agent.works("echo more >>parser && git commit -qa --amend --no-edit && git quorum propose");
    assert_eq!(agent.state(&first), "withdrawn");
}

#[test]
fn replacing_the_change_of_another_agent_is_refused_like_withdrawing_it() {
    let team = Shared::unlocked(app(), "true");
    let change = offer(&team.agent("first"), "parser");
    let second = team.agent("second");
    second.commit("logo", "logo");
    second.no(2, "BAD_INPUT", &["withdraw", &change]);
    second.no(2, "BAD_INPUT", &["propose", "--replaces", &change]);
    assert_eq!(second.state(&change), "open");
}

#[test]
fn her_draft_goes_along_only_if_the_author_says_so() {
    let team = Shared::unlocked(app(), "true");
    let her = &team.her;
    her.git(&["switch", "-qc", "experiment"]);
    her.commit("draft", "idea");
    let [careful, insisting] = ["careful", "insisting"].map(|name| {
        her.works(&format!(
            "git worktree add -q -b {name} ../{name} experiment"
        ));
        let agent = her.at(her.world.path(name));
        agent.commit(name, name);
        agent
    });
    let refused = careful.no(4, "NOT_DESCENDANT", &["propose"]);
    assert!(
        refused["message"].to_string().contains("experiment"),
        "{refused}"
    );
    careful.works(refused["next"].as_str().unwrap());
    assert!(!careful.dir.join("draft").exists());
    careful.ok(&["propose"]);
    // The other worktree has her commit too, which does not keep her from proposing it.
    her.ok(&["propose", "--dry-run"]);
    insisting.ok(&["propose", "--revive"]);
}
