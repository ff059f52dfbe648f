//! Which changes a preview reviews.

use serde_json::{Value, json};
use testutils::formats::Formats;
use testutils::world::World;

use super::{Project, each};

#[test]
#[ignore = "takes long"]
fn edits_in_other_repositories_are_named_as_left_out() {
    let project = Project::new();
    let seat = &project.seat;
    let server = project.world.path("server.git");
    for name in ["clean", "edited", "extended", "moved", "staged"] {
        let add = ["submodule", "add", "-q", server.to_str().unwrap(), name];
        seat.git(&[&["-c", "protocol.file.allow=always"], &add[..]].concat());
    }
    seat.commit("code", "three\n");
    seat.git(&["push", "-q", "origin", "HEAD:main"]);
    assert!(!seat.run(&["preview"]).err.contains("left out"));
    let assert_says = |phrases: &[&str]| {
        let notes = seat.run(&["preview"]).err;
        assert!(phrases.iter().all(|it| notes.contains(it)), "{notes}");
    };

    seat.git(&["config", "submodule.edited.ignore", "all"]);
    project.write("edited/code", "BUG\n");
    assert_says(&["reviews the last commit", "in: edited\n"]);
    seat.git(&["commit", "-q", "--allow-empty", "-m", "Change nothing"]);
    assert_says(&["nothing to review", "in: edited [NOT_FOUND]"]);

    project.write("extended/new", "BUG\n");
    seat.at(seat.dir.join("moved")).commit("code", "BUG\n");
    seat.git(&["-C", "staged", "rm", "-q", "code"]);
    seat.git(&["init", "-q", "deep/nested"]);
    assert_says(&["in: edited, extended, moved, staged, deep/nested"]);
}

#[test]
fn a_branch_is_one_change_with_all_edits_and_without_untracked_files() {
    for formats in [Formats::SHA1_FILES, Formats::SHA256_FILES] {
        let project = Project::within(World::in_formats(formats));
        let seat = &project.seat;
        let base = seat.commit(".gitignore", ".env\n");
        seat.git(&["switch", "-qc", "topic"]);
        seat.commit("committed", "first\n");
        project.write("staged", "second\n");
        seat.git(&["add", "staged"]);
        project.write("code", "one\nthird\n");
        project.write("deep/untracked", "fourth\n");
        project.write(".env", "hidden\n");
        project.write(".claude/settings.json", "{}\n");
        seat.git(&["add", "--intent-to-add", ".claude"]);
        seat.git(&["init", "-q", "nested"]);

        let (data, notes) = seat.at(seat.dir.join("deep")).noted(&["preview"]);
        assert!(notes.contains("`git add`: deep/untracked\n"), "{notes}");
        assert_eq!(data["reviewers"], json!(["claude"]));
        assert_eq!(each(&data, "base"), [json!(base)]);
        assert_eq!(each(&data, "commit"), [Value::Null]);
        let prompt = project.seen("claude/prompt");
        for line in ["+first\n", "+second\n", "+third\n"] {
            assert!(prompt.contains(line), "{line}{prompt}");
        }
        let files = project.seen("claude/files");
        assert!(files.contains("\nrenamed-.claude\n"), "{files}");
        assert!(prompt.contains("is at renamed-.github/ci.yml"), "{prompt}");
        assert!(!files.contains(".env") && !prompt.contains("+hidden"));
        assert!(!files.contains("untracked") && !prompt.contains("+fourth"));
    }
}

#[test]
fn a_branch_cannot_uncover_the_files_that_the_default_branch_ignores() {
    let project = Project::new();
    let seat = &project.seat;
    project.write("deep/.gitignore", "keys/\n");
    seat.commit(".gitignore", ".env\n");
    seat.git(&["switch", "-qc", "topic"]);
    project.write("deep/.gitignore", "");
    seat.commit(".gitignore", "");
    project.write(".env", "hidden\n");
    project.write("deep/keys/own", "hidden\n");
    project.write("code", "shown\n");

    let (_, notes) = seat.noted(&["preview"]);
    assert!(notes.contains(": .env, deep/keys/own\n"), "{notes}");
    let prompt = project.seen("claude/prompt");
    assert!(prompt.contains("+shown\n"), "{prompt}");
    assert!(!prompt.contains("+hidden"), "{prompt}");
}

#[test]
fn without_edits_it_reviews_what_the_forge_lacks_or_else_the_last_commit() {
    let project = Project::new();
    let seat = &project.seat;
    let root = seat.git(&["rev-parse", "HEAD"]);
    let (data, notes) = seat.noted(&["preview"]);
    assert!(notes.contains("reviews the last commit"), "{notes}");
    assert_eq!(each(&data, "base"), [Value::Null]);

    seat.commit("a", "1\n");
    let tip = seat.commit("b", "2\n");
    assert_eq!(each(&seat.ok(&["preview"]), "base"), [json!(root)]);
    let bare = project.clone_with("bare", &["--bare"]);
    assert_eq!(each(&bare.ok(&["preview"]), "commit"), [json!(tip)]);

    seat.git(&["worktree", "add", "-q", "--detach", "../linked"]);
    let linked = seat.at(project.world.path("linked"));
    std::fs::write(linked.dir.join("code"), "BUG\n").unwrap();
    let stopped = linked.no(6, "OBJECTED", &["preview"]);
    assert_eq!(each(&stopped["data"], "base"), [json!(tip)]);
}

#[test]
fn a_repository_without_commits_has_only_its_staged_files() {
    let project = Project::new();
    project.seat.git(&["init", "-q", "../new"]);
    let new = project.seat.at(project.world.path("new"));
    new.no(3, "NOT_FOUND", &["preview"]);
    std::fs::write(new.dir.join("code"), "BUG\n").unwrap();
    let refused = new.no(3, "NOT_FOUND", &["preview"]);
    assert!(refused.to_string().contains("`git add`: code"), "{refused}");
    new.git(&["add", "code"]);
    new.no(6, "OBJECTED", &["preview"]);
}

#[test]
fn a_merge_stands_for_what_it_brings_unless_that_is_the_base() {
    let project = Project::new();
    let seat = &project.seat;
    seat.git(&["switch", "-qc", "topic"]);
    let first = seat.commit("a", "1\n");
    seat.git(&["switch", "-q", "main"]);
    let other = seat.commit("other", "2\n");
    seat.git(&["switch", "-q", "topic"]);
    seat.git(&["merge", "-q", "--no-edit", "main"]);
    seat.git(&["commit", "-q", "--allow-empty", "-m", "Nothing"]);
    let last = seat.commit("b", "3\n");
    let (data, notes) = seat.noted(&["preview", "main..", "HEAD"]);
    assert!(notes.contains("Merges of the base are not"), "{notes}");
    assert_eq!(each(&data, "commit"), [json!(first), json!(last)]);
    assert_eq!(
        each(&seat.ok(&["preview", "main..."]), "base"),
        [json!(other)]
    );

    seat.git(&["switch", "-q", "main"]);
    seat.git(&["merge", "-q", "--no-edit", "--no-ff", "topic"]);
    let data = seat.ok(&["preview", "main~1..main"]);
    assert_eq!(each(&data, "base"), [json!(other)]);
    seat.no(3, "NOT_FOUND", &["preview", "main..main"]);
    seat.no(3, "NOT_FOUND", &["preview", "main~9..main"]);
}

#[test]
fn the_end_of_a_shallow_clone_is_never_taken_for_a_first_commit() {
    let project = Project::new();
    let parent = project.seat.commit("a", "1\n");
    project.seat.commit("b", "2\n");
    let shallow = project.clone_with("shallow", &["--depth=1"]);
    let refused = shallow.no(4, "INCOMPLETE", &["preview"]);
    assert_eq!(refused["hint"], "get more history: git fetch --deepen=1");
    shallow.git(&["fetch", "-q", "--deepen=1"]);
    assert_eq!(each(&shallow.ok(&["preview"]), "base"), [json!(parent)]);
}

#[test]
fn too_many_reviews_are_refused_before_any_review() {
    let project = Project::new();
    let seat = &project.seat;
    for number in 0..11 {
        seat.commit("a", &format!("{number}\n"));
    }
    let range = [
        "preview",
        "main~11..",
        "--reviewer=a=ann",
        "--reviewer=b=bea",
    ];
    let refused = seat.no(2, "NOT_CONFIRMED", &range);
    assert!(refused["hint"].as_str().unwrap().contains("--yes"));
    assert_eq!(project.world.path("seen").read_dir().unwrap().count(), 0);
    let data = seat.ok(&[&range[..], &["--yes"]].concat());
    assert_eq!(data["usage"]["runs"], 22);
}

#[test]
fn commits_of_the_default_branch_stay_out_in_a_fork_and_during_a_merge() {
    let project = Project::new();
    let seat = &project.seat;
    seat.git(&["switch", "-qc", "original"]);
    let theirs = seat.commit("theirs", "BUG\n");
    seat.git(&["update-ref", "refs/remotes/upstream/main", &theirs]);
    seat.commit("mine", "1\n");
    assert_eq!(each(&seat.ok(&["preview"]), "base"), [json!(theirs)]);

    seat.git(&["switch", "-qc", "topic", "main"]);
    seat.commit("other", "2\n");
    seat.git(&["merge", "-q", "--no-commit", &theirs]);
    assert_eq!(each(&seat.ok(&["preview"]), "base"), [json!(theirs)]);
}

#[test]
fn a_note_says_when_less_than_the_branch_may_be_reviewed() {
    let project = Project::new();
    let seat = &project.seat;
    let (_, notes) = seat.noted(&["preview", "main"]);
    assert!(notes.contains("only the last commit of main"), "{notes}");
    let (_, notes) = seat.noted(&["preview", "main~0"]);
    assert!(!notes.contains("only the last commit"), "{notes}");

    project.write("code", "edited\n");
    let (_, notes) = seat.noted(&["preview"]);
    assert!(!notes.contains("default branch is not known"), "{notes}");
    seat.git(&["remote", "remove", "origin"]);
    seat.git(&["branch", "-m", "topic"]);
    let (_, notes) = seat.noted(&["preview"]);
    assert!(notes.contains("default branch is not known"), "{notes}");
}
