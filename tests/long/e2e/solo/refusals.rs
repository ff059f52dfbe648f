//! What the clone refuses leaves her work whole, and its hints are true.

use testutils::fixtures::solo::Solo;
use testutils::world::id;

use super::habits::{assert_has, command_in, started_after};

/// Returns a protected clone whose `pre-push` hook is a link to her script `.git/mine`.
fn started_with_linked_hook(body: &str) -> Solo {
    started_after(&format!(
        "printf '#!/bin/sh\\n{body}\\n' >.git/mine && chmod +x .git/mine && \
         ln -sf ../mine .git/hooks/pre-push"
    ))
}

#[test]
fn a_refused_pull_returns_what_git_has_stashed_and_wakes_the_mirror() {
    let solo = started_after("git config pull.rebase true && git config rebase.autoStash true");
    solo.wait_for_forge();
    solo.works(
        "git clone -q ../app.git ../bot && cd ../bot && touch bot && git add bot && \
         git commit -qm Bot && git push -q",
    );
    let refusal = solo.sh("echo mine >>readme && git pull");
    assert_has(&refusal.err, "proposes their merge now");
    solo.works(command_in(&refusal.err, "git merge --quit"));
    assert_eq!(solo.works("git status --short"), " M readme\n");
    // The next poll would come after five minutes, and this waits two.
    solo.wait(|| solo.has("bot"));
}

#[test]
fn no_hint_after_a_reset_or_a_deletion_proposes_to_drop_what_has_landed() {
    let solo = started_after("true");
    solo.lands("one");
    let deletion = solo.sh("git branch -D main").err;
    let reset = solo.sh("git switch -q main && git reset --hard HEAD~").err;
    for refusal in [&deletion, &reset] {
        assert_has(refusal, "needs no reset");
        assert!(!refusal.contains("git quorum propose"), "{refusal}");
    }
    solo.works(command_in(&reset, "git read-tree"));
    assert_eq!(solo.works("git status --short"), "");
}

#[test]
fn each_command_gives_the_same_recipe_for_a_conflict() {
    let solo = started_after("git config merge.ff only");
    solo.works("git switch -qc mine && echo bug >readme && git commit -qam Mine");
    solo.app.no(6, "OBJECTED", &["propose", "--wait"]);
    solo.lands("readme");
    solo.works("git switch -q mine && echo good >readme && git commit -qam Better");
    let recipe = format!("git merge --no-ff {}; resolve any conflicts", solo.main());
    for command in ["propose -m Mine", "propose --wait"] {
        let refusal = solo.sh(&format!("git quorum {command}")).err;
        assert_has(
            &refusal,
            "The branch mine conflicts in readme with \"readme\" on main",
        );
        assert_has(&refusal, &recipe);
    }
    assert_has(&solo.sh(recipe.split(';').next().unwrap()).out, "CONFLICT");
}

#[test]
fn status_and_next_lead_back_to_the_branch_that_conflicts() {
    let solo = started_after("true");
    let hold = solo.panel().join("homes/a/before");
    let script = "case $prompt in *+mine*) until [ -e \"$HOME/go\" ]; do sleep 0.1; done; esac";
    std::fs::write(&hold, script).unwrap();
    solo.works("git switch -qc mine && echo mine >readme && git commit -qam Mine");
    solo.sh("git quorum propose --wait --timeout 0");
    solo.write("readme", "other\n");
    let other = id(&solo.app.ok(&["propose", "-m", "Other"]));
    let owner = [
        "--as",
        "owner",
        "--key",
        &solo.owner_key,
        "--override",
        "-m",
        "Urgent",
    ];
    solo.app.ok(&[&["approve", &other], &owner[..]].concat());
    solo.app.ok(&["propose", "--wait"]);
    std::fs::write(hold.with_file_name("go"), "").unwrap();
    solo.wait(|| solo.works("git quorum status").contains("git switch mine"));
    solo.works("git switch -q mine");
    for (command, options) in [("status", "--no-ff"), ("next", "--no-ff --no-edit")] {
        let shown = solo.works(&format!("git quorum {command}"));
        assert_has(&shown, &format!("git merge {options} {}", solo.main()));
        assert!(!shown.contains("--detach"), "{shown}");
    }
}

#[test]
fn the_hint_keeps_staged_work_all_commits_of_a_sequence_and_a_renamed_branch() {
    let solo = started_after("true");
    let follow = |line: &str, name: &str| {
        let refusal = solo.sh(line).err;
        solo.works(&command_in(&refusal, "next: git ")["next: ".len()..].replace("NAME", name));
    };
    solo.works("echo first >>readme && git add readme && echo fix >>readme");
    solo.works("echo staged >new && git add new && echo later >new");
    follow("git commit -m Fix readme", "fix");
    assert_eq!(solo.works("git show :new"), "staged\n");
    assert!(!solo.has("new"));

    solo.works("git reset -q --hard && git switch -q main");
    solo.lands("one");
    solo.lands("two");
    follow(
        "git switch -q main && git revert --no-edit HEAD HEAD~",
        "undo",
    );
    assert!(!solo.has("one") && !solo.has("two"));

    solo.write("four", "fine\n");
    solo.app.commit("five", "fine\n");
    solo.works("git format-patch -2 --stdout >../patches");
    follow("git switch -q main && git am ../patches", "patches");
    assert!(solo.has("four") && solo.has("five"));

    follow(
        "git switch -q main && echo more >>five && git commit -a --amend --no-edit",
        "more",
    );
    solo.works("git commit -qam More && git quorum propose --wait");

    solo.write("three", "fine\n");
    let commit = solo.works("git rev-parse HEAD");
    follow("git branch -M main", "saved");
    assert_eq!(solo.works("git rev-parse saved"), commit);
    assert_eq!(solo.works("git status --short"), "");
}

#[test]
fn an_empty_fix_gets_the_finding_again_and_its_dispute_reaches_the_owner() {
    let solo = started_after("true");
    solo.write("code", "bug\n");
    solo.sh("git quorum propose --wait");
    let again = solo
        .sh("git commit -q --allow-empty -m Fix && git quorum propose --wait")
        .out;
    assert_has(&again, "It is a bug.");
    solo.works(command_in(&again, "git quorum comment"));
    assert_eq!(solo.sh("git quorum propose --wait").code, 9);
}

#[test]
fn the_dispute_of_an_empty_fix_may_come_before_the_panel_repeats_its_rejection() {
    let solo = started_after("true");
    solo.write("code", "bug\n");
    solo.sh("git quorum propose --wait");
    solo.works("git commit -q --allow-empty -m Fix");
    let again = solo.app.ok(&["propose", "--local"]);
    let id = again["id"].as_str().unwrap();
    solo.app.ok(&["comment", "--local", id, "-m", "No bug."]);
    let referred = solo.sh("git quorum propose --wait");
    assert_eq!(referred.code, 9, "{referred:?}");
    assert_has(&referred.out, "the author disputes a finding");
}

#[test]
fn the_hint_after_a_refused_commit_of_a_resolved_merge_lands_the_resolution() {
    let solo = started_after("true");
    for (name, commit) in [
        ("one", "commit -am Merge"),
        ("two", "add . && git commit -m Merge"),
    ] {
        solo.works(&format!(
            "git switch -qc side-{name} && echo side >{name} && git add . && git commit -qm Side"
        ));
        solo.lands(name);
        let line =
            format!("git switch -q main; git merge side-{name}; echo both >{name} && git {commit}");
        let refusal = solo.sh(&line).err;
        solo.works(&command_in(&refusal, "next: git ")["next: ".len()..].replace("NAME", name));
        assert_eq!(solo.works(&format!("git show main:{name}")), "both\n");
    }
}

#[test]
fn a_whole_message_as_the_title_of_a_squash_keeps_its_trailers_last() {
    let solo = started_after("true");
    solo.write("one", "fine\n");
    solo.app.commit("two", "fine\n");
    solo.app
        .ok(&["propose", "--wait", "-m", "Both\n\nWhy.\n\nFixes: 7"]);
    let message = solo.works("git log -1 --format=%B main");
    assert_eq!(
        message.trim_end(),
        "Both\n\nWhy.\n\n* one\n\n* two\n\nFixes: 7"
    );
}

#[test]
fn she_can_skip_her_own_hooks_once_and_the_reviewers_still_judge() {
    let solo = started_after(
        "printf '#!/bin/sh\\nexit 1\\n' >.git/hooks/pre-push && chmod +x .git/hooks/pre-push",
    );
    let skipping = "git -c quorum.skipHooks=true quorum propose --wait";
    solo.write("code", "bug\n");
    assert_has(
        &solo.sh("git quorum propose --wait").err,
        "pre-push hook refuses",
    );
    let rejected = solo.sh(skipping);
    assert_eq!(rejected.code, 6, "{}{}", rejected.out, rejected.err);
    solo.app.commit("code", "fine\n");
    assert_has(&solo.works(skipping), "landed as");
}

#[test]
fn her_hook_sees_the_name_of_a_branch_that_needs_no_squash() {
    let solo = started_after(
        "printf '#!/bin/sh\\ngrep -q ^refs/heads/work-\\n' >.git/hooks/pre-push && \
         chmod +x .git/hooks/pre-push",
    );
    solo.lands("one");
}

#[test]
fn a_rejected_branch_on_an_old_version_gets_its_rebase_without_a_new_commit() {
    let solo = started_after("true");
    solo.write("code", "bug\n");
    solo.app.no(6, "OBJECTED", &["propose", "--wait"]);
    solo.works("git worktree add -q ../up -b up && cd ../up && touch up && git add up");
    let upper = "cd ../up && git quorum propose --wait";
    solo.works("cd ../up && git commit -qm Up");
    assert_eq!(solo.sh(&format!("{upper} --timeout=0")).code, 6);
    solo.works("echo good >code && git commit -qa --amend --no-edit && git quorum propose --wait");
    let outdated = solo.sh(upper);
    assert_eq!(outdated.code, 4);
    assert_has(&outdated.out, "git rebase --onto");
}

#[test]
fn a_new_branch_on_an_old_version_of_a_landed_change_is_refused() {
    let solo = started_after("true");
    solo.write("code", "bug\n");
    solo.app.no(6, "OBJECTED", &["propose", "--wait"]);
    solo.works("git worktree add -q ../up -b up && cd ../up && touch up && git add up");
    solo.works("echo good >code && git commit -qa --amend --no-edit && git quorum propose --wait");
    let refusal = solo.sh("cd ../up && git commit -qm Up && git quorum propose --wait");
    assert_has(&refusal.err, "built on an old version");
    assert_has(&refusal.err, "git rebase --onto");
}

#[test]
fn a_main_that_git_refuses_to_move_is_named_with_the_cause() {
    let solo = started_after("git config branch.main.mergeOptions --squash");
    solo.lands("one");
    solo.works(
        "git worktree add -q ../other -b other quorum/main && git switch -q main && \
         mkdir -p .git/info && echo two >>.git/info/exclude && echo mine >two && cd ../other && echo theirs >two && \
         git add -f two && git commit -qm Two && git quorum propose --wait",
    );
    assert_has(
        &solo.sh("git quorum sync").err,
        "uncommitted work in two would be overwritten",
    );
    solo.works("rm two && git quorum sync");
    assert_eq!(solo.works("git status --short && cat two"), "theirs\n");
}

#[test]
fn a_reset_to_the_forge_before_a_fetch_does_not_blame_the_forge() {
    let solo = started_after("true");
    let refusal = solo.sh("git reset --hard origin/main").err;
    assert_has(&refusal, "needs no reset");
}

#[test]
fn a_main_that_two_worktrees_have_stays_behind() {
    let solo = started_after("true");
    solo.works(
        "for it in a b; do git worktree add -q -f ../$it main; done && git switch -qc topic && \
         touch new && git add new && git commit -qm New",
    );
    let landed = solo.sh("git quorum propose --wait");
    assert_has(&landed.err, "several worktrees have it");
    assert_eq!(
        solo.works("git -C ../a status -s; git -C ../b status -s"),
        ""
    );
}

#[test]
fn a_new_title_replaces_that_of_an_open_squash_and_harms_no_other_change() {
    let solo = started_after("true");
    let before = solo.panel().join("homes/a/before");
    std::fs::write(&before, "until [ -e \"$HOME/go\" ]; do sleep 0.1; done").unwrap();
    let commit = |name| format!("touch {name} && git add {name} && git commit -qm {name}");
    solo.works(&format!(
        "git switch -qc low && {} && {}",
        commit("one"),
        commit("two")
    ));
    for title in ["Tpyo", "Right"] {
        solo.sh(&format!("git quorum propose --wait --timeout 1 -m {title}"));
    }
    solo.works(&format!("git switch -qc up && {}", commit("three")));
    for title in ["Unused", "Ignored"] {
        solo.sh(&format!("git quorum propose --wait --timeout 1 -m {title}"));
    }
    std::fs::write(before.with_file_name("go"), "").unwrap();
    solo.works("git quorum propose --wait");
    assert_eq!(
        solo.works("git log -2 --format=%s quorum/main"),
        "three\nRight\n"
    );
}

#[test]
fn her_hooks_run_after_install_in_a_copy_of_the_clone() {
    let solo = started_with_linked_hook("echo Mine >&2; exit 1");
    let refusal = solo.sh(
        "cp -a . ../moved && rm -r .git/mine .git/hooks/quorum/hooks && cd ../moved && \
         git quorum install && git push origin HEAD:refs/heads/topic",
    );
    assert_has(&refusal.err, "Mine");
}

#[test]
fn her_pre_push_hook_sees_the_proposed_branch_while_another_is_checked_out() {
    let solo = started_with_linked_hook("! grep refs/heads/private >&2");
    for name in ["public", "private"] {
        solo.works(&format!(
            "git switch -qc {name} main && touch {name} && git add {name} && git commit -qm {name}"
        ));
    }
    solo.works("git quorum propose public -m Public && git switch -q public");
    let refusal = solo.sh("git quorum propose private -m Private").err;
    assert_has(&refusal, "Your pre-push hook refuses");
}

#[test]
fn a_refused_fast_forward_is_undone_and_proposed_and_a_removal_names_a_forge_that_is_behind() {
    let solo = started_after("true");
    solo.wait_for_forge();
    solo.works("git switch -qc topic && touch new && git add new && git commit -qm New");
    let refusal = solo.sh("git switch -q main && git merge topic").err;
    solo.works(command_in(&refusal, "git read-tree"));
    solo.works("mv ../app.git ../away.git");
    solo.works(command_in(&refusal, "git quorum propose"));
    let removal = solo
        .app
        .run(&["stop", "--remove", "--owner-key", &solo.owner_key]);
    assert_has(&removal.err, "The forge may lack the last landing");
}
