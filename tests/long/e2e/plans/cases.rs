//! Single rows of the table of cases, with what `propose` and `next` print for them.

use serde_json::{Value, json};
use testutils::world::{Seat, id};

use super::project::{Kind, Project, tasks_of, text};

/// Commits a file, and proposes it.
pub fn go_on(seat: &Seat, file: &str, content: &str) -> String {
    seat.works(&format!(
        "echo {content} >>{file} && git add . && git commit -qm 'Add {content} to {file}'"
    ));
    id(&seat.ok(&["propose"]))
}

/// Runs `git rebase -i` with one other command in a line of its list.
pub fn rebase(seat: &Seat, line: usize, command: &str) {
    seat.works(&format!(
        "GIT_SEQUENCE_EDITOR=\"perl -pi -e 's/^pick/{command}/ if $. == {line}'\" git rebase -qi origin/main"
    ));
}

fn actions(data: &Value) -> Vec<String> {
    let levels = data["levels"].as_array().unwrap();
    levels.iter().map(|it| text(&it["action"])).collect()
}

pub fn land_all(project: &Project) -> Vec<String> {
    for change in project.to_review() {
        project.judge(&change);
    }
    project.land();
    project.main().into_keys().collect()
}

#[test]
fn a_stack_of_four_is_revised_with_one_push_after_all_hooks() {
    let project = Project::new(Kind::Box, "linear");
    let [ann, _] = &project.authors;
    let old = ["a", "b", "c", "d"].map(|file| go_on(ann, file, "1"));
    rebase(ann, 1, "edit");
    ann.works("echo 2 >a && git commit -qa --amend --no-edit && git rebase --continue");

    let plan = ann.ok(&["propose", "--dry-run"]);
    assert_eq!(actions(&plan), ["revise"; 4]);
    let refuses_top = r#"read _ commit _; ! git cat-file -e "$commit:d""#;
    ann.world.script("ann/.git/hooks/pre-push", refuses_top);
    assert_ne!(ann.run(&["propose"]).code, 0);
    assert_eq!(project.to_review(), old);

    ann.works("rm .git/hooks/pre-push");
    let counted = ann.counting_pushes();
    let printed = counted.run(&["propose"]).out;
    assert_eq!(counted.tried(), 1);
    assert!(
        old.iter().all(|it| printed.contains(&it[..12])),
        "{printed}"
    );
    assert_eq!(land_all(&project), ["a", "b", "c", "d", "readme"]);
    assert_eq!(project.main()["a"], "2\n");
}

#[test]
fn a_folded_change_is_replaced_with_the_one_that_has_it_now() {
    let project = Project::new(Kind::Box, "merges");
    let [ann, _] = &project.authors;
    let [_, lower] = [go_on(ann, "a", "1"), go_on(ann, "b", "debug")];
    ann.works("echo tidy >b && git commit -qam Tidy");
    let upper = id(&ann.ok(&["propose"]));
    rebase(ann, 3, "fixup");
    let folded = ann.ok(&["propose"]);
    assert_eq!(actions(&folded), ["keep", "revise"]);
    assert_eq!(folded["levels"][1]["replaces"], json!([lower, upper]));
    for old in [lower, upper] {
        assert_eq!(
            ann.ok(&["status", &old])["proposal"]["replaced_by"],
            folded["id"]
        );
    }
    land_all(&project);
    assert_eq!(project.main()["b"], "tidy\n");
}

#[test]
fn a_dropped_change_is_named_and_no_task_proposes_it_again() {
    let project = Project::new(Kind::Box, "merges");
    let [ann, _] = &project.authors;
    let [_, middle, _] = ["a", "b", "c"].map(|file| go_on(ann, file, "1"));
    rebase(ann, 2, "drop");
    let left =
        |can_land| json!([{"change_id": middle, "title": "Add 1 to b", "can_land": can_land}]);
    assert_eq!(ann.ok(&["propose"])["left_behind"], left(true));

    rebase(ann, 1, "edit");
    ann.works("echo 2 >a && git commit -qa --amend --no-edit && git rebase --continue");
    let waited = ann.no(8, "PENDING", &["propose", "--wait", "--timeout", "0"]);
    assert_eq!(waited["data"]["left_behind"], left(false));
    assert_eq!(tasks_of(ann), [Value::Null; 0]);
    assert_eq!(land_all(&project), ["a", "c", "readme"]);
}

#[test]
fn one_task_fixes_the_lower_change_of_a_stack_and_is_the_same_for_all_members() {
    for kind in [Kind::Box, Kind::Quorum] {
        let project = Project::new(kind, "linear");
        let [ann, _] = &project.authors;
        let lower = go_on(ann, "a", "bug");
        let commit = ann.git(&["rev-parse", "HEAD"]);
        go_on(ann, "b", "1");
        project.judge(&lower);
        let [task] = &tasks_of(ann)[..] else {
            panic!("{}", ann.works("git quorum next"));
        };
        let command = format!(
            "git switch work && git commit --fixup {commit} && GIT_SEQUENCE_EDITOR=: git rebase -i \
             --autosquash {commit}~ && git quorum propose"
        );
        assert_eq!(task["command"], command);
        assert!(text(&task["advice"]).contains("git add"), "{task}");
        // Without a fix, the command changes nothing.
        assert_eq!(ann.sh(&command).code, 1);
        ann.works(&format!("echo fine >a && git add a && {command}"));
        assert_eq!(tasks_of(ann), [Value::Null; 0]);
        assert_eq!(land_all(&project), ["a", "b", "readme"]);
    }
}

#[test]
fn unrelated_commits_after_a_rejection_need_an_answer() {
    let project = Project::new(Kind::Box, "merges");
    let [ann, _] = &project.authors;
    let rejected = go_on(ann, "a", "bug");
    project.judge(&rejected);
    ann.works("git reset -q --hard origin/main && echo 1 >b && git add . && git commit -qm Other");
    let doubt = ann.no(4, "NOT_DESCENDANT", &["propose"]);
    assert_eq!(doubt["next"], "git quorum propose work --new");
    let printed = ann.works(&text(&doubt["next"]));
    assert!(printed.contains(&rejected[..12]), "{printed}");
    assert_ne!(ann.state(&rejected), "withdrawn");
}

#[test]
fn no_form_of_another_members_undecided_commit_becomes_part_of_a_change() {
    let project = Project::new(Kind::Box, "merges");
    let [ann, ben] = &project.authors;
    let theirs = go_on(ben, "a", "bug");
    project.judge(&theirs);
    project.land_beside("other");
    ann.works("git fetch -q ../ben work && git reset -q --hard FETCH_HEAD");
    ann.no(6, "NOTHING_TO_PROPOSE", &["propose"]);

    ann.works("echo 1 >b && git add . && git commit -qm Mine && git pull -q --rebase origin main");
    let refusal = ann.no(4, "NOT_DESCENDANT", &["propose"]);
    ann.works(&text(&refusal["next"]));
    let stacked = ann.ok(&["propose"]);
    assert_eq!(stacked["files"]["shown"], json!(["b"]));
    assert_eq!(stacked["proposal"]["stack"]["waits_for"], theirs);
}

#[test]
fn a_change_is_no_task_of_another_worktree() {
    let project = Project::new(Kind::Worktrees, "merges");
    let [first, second] = &project.authors;
    let change = go_on(first, "a", "bug");
    project.judge(&change);
    assert_eq!(tasks_of(second), [Value::Null; 0]);
    let command = format!("git quorum propose work --replaces {}", &change[..12]);
    assert_eq!(tasks_of(first)[0]["command"], command);
    second.works("git reset -q --hard work && echo fine >a && git commit -qam Fix");
    assert_eq!(second.ok(&["propose"])["replaces"], Value::Null);
}

#[test]
fn a_backport_that_nobody_could_approve_is_refused_and_its_first_author_does_not_approve_it() {
    let project = Project::new(Kind::Box, "merges");
    let [ann, _] = &project.authors;
    let cara = &project.reviewer;
    let dan = Seat {
        state: ann.world.path("state-dan"),
        ..ann.at(ann.world.path("dan"))
    };
    cara.ok(&["withdraw", &go_on(cara, "a", "1")]);
    dan.works("echo 1 >a && git add . && git commit -qm Again");
    let refusal = dan.no(6, "WOULD_NOT_COUNT", &["propose"]);
    assert!(
        text(&refusal["message"]).ends_with("Ask cara to propose it."),
        "{refusal}"
    );

    let again = go_on(ann, "a", "1");
    let refusal = cara.no(6, "WOULD_NOT_COUNT", &["approve", &again]);
    cara.works(&text(&refusal["next"]));
}

#[test]
fn replaces_at_the_top_of_a_stack_may_name_a_lower_change() {
    let project = Project::new(Kind::Box, "merges");
    let [ann, _] = &project.authors;
    let [lower, upper] = ["a", "b"].map(|file| go_on(ann, file, "1"));
    rebase(ann, 1, "edit");
    ann.works("echo 2 >a && git commit -qa --amend --no-edit && git rebase --continue");
    let levels = ann.ok(&["propose", "--replaces", &lower, "-m", "Better"])["levels"].take();
    assert_eq!(levels[0]["title"], "Better");
    assert_eq!(levels[1]["replaces"], json!([upper]));

    // If she has not touched it, all commits above it are its revision.
    let ids = [0, 1].map(|it| text(&levels[it]["change_id"]));
    let whole = ann.ok(&["propose", "--replaces", &ids[0]]);
    assert_eq!(whole["levels"][0]["replaces"], json!(ids));
    assert_eq!(whole["files"]["shown"], json!(["a", "b"]));
}

#[test]
fn the_way_back_into_a_stack_leaves_the_change_of_another_worktree_to_that_one() {
    let project = Project::new(Kind::Worktrees, "merges");
    let [first, second] = &project.authors;
    let [lower, own] = ["a", "b"].map(|file| go_on(first, file, "1"));
    second.works("git reset -q --hard work");
    let theirs = go_on(second, "c", "1");
    first.ok(&["withdraw", &lower]);
    first.works("git reset -q --hard origin/main");
    assert_eq!(tasks_of(second), [Value::Null; 0]);

    let command = text(&tasks_of(first)[0]["command"]);
    assert!(command.ends_with(&own[..12]), "{command}");
    first.works(&command);
    assert_eq!(tasks_of(second)[0]["change_id"], theirs);
}

#[test]
fn a_resolved_conflict_above_a_kept_change_waits_for_that_one_and_gets_no_useless_rebase() {
    let project = Project::new(Kind::Box, "merges");
    let [ann, _] = &project.authors;
    let [lower, _, _] = ["a", "b", "c"].map(|file| go_on(ann, file, "1"));
    project.land_beside("b");
    ann.works(
        "git pull -q --rebase origin main || { echo both >b && git add b && GIT_EDITOR=: git rebase --continue; }",
    );
    project.land_beside("other");
    let refusal = ann.no(4, "MERGE_CONFLICT", &["propose"]);
    assert_eq!(refusal["next"], format!("git quorum wait {}", &lower[..12]));

    project.judge(&lower);
    project.land();
    ann.ok(&["propose"]);
    assert_eq!(land_all(&project), ["a", "b", "c", "other", "readme"]);
    assert_eq!(project.main()["b"], "both\n");
}

#[test]
fn a_commit_that_another_member_has_dropped_from_her_change_does_not_come_back_with_one_above() {
    for history in ["linear", "merges"] {
        let project = Project::new(Kind::Box, history);
        let [ann, ben] = &project.authors;
        go_on(ann, "a", "1");
        ann.works("echo secret >b && git add . && git commit -qm 'Add b'");
        ann.no(8, "PENDING", &["propose", "--wait", "--timeout", "0"]);
        ben.works("git fetch -q ../ann work && git reset -q --hard FETCH_HEAD");
        go_on(ben, "c", "1");
        rebase(ann, 2, "drop");
        ann.ok(&["propose"]);

        assert_eq!(ben.ok(&["propose"])["files"]["shown"], json!(["c"]));
        ben.works(&text(&tasks_of(ben)[0]["command"]));
        assert_eq!(land_all(&project), ["a", "c", "readme"]);
    }
}

#[test]
fn the_task_for_a_rejected_lower_change_comes_before_that_for_the_one_above() {
    for kind in [Kind::Box, Kind::Quorum] {
        let project = Project::new(kind, "linear");
        let [ann, _] = &project.authors;
        let stack = ["a", "b", "c"].map(|file| go_on(ann, file, "bug"));
        project.land_beside("other");
        for change in stack.iter().rev() {
            project.judge(change);
        }
        assert_eq!(tasks_of(ann)[0]["change_id"], stack[0], "{kind:?}");
    }
}

#[test]
fn an_author_who_has_cut_her_change_short_keeps_its_other_commits_for_the_next_one() {
    for history in ["linear", "merges"] {
        let project = Project::new(Kind::Box, history);
        let [ann, _] = &project.authors;
        ann.commit("a", "1");
        let whole = go_on(ann, "b", "1");
        ann.ok(&["propose", "HEAD~", "--replaces", &whole]);
        go_on(ann, "c", "1");
        assert_eq!(land_all(&project), ["a", "b", "c", "readme"]);
    }
}
