//! Branches whose changes land, or are committed anew, while their author goes on.

use serde_json::{Value, json};
use testutils::world::{Seat, id};

use super::cases::{go_on, land_all, rebase};
use super::project::{Kind, Project, tasks_of, text};

const HISTORIES: [&str; 2] = ["merges", "linear"];

/// Runs a line whose commits have no header in common with earlier ones.
fn later(seat: &Seat, line: &str) {
    seat.works(&format!(
        "export GIT_AUTHOR_DATE='1700000600 +0000'; {line}"
    ));
}

fn land(project: &Project, change: &str) {
    assert!(project.judge(change));
    project.land();
}

#[test]
fn a_file_that_she_takes_out_while_her_change_lands_leaves_main_too() {
    let edits = [
        "git rm -q debug && git commit -q --amend --no-edit && git switch -qc second-try",
        "git reset -q --soft HEAD~ && git rm -qf debug && git commit -qm Other",
        "git pull -q --rebase origin main && git rm -q debug && git commit -q --amend -m Other",
    ];
    for history in HISTORIES {
        for edit in edits {
            let project = Project::new(Kind::Box, history);
            let [ann, _] = &project.authors;
            ann.works("echo 1 >debug");
            let first = go_on(ann, "a", "1");
            project.land_beside("other");
            later(ann, edit);
            land(&project, &first);

            let refusal = ann.no(4, "NOT_DESCENDANT", &["propose"]);
            assert!(text(&refusal["message"]).contains("debug"), "{refusal}");
            ann.works(&text(&refusal["next"]));
            assert_eq!(ann.ok(&["propose"])["files"]["shown"], json!(["debug"]));
            assert_eq!(land_all(&project), ["a", "other", "readme"], "{edit}");
        }
    }
}

#[test]
fn a_copy_of_a_landed_change_hides_no_edited_version_below_it() {
    for history in HISTORIES {
        let project = Project::new(Kind::Box, history);
        let [ann, _] = &project.authors;
        ann.works("echo 1 >debug");
        let stack = ["a", "b"].map(|file| go_on(ann, file, "1"));
        rebase(ann, 1, "edit");
        ann.works("git rm -q debug && git commit -q --amend --no-edit && git rebase --continue");
        for change in &stack {
            land(&project, change);
        }
        ann.works("echo 1 >c && git add . && git commit -qm 'Add c'");

        let refusal = ann.no(4, "NOT_DESCENDANT", &["propose"]);
        ann.works(&text(&refusal["next"]));
        ann.ok(&["propose"]);
        assert_eq!(land_all(&project), ["a", "b", "c", "readme"]);
    }
}

#[test]
fn a_rebased_stack_keeps_its_upper_change_after_the_lower_one_has_landed() {
    for history in HISTORIES {
        let project = Project::new(Kind::Box, history);
        let [ann, _] = &project.authors;
        let [lower, upper] = ["1", "2"].map(|line| go_on(ann, "a", line));
        project.land_beside("other");
        ann.works("git pull -q --rebase origin main");
        land(&project, &lower);
        assert_eq!(ann.ok(&["propose"])["proposal"]["change_id"], upper);
    }
}

#[test]
fn a_copy_of_another_members_landed_change_is_the_base() {
    for history in HISTORIES {
        let project = Project::new(Kind::Box, history);
        let [ann, ben] = &project.authors;
        let theirs = go_on(ben, "a", "1");
        project.land_beside("other");
        ann.works("git pull -q ../ben work && git pull -q --rebase origin main");
        land(&project, &theirs);
        ann.works("git rm -q a && git commit -qm 'Remove a'");
        assert_eq!(ann.ok(&["propose"])["proposal"]["title"], "Remove a");
        assert_eq!(land_all(&project), ["other", "readme"]);
    }
}

#[test]
fn other_work_under_the_header_and_the_subject_of_a_landed_change_is_no_version_of_it() {
    for history in HISTORIES {
        let project = Project::new(Kind::Box, history);
        let [ann, _] = &project.authors;
        ann.works("echo 1 >a && git add . && git commit -qm Fix");
        let first = id(&ann.ok(&["propose"]));
        ann.works("git reset -q --hard HEAD~ && echo 1 >b && git add . && git commit -qm Fix");
        land(&project, &first);
        assert_eq!(ann.ok(&["propose"])["files"]["shown"], json!(["b"]));
    }
}

#[test]
fn a_dropped_change_that_has_landed_is_named() {
    for history in HISTORIES {
        let project = Project::new(Kind::Box, history);
        let [ann, _] = &project.authors;
        let [lower, _] = ["a", "b"].map(|file| go_on(ann, file, "1"));
        rebase(ann, 1, "drop");
        land(&project, &lower);
        let (_, notes) = ann.noted(&["propose"]);
        let words = format!("without {} \"Add 1 to a\", but that change", &lower[..12]);
        assert!(notes.contains(&words), "{notes}");
    }
}

#[test]
fn a_commit_with_the_title_and_a_file_of_a_change_revises_it_only_where_it_was_proposed() {
    for history in HISTORIES {
        let again = "git reset -q --hard origin/main && echo 2 >a && git add . && \
                 git commit -qm 'Add 1 to a'";
        for start in ["true", "git switch -q --detach"] {
            let project = Project::new(Kind::Worktrees, history);
            let [first, second] = &project.authors;
            first.works(start);
            second.works(start);
            let old = go_on(first, "a", "1");
            later(second, again);
            assert_eq!(second.ok(&["propose"])["replaces"], Value::Null);
            later(first, &again.replace("echo 2", "echo 3"));
            let revision = first.ok(&["propose"]);
            assert_eq!(revision["replaces"], old);

            first.works("git branch kept && git switch -qc next origin/main");
            first.works(&again.replace("echo 2", "echo 4"));
            assert_eq!(first.ok(&["propose"])["replaces"], Value::Null);
        }
    }
}

#[test]
fn the_lower_half_of_a_split_commit_revises_the_whole_under_its_own_title() {
    for history in HISTORIES {
        let project = Project::new(Kind::Box, history);
        let [ann, _] = &project.authors;
        ann.works("echo 1 >rest");
        let whole = go_on(ann, "a", "1");
        later(
            ann,
            "git reset -q HEAD~ && git add a && git commit -qm Half && git add . && \
             git commit -qm Rest",
        );
        let half = ann.ok(&["propose", "HEAD~"]);
        assert_eq!(half["replaces"], whole);
        assert_eq!(half["proposal"]["title"], "Half");
        assert_eq!(ann.ok(&["propose"])["files"]["shown"], json!(["rest"]));
    }
}

#[test]
fn new_commits_that_repeat_an_edit_of_the_open_change_need_an_answer() {
    for history in HISTORIES {
        let project = Project::new(Kind::Box, history);
        let [ann, _] = &project.authors;
        ann.works("echo 1 >debug");
        go_on(ann, "a", "1");
        later(
            ann,
            "git reset -q --soft HEAD~ && git mv debug b && git commit -qm Other",
        );
        let doubt = ann.no(4, "NOT_DESCENDANT", &["propose"]);
        ann.works(&text(&doubt["next"]));
        assert_eq!(land_all(&project), ["a", "b", "readme"]);
    }
}

#[test]
fn on_a_detached_head_the_task_after_a_resolved_conflict_proposes_it() {
    for history in HISTORIES {
        let project = Project::new(Kind::Box, history);
        let [ann, _] = &project.authors;
        ann.works("git switch -q --detach");
        go_on(ann, "a", "1");
        project.land_beside("a");
        assert_eq!(ann.sh(&text(&tasks_of(ann)[0]["command"])).code, 1);
        ann.works("echo both >a && git commit -qam Merge");
        ann.works(&text(&tasks_of(ann)[0]["command"]));
        land_all(&project);
        assert_eq!(project.main()["a"], "both\n");
    }
}

#[test]
fn a_revision_takes_along_the_branches_above_it_that_merge_and_that_nobody_works_on() {
    for history in HISTORIES {
        let project = Project::new(Kind::Worktrees, history);
        let [first, second] = &project.authors;
        go_on(first, "a", "1");
        for (branch, start, file) in [("b", "work", "b"), ("c", "b", "c"), ("clash", "work", "a")] {
            first.git(&["switch", "-qc", branch, start]);
            go_on(first, file, "2");
        }
        second.works("git reset -q --hard work");
        let elsewhere = go_on(second, "d", "1");
        let untouched = first.git(&["rev-parse", "clash", "second"]);

        first.works("git switch -q work && echo new >a && git commit -qa --amend --no-edit");
        let (_, notes) = first.noted(&["propose"]);
        assert!(notes.contains("Your branch c was built on"), "{notes}");
        assert_eq!(first.git(&["show", "c:a"]), "new");
        assert_eq!(first.git(&["rev-parse", "clash", "second"]), untouched);
        assert_ne!(second.state(&elsewhere), "withdrawn");
        assert_eq!(land_all(&project), ["a", "b", "c", "readme"]);
    }
}

#[test]
fn propose_stops_where_git_does_not_see_what_jj_means() {
    for history in HISTORIES {
        let project = Project::new(Kind::Box, history);
        let [ann, _] = &project.authors;
        let change = go_on(ann, "a", "1");
        let commit = ann.git(&["rev-parse", "HEAD"]);

        ann.works("mkdir -p inner/.jj ../jj-bin");
        let nested = ann.at(ann.dir.join("inner"));
        nested.no(2, "BAD_INPUT", &["propose"]);
        assert_eq!(id(&nested.ok(&["propose", &commit])), change);

        // This is what `jj edit` leaves behind.
        ann.world.script("jj-bin/jj", &format!("echo {commit}"));
        let editing = ann.sh(
        "mkdir .jj && git switch -q --detach HEAD~ && PATH=$PWD/../jj-bin:$PATH git quorum propose",
    );
        assert!(editing.err.contains("jj new"), "{editing:?}");

        ann.works(&format!(
            "rmdir .jj && git switch -q --detach $(git cat-file commit {commit} | \
         perl -pe 's/^$/jj:trees 1 2 3\\n/' | git hash-object -t commit -w --stdin)"
        ));
        ann.no(4, "MERGE_CONFLICT", &["propose"]);
    }
}
