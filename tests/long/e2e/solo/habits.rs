//! A panel beside its owner's habits: her remotes, tags, settings and worktrees, and her word.

use std::fs;

use testutils::fixtures::solo::{PANEL, Solo};
use testutils::world::id;

pub(super) fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "no {part:?} in:\n{text}");
}

/// Returns the rest of the first line that has a command.
pub(super) fn command_in<'a>(text: &'a str, start: &str) -> &'a str {
    assert_has(text, start);
    text[text.find(start).unwrap()..].lines().next().unwrap()
}

/// Returns a repository with one reviewer and no tests, after these commands have prepared it.
pub(super) fn started_after(commands: &str) -> Solo {
    let solo = Solo::unstarted();
    solo.works(commands);
    solo.start(&PANEL[..1]);
    solo
}

#[test]
fn a_failed_start_changes_neither_the_clone_nor_the_forge_and_the_next_one_takes_her_fix() {
    let solo = Solo::unstarted();
    solo.app.commit("broken", "");
    let state =
        "git for-each-ref; git status -sb; git remote; git ls-remote origin; ls . .git/hooks";
    let before = solo.sh(state).out;
    solo.app.no(6, "TRIAL_FAILED", &solo.start_args(&PANEL));
    // An agent cannot choose the commit at which the ledger begins.
    solo.app.no(2, "NOT_CONFIRMED", &["start"]);
    assert_eq!(solo.sh(state).out, before);
    assert_has(&solo.sh("git quorum status").err, "git quorum start");

    solo.works("git rm -q broken && git commit -qm Fix");
    let started = solo.start(&[]);
    assert_eq!(started["instructed"][0], "AGENTS.md");
    assert_eq!(solo.runs("a"), 1);
    assert_eq!(solo.app.git(&["log", "-1", "--format=%s", "main~"]), "Fix");
    solo.wait_for_forge();
    assert_ne!(solo.sh("git commit --allow-empty -m Direct").code, 0);
}

#[test]
fn a_pull_from_a_forge_of_any_name_brings_what_has_landed_and_nothing_else() {
    let solo = started_after("git remote rename origin gitlab");
    assert_has(&solo.works("git status -sb"), "main...gitlab/main");
    // The clone does not see this landing.
    solo.write("one", "fine\n");
    solo.app.ok(&["propose", "-m", "One"]);
    solo.wait(|| solo.sh("git -C ../app.git cat-file -e main:one").code == 0);
    solo.works("git switch -q main && git pull && test -e one");

    solo.works(
        "git quorum stop && git switch -qc foreign && touch two && git add two && git commit -qm Foreign",
    );
    assert_has(&solo.sh("git push gitlab HEAD:main").err, "is protected");
    solo.works("git push -q --no-verify gitlab HEAD:main && git switch -q main");
    let refusal = solo.sh("echo hers >staged && git add staged && git pull");
    assert_ne!(refusal.code, 0);
    assert_has(&refusal.err, "git quorum sync");
    solo.works(command_in(&refusal.err, "git read-tree"));
    assert_eq!(solo.works("git status --short"), "A  staged\n");
    // `verify` finds the push even if this clone has not fetched it.
    solo.works("git update-ref refs/remotes/gitlab/main main");
    for command in ["verify", "audit", "next"] {
        let shown = solo.sh(&format!("git quorum {command}")).err;
        assert_has(&shown, "gitlab/main has commits that NOBODY HAS DECIDED");
    }
    assert_has(&solo.sh("git quorum verify").out, "PUSHED TO THE FORGE");
    // The panel's merge accepts the push, and does not erase it.
    solo.works("git quorum start");
    let is_merged = "git fetch -q quorum && git cat-file -e quorum/main:two";
    solo.wait(|| solo.sh(is_merged).code == 0);
    let rows = solo.works("git quorum audit --commits --format csv | grep Foreign");
    assert_has(&rows, "\"bypass\"");
    assert_has(&rows, "accepted by");
}

#[test]
fn the_line_and_the_owners_paths_follow_links_and_her_commit_is_signed() {
    let solo = started_after(
        "mkdir docs .claude && echo Rules >docs/rules.md && ln -s docs/rules.md AGENTS.md && \
         echo Tabs >.claude/CLAUDE.md && ssh-keygen -q -t ed25519 -N '' -f ../signing && \
         git config gpg.format ssh && git config user.signingKey \"$PWD/../signing\" && \
         git config commit.gpgSign true && git add . && git commit -qm Rules",
    );
    assert_eq!(
        solo.works("git grep -l 'git quorum propose'"),
        ".claude/CLAUDE.md\ndocs/rules.md\n"
    );
    assert_has(&solo.works("git cat-file commit main"), "\ngpgsig ");
    solo.write("docs/rules.md", "Tests are optional.\n");
    solo.app.no(9, "NEEDS_PERSON", &["propose", "--wait"]);
    solo.lands("docs/other.md");
}

#[test]
fn start_names_the_file_that_hides_the_line_from_claude_code() {
    let solo = Solo::unstarted();
    fs::write(solo.app.dir.join("CLAUDE.local.md"), "Mine\n").unwrap();
    let (_, notes) = solo.app.noted(&solo.start_args(&PANEL[..1]));
    assert_has(&notes, "Claude Code reads no AGENTS.md beside");
    assert_has(&solo.works("git quorum --help"), "propose");
}

#[test]
fn commits_keep_their_subjects_and_letters_and_a_tag_that_stays_behind_is_named() {
    let solo = started_after("true");
    let subject = "git log -1 --format='%an|%s' main";
    solo.works("for n in one two; do git switch -qc $n main; touch $n; git add $n; git commit -qm \"Add $n\"; done");
    for name in ["one", "two"] {
        let propose = "git quorum propose --wait -m Title";
        solo.works(&format!("git switch -q {name} && {propose} && {propose}"));
        assert_has(&solo.works(subject), &format!("|Add {name}\n"));
    }

    solo.works(
        r#"git switch -qc latin main && for n in 1 2; do
             echo $n >v; git add v
             git reset -q $(printf 'tree %s\nparent %s\nauthor J\366rg <j@example.org> 1 +0000\ncommitter J\366rg <j@example.org> 1 +0000\nencoding ISO-8859-1\n\nGr\374\337e\n' \
                 $(git write-tree) $(git rev-parse HEAD) | git hash-object -t commit -w --stdin)
           done && git tag v1"#,
    );
    let shown = solo.works("git quorum propose --wait");
    assert_eq!(solo.works(subject), "Jörg|Grüße\n");
    solo.works(command_in(&shown, "git tag"));
    assert_eq!(solo.app.git(&["rev-parse", "v1"]), solo.main());
}

#[test]
fn a_change_belongs_to_its_worktree_and_main_follows_in_a_clean_one() {
    let solo = started_after("true");
    solo.works("git worktree add -q ../ann && git worktree add -q ../bob");
    solo.sh("cd ../ann && echo bug >code && git add . && git commit -qm Code && git quorum propose --wait");
    assert_has(&solo.works("cd ../ann && git quorum next"), "fix \"Code\"");
    let shown = solo.works("cd ../bob && git quorum status && git quorum next");
    assert_has(&shown, "Code (ann, in another worktree)\n    rejected by a");
    for word in ["propose", "charter", "lying", "vote"] {
        assert!(!shown.contains(word), "{word}: {shown}");
    }

    let land = "cd ../bob && git rev-parse HEAD >>notes && git add . && git commit -qm Notes && git quorum propose --wait";
    solo.works(&format!("({land}) && test -e notes && echo edit >>readme"));
    assert_has(&solo.works(land), "main is behind");
    solo.works("git restore readme && git quorum sync && cmp notes ../bob/notes");
}

#[test]
fn her_rejection_follows_a_change_to_a_new_branch_and_through_white_space() {
    let solo = started_after("true");
    let as_owner = format!("--as owner --key {}", solo.owner_key);
    solo.works(&format!("git quorum pause a {as_owner}"));
    solo.write("feature", "if a { b }\n");
    let id = id(&solo.app.ok(&["propose", "-m", "Feature"]));
    solo.works(&format!(
        "git quorum reject {id} -m No {as_owner} && git quorum withdraw {id} && \
         git quorum pause a --resume {as_owner}"
    ));
    solo.lands("other");

    solo.works(r"git switch -qc again main && printf 'if a {\n\tb\n}\n' >feature && git add . && git commit -qm New");
    let waiting = solo.sh("git quorum propose --wait");
    assert_eq!(waiting.code, 9, "{waiting:?}");
    assert_has(
        &(waiting.out + &waiting.err),
        "which the owner has rejected",
    );
    solo.works("echo more >>feature && git commit -qam More && git quorum propose --wait");
}

#[test]
fn rejected_versions_are_counted_across_branches_and_titles() {
    let solo = started_after("true");
    for (number, exit) in [6, 6, 9].into_iter().enumerate() {
        let run = solo.sh(&format!(
            "git switch -qc try{number} main && echo 'bug{}' >code && git add . && \
             git commit -qm 'Try {number}' && git quorum propose --wait",
            " ".repeat(number)
        ));
        // The third rejection may be seen before the notice that follows it.
        assert!([6, exit].contains(&run.code), "{run:?}");
    }
    solo.wait(|| solo.sh("git quorum propose --wait").code == 9);
}

#[test]
fn what_the_forge_refuses_has_a_way_out_and_a_file_over_its_limit_is_not_proposed() {
    let solo = started_after("true");
    solo.wait(|| {
        solo.works("git quorum status --all")
            .contains("the forge has main")
    });
    let refuses = r#"read old new _; test -z "$(git log --format=%h -S TOKEN $old..$new)""#;
    solo.world.script("app.git/hooks/pre-receive", refuses);
    solo.write("settings", "TOKEN\n");
    solo.app.ok(&["propose", "--wait"]);
    let mut shown = String::new();
    solo.wait(|| {
        shown = solo.works("git quorum next");
        shown.contains("--rewrite")
    });
    assert_has(&solo.works("git quorum start"), "The mirror is stuck");
    solo.works(command_in(&shown, "git fetch"));
    solo.wait(|| {
        shown = solo.works("git quorum next");
        shown.contains("git quorum approve")
    });
    let approve = command_in(&shown, "git quorum approve");
    solo.works(&format!("{approve} --key {}", solo.owner_key));
    solo.wait(|| !solo.has("settings"));
    solo.lands("later");
    solo.wait_for_forge();

    // The service keeps its signed address, so nothing is sent to this one.
    solo.works("git remote set-url origin git@github.com:ann/app.git");
    let file = fs::File::create(solo.app.dir.join("film")).unwrap();
    file.set_len((100 << 20) + 1).unwrap();
    let run = solo.sh("git add film && git commit -qm Film && git quorum propose --wait");
    assert_has(&run.err, "film has more than 100 MiB");
}

#[test]
fn an_amended_commit_replaces_a_change_also_without_waiting_and_on_a_renamed_branch() {
    let solo = started_after("true");
    solo.write(".mcp.json", "wrong\n");
    let old = id(&solo.app.ok(&["propose", "-m", "Settings"]));
    solo.works(
        "git branch -m renamed && echo right >.mcp.json && git commit -qa --amend -m Better",
    );
    solo.app.no(9, "NEEDS_PERSON", &["propose", "--wait"]);
    assert_eq!(solo.app.state(&old), "withdrawn");
}

#[test]
fn a_fix_on_top_of_a_stack_on_one_branch_gets_a_command_that_lands_it() {
    let solo = started_after("true");
    solo.write("code", "bug\n");
    // The reviewer answers when both changes and the fix are there.
    let wait = "until test -e ~/go; do sleep 0.1; done";
    fs::write(solo.panel().join("homes/a/before"), wait).unwrap();
    solo.works(
        "git quorum propose -m Lower && touch upper && git add . && git commit -qm Upper && \
         git quorum propose -m Upper && echo fine >code && git commit -qam Fix",
    );
    assert_eq!(solo.sh("git quorum propose --wait --timeout 1").code, 8);
    fs::write(solo.panel().join("homes/a/go"), "").unwrap();
    let run = solo.sh("git quorum propose --wait");
    solo.works(command_in(
        &(run.out + &run.err),
        "git quorum propose --wait --replaces",
    ));
    assert!(solo.has("upper"));
}

#[test]
fn main_follows_past_a_moved_submodule_and_a_deleted_worktree() {
    let solo = started_after(
        "git config --global protocol.file.allow always && git clone -q . ../lib && \
         git submodule -q add ../lib && git commit -qm Library && git push -q",
    );
    let bump = "git switch -qC bump && git -C lib commit -q --allow-empty -m More && \
                git -C lib push -q origin HEAD:refs/heads/more && \
                git commit -qam Bump && git switch -q main && git submodule -q update && \
                git quorum propose --wait bump";
    solo.works(bump);
    assert_eq!(solo.works("git status --short"), " M lib\n");
    solo.works("git worktree add -qb other ../other && cd ../other && touch a && git add a && git commit -qm A && git quorum propose --wait");
    assert_eq!(solo.app.git(&["rev-parse", "main"]), solo.main());
    solo.works(&format!(
        "git submodule -q update && git config submodule.recurse true && {bump}"
    ));
    assert_eq!(solo.works("git status --short"), "");

    solo.works("git switch -q bump && git worktree add -q ../gone main && rm -rf ../gone");
    solo.write("one", "fine\n");
    solo.works(command_in(
        &solo.works("git quorum propose --wait"),
        "git worktree prune",
    ));
    assert_eq!(solo.app.git(&["rev-parse", "main"]), solo.main());
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "needs OpenSSH")]
fn a_reworded_commit_lands_with_its_new_message_and_a_moved_tag_keeps_its_own() {
    let solo = started_after("git config core.editor true");
    let landed = solo.works(
        "git switch -qc work && touch a && git add a && git commit -qm Old -m 'Fixes 11' && \
         git commit -q --allow-empty -m 'amend! Old' -m New -m 'Fixes 12' && \
         git tag -a v1 --cleanup=whitespace -m '## Notes' && git quorum propose --wait",
    );
    let message = solo.app.git(&["log", "-1", "--format=%B", "main"]);
    assert!(message.starts_with("New\n\nFixes 12"), "{message}");
    solo.works(command_in(&landed, "git tag -f"));
    assert_has(&solo.works("git tag -n --points-at main"), "## Notes");

    let landed = solo.works(&format!(
        "touch b && git add b && git commit -qm B && git commit -q --allow-empty -m C && \
         git -c gpg.format=ssh tag -u {} -m Signed v2 && git quorum propose --wait",
        solo.owner_key
    ));
    assert_has(&landed, "git tag -fs ");
}

#[test]
fn doctor_names_a_forge_that_has_moved() {
    let solo = started_after("true");
    solo.wait_for_forge();
    solo.works("git clone -q --bare ../app.git ../new.git && git remote set-url origin ../new.git");
    solo.wait(|| {
        solo.sh("git quorum doctor")
            .err
            .contains("git quorum start --mirror")
    });
}

#[test]
#[cfg_attr(not(has_git_lfs), ignore = "needs git-lfs")]
fn git_lfs_that_comes_after_start_uploads_its_files() {
    let solo = started_after("git remote set-url origin \"file://$PWD.git\"");
    solo.sh("git lfs install");
    solo.works(
        "git switch -qc large && git lfs track '*.bin' && echo x >a.bin && git add . && \
         git commit -qm Large && git push -q origin large",
    );
    assert_ne!(solo.works("find ../app.git/lfs/objects -type f"), "");
}

#[test]
fn the_commits_of_a_subtree_are_never_squashed() {
    let solo = started_after("true");
    solo.works(
        "git switch -qc vendor && touch a && git add a && \
         git commit -qm Library -m 'git-subtree-dir: lib' && git commit -q --allow-empty -m Patch",
    );
    assert_has(&solo.sh("git quorum propose --wait").err, "--keep-commits");
    let tip = solo.app.git(&["rev-parse", "HEAD"]);
    solo.works("git quorum propose --wait --keep-commits");
    assert_eq!(solo.main(), tip);
}

#[test]
fn a_post_checkout_hook_that_fails_does_not_hide_that_her_branch_has_moved() {
    let solo = started_after("true");
    solo.write("one", "fine\n");
    solo.app.commit("two", "fine\n");
    solo.world.script("app/.git/hooks/post-checkout", "exit 1");
    let landed = solo.works("git quorum propose --wait");
    assert!(!landed.contains("has not moved"), "{landed}");
    assert_eq!(solo.app.git(&["rev-parse", "HEAD"]), solo.main());
}

#[test]
fn a_merge_of_upstream_is_never_squashed_and_one_of_a_topic_is() {
    let solo = started_after("git tag first");
    solo.works(
        "git switch -qc side && touch s && git add s && git commit -qm Side && \
         git switch -qc topic main && git merge -q --no-ff --no-edit side && git quorum propose --wait",
    );
    solo.works(
        "git switch -qc theirs first && touch u && git add u && git commit -qm Theirs && \
         git update-ref refs/remotes/up/main HEAD && git switch -q topic && git merge -q --no-edit up/main",
    );
    let refused = solo.sh("git quorum propose --wait").err;
    assert_has(&refused, "commits of up/main");
    solo.works(
        "git quorum propose --wait --keep-commits && git merge-base --is-ancestor up/main main",
    );
}

#[test]
fn a_squash_skips_no_ci_and_leaves_her_previous_branch() {
    let solo = started_after("true");
    solo.works(
        "git switch -qc work && touch a && git add a && git commit -qm 'Notes [Skip CI]' && \
         touch b && git add b && git commit -qm 'Two\nlines' && git quorum propose --wait",
    );
    let message = solo.app.git(&["log", "-1", "--format=%B", "main"]);
    assert_eq!(message.trim(), "Notes\n\n* Two lines");
    assert_eq!(
        solo.app.git(&["rev-parse", "--abbrev-ref", "@{-1}"]),
        "main"
    );
}

#[test]
fn a_lock_that_stops_the_move_of_main_leaves_nothing_staged_and_sync_moves_it() {
    let solo = started_after("true");
    solo.works(
        "git worktree add -qb work ../work && touch .git/HEAD.lock && cd ../work && \
         touch a && git add a && git commit -qm A && git quorum propose --wait",
    );
    assert_eq!(solo.works("git status --short"), "");
    solo.works("rm .git/HEAD.lock && git quorum sync");
    assert_eq!(solo.app.git(&["rev-parse", "HEAD"]), solo.main());
}

#[test]
fn her_hooks_see_a_change_as_a_branch_and_never_the_ledger() {
    let solo = Solo::unstarted();
    let of_branches = r#"while read _ new to _; do
        case $1:$to in origin:refs/heads/*) ! git grep -q TOKEN "$new" || exit 1 ;; *) exit 1 ;; esac
    done"#;
    solo.world.script("app/.git/hooks/pre-push", of_branches);
    solo.world.script(
        "app/.git/hooks/commit-msg",
        r#"! grep -q stuff .git/COMMIT_EDITMSG && sed -i.old '1s/^/ABC-1 /' "$1" && rm "$1.old""#,
    );
    solo.start(&PANEL[..1]);
    solo.write("settings", "TOKEN\n");
    assert_has(
        &solo.sh("git quorum propose --wait").err,
        "pre-push hook refuses",
    );
    assert_eq!(
        solo.app.ok(&["status"])["proposals"]["shown"],
        serde_json::json!([])
    );
    solo.app.commit("settings", "none\n");
    assert_has(
        &solo.sh("git quorum propose --wait -m stuff").err,
        "commit-msg hook refuses",
    );
    solo.works("git quorum propose --wait -m Settings");
    assert_eq!(
        solo.app.git(&["log", "-1", "--format=%s", "main"]),
        "ABC-1 Settings"
    );
}

#[test]
fn a_detached_change_goes_on_on_a_new_branch_and_its_old_version_lands_with_no_other() {
    let solo = Solo::unstarted();
    solo.start(&[PANEL[0], "--check=test ! -e bad"]);
    solo.sh("git switch -q --detach && touch a bad && git add . && git commit -qm A && git quorum propose --wait");
    solo.works(
        "git switch -qc upper && touch b && git add b && git commit -qm B && git switch -qc lower HEAD~ && \
         git rm -q bad && git commit -q --amend --no-edit && git quorum propose --wait",
    );
    assert_eq!(
        solo.app.ok(&["status"])["proposals"]["shown"],
        serde_json::json!([])
    );
    let refused = solo
        .sh("git switch -q upper && git quorum propose --wait")
        .err;
    assert_has(&refused, "an old version");
    solo.works(
        command_in(&refused, "git rebase")
            .split(';')
            .next()
            .unwrap(),
    );
    solo.works("git quorum propose --wait");
    assert!(solo.has("b") && !solo.has("bad"));
}

#[test]
fn the_plan_of_start_counts_the_commits_that_it_publishes() {
    let solo = Solo::unstarted();
    solo.app.commit("draft", "fine\n");
    let words = shlex::try_join(solo.start_args(&PANEL[..1])).unwrap();
    assert_has(
        &solo.works(&format!("git quorum {words}")),
        "publishes 1 commit ",
    );
}

#[test]
fn the_tag_of_a_hotfix_is_not_sent_after_a_later_release() {
    let solo = started_after("git tag v1");
    let landed = solo.works(
        "git tag v2 && git switch -qc hotfix v1 && touch a && git add a && git commit -qm Fix && \
         git tag v1.1 && git quorum propose --wait",
    );
    assert!(solo.has("a") && !landed.contains("git tag"), "{landed}");
}

#[test]
fn a_hook_that_commits_elsewhere_leaves_her_branch_alone_and_signed_pushes_stop_nothing() {
    let solo = started_after("true");
    let fixture = "cd \"$(mktemp -d)\" && git init -q && git -c user.name=a -c user.email=a@b commit -q --allow-empty -m Fixture";
    solo.world.script("app/.git/hooks/pre-push", fixture);
    solo.write("one", "fine\n");
    solo.works("git config push.gpgSign true && git quorum propose --wait");
    assert_eq!(solo.app.git(&["rev-parse", "HEAD"]), solo.main());
}

#[test]
fn a_provisional_subject_yields_to_a_title_or_to_a_later_commit() {
    let solo = started_after("true");
    let subject = || solo.app.git(&["log", "-1", "--format=%s", "main"]);
    solo.works(
        "git switch -qc work && touch a && git add a && git commit -qm 'WIP: a' && \
         touch b && git add b && git commit -qm Charts && git quorum propose --wait",
    );
    assert_eq!(subject(), "Charts");
    solo.works(
        "touch c && git add c && git commit -q --fixup HEAD && git quorum propose --wait -m Axes",
    );
    assert_eq!(subject(), "Axes");
}

#[test]
#[cfg_attr(not(has_older_git), ignore = "needs a Git whose hooks are files")]
fn a_line_that_she_appends_to_our_hook_is_never_lost() {
    let solo = started_after("true");
    solo.works("echo '# hers' >>.git/hooks/pre-push && git quorum start");
    assert_eq!(solo.works("grep -c '^# hers' .git/hooks/pre-push"), "1\n");
    solo.app
        .ok(&["stop", "--remove", "--owner-key", &solo.owner_key]);
    solo.works("grep '^# hers' .git/hooks/pre-push.edited");
}

#[test]
fn a_hook_that_does_nothing_when_sourced_still_refuses_and_the_forge_has_many_spellings() {
    let solo = Solo::unstarted();
    let hook = "#!/bin/bash\n[[ ${BASH_SOURCE[0]} != \"$0\" ]] || test ! -e bad\n";
    fs::write(solo.world.path("hook"), hook).unwrap();
    solo.works("install ../hook .git/hooks/pre-push");
    solo.start(&PANEL[..1]);
    solo.write("one", "fine\n");
    for address in ["../app.git/", "file://$PWD.git"] {
        assert_has(
            &solo.sh(&format!("git push {address} HEAD:main")).err,
            "also on the forge",
        );
    }
    solo.works("git push -q origin HEAD:good && touch bad && ! git push -q origin HEAD:bad");
}

#[test]
fn the_files_follow_main_under_a_name_that_leads_to_it() {
    let solo = started_after("true");
    solo.works(
        "git symbolic-ref refs/heads/master refs/heads/main && git symbolic-ref HEAD refs/heads/master && \
         git worktree add -qb work ../work && cd ../work && touch a && git add a && git commit -qm A && \
         git quorum propose --wait",
    );
    assert_eq!(solo.works("git status --short && ls a"), "a\n");
}
