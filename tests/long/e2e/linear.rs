//! Tests the one commit that `propose` makes under linear history.

use testutils::world::{Seat, Team, id};

/// A member that decides alone. `--no-approve` keeps a proposal open.
fn alone() -> Team {
    let team = Team::with_options(&["alice"], &["--history", "linear"]);
    team.seats[0].git(&["switch", "-q", "-c", "topic"]);
    team
}

fn land(seat: &Seat, args: &[&str]) -> String {
    let proposal = id(&seat.ok(&[&["propose"], args].concat()));
    seat.ok(&["land"]);
    seat.git(&["fetch", "-q"]);
    proposal
}

/// Lands what `edit` commits on main, and goes back to the topic.
fn land_aside(seat: &Seat, title: &str, edit: impl FnOnce()) {
    seat.git(&["switch", "-q", "--detach", "origin/main"]);
    edit();
    land(seat, &["-m", title]);
    seat.git(&["switch", "-q", "topic"]);
}

fn commit_as(seat: &Seat, author: &str, file: &str, message: &str) {
    seat.commit(file, file);
    seat.git(&["commit", "-q", "--amend", "--author", author, "-m", message]);
}

fn last(seat: &Seat, format: &str) -> String {
    seat.git(&["log", "-1", &format!("--format={format}"), "origin/main"])
}

fn files(seat: &Seat) -> String {
    seat.git(&["ls-tree", "--name-only", "origin/main"])
        .replace('\n', " ")
}

#[test]
fn a_branch_lands_as_one_commit_with_its_authors_and_trailers() {
    let team = alone();
    let alice = &team.seats[0];
    let (ann, bo) = ("Ann <ann@example.org>", "Bo <bo@example.org>");
    commit_as(
        alice,
        ann,
        "a",
        &format!("Add a\n\nWhy a.\n\nSigned-off-by: {ann}"),
    );
    land_aside(alice, "Add m", || drop(alice.commit("m", "m")));
    alice.git(&["merge", "-q", "--no-edit", "origin/main"]);
    commit_as(alice, bo, "b", &format!("Add b\n\nSigned-off-by: {bo}"));
    land_aside(alice, "Add n", || drop(alice.commit("n", "n")));
    let tip = alice.git(&["rev-parse", "HEAD"]);

    let propose = ["propose", "-m", "Add both", "--no-approve"];
    let first = alice.ok(&propose);
    let made = first["proposal"]["to"].as_str().unwrap();
    let again = alice.with("GIT_QUORUM_TIME", "4000000000").ok(&propose);
    assert_eq!(
        (id(&again), &again["entries"]),
        (id(&first), &serde_json::json!([]))
    );

    // Another change goes first, so this one lands as a cherry-pick.
    land_aside(alice, "Add o", || drop(alice.commit("o", "o")));
    assert_eq!(land(alice, &["-m", "Add both"]), id(&first));
    alice.sync();
    alice.ok(&["land"]);
    alice.git(&["fetch", "-q"]);
    let expected = format!(
        "{ann}\nAdd both\n\n* Add a\n\nWhy a.\n\n* Add b\n\nSigned-off-by: {ann}\n\
         Signed-off-by: {bo}\nCo-authored-by: {bo}"
    );
    let format = "%an <%ae>%n%B";
    assert_eq!(last(alice, format), expected);
    assert_ne!(last(alice, "%H"), made);
    assert_eq!(
        alice.git(&["log", "-1", &format!("--format={format}"), made]),
        expected
    );
    assert_eq!(files(alice), "a b m n o readme");
    assert_eq!(alice.git(&["rev-list", "--merges", "origin/main"]), "");
    assert_eq!(alice.git(&["rev-parse", "topic"]), tip);
    assert_eq!(alice.git(&["status", "--porcelain"]), "");
    alice.git(&["fsck", "--strict"]);
}

#[test]
fn one_commit_on_the_decided_value_and_kept_commits_land_as_they_are() {
    let team = alone();
    let alice = &team.seats[0];
    let only = alice.commit("a", "a");
    land(alice, &[]);
    assert_eq!(last(alice, "%H"), only);

    alice.commit("b", "b");
    alice.commit("c", "c");
    let old = id(&alice.ok(&["propose", "-m", "Kept", "--keep-commits", "--no-approve"]));
    let tip = alice.commit("d", "d");
    land(alice, &["--replaces", &old]);
    assert_eq!(last(alice, "%H"), tip);
}

#[test]
fn a_kept_commit_keeps_its_subject_and_its_change_under_another_title() {
    let team = alone();
    let alice = &team.seats[0];
    alice.commit("a", "a");
    let first = id(&alice.ok(&["propose", "--no-approve"]));
    let again = alice.ok(&["propose", "--no-approve", "--keep-commits", "-m", "Other"]);
    assert_eq!(id(&again), first);
    assert_eq!(alice.state(&first), "open");
}

#[test]
fn another_title_replaces_a_subject_and_her_hook_sees_it() {
    let team = alone();
    let alice = &team.seats[0];
    commit_as(
        alice,
        "Ann <ann@example.org>",
        "a",
        "feat!: drop the loader",
    );
    team.world
        .script("commit-msg", r#"head -n 1 "$1" | grep -q '^feat'"#);
    alice.works("cp ../commit-msg .git/hooks/");
    let refused = alice.run(&["propose", "-m", "Drop it"]);
    assert!(
        refused.err.contains("commit-msg hook refuses"),
        "{refused:?}"
    );

    land(alice, &["-m", "feat: tidy up"]);
    assert_eq!(
        last(alice, "%B"),
        "feat: tidy up\n\n* feat!: drop the loader\n\nBREAKING CHANGE: drop the loader"
    );
}

#[test]
fn an_author_who_goes_on_proposes_only_what_is_new_also_after_a_revert() {
    let team = alone();
    let alice = &team.seats[0];
    alice.commit("a", "a");
    alice.commit("b", "b");
    land(alice, &["-m", "First"]);
    alice.no(6, "NOTHING_TO_PROPOSE", &["propose", "-m", "First"]);
    alice.commit("b", "b, edited");
    land(alice, &["-m", "Second"]);
    assert_eq!(last(alice, "%B"), "Second\n\n* b");

    land_aside(alice, "Take a back", || {
        alice.git(&["rm", "-q", "a"]);
        alice.git(&["commit", "-q", "-m", "Take a back"]);
    });
    alice.commit("c", "c");
    land(alice, &["-m", "Third"]);
    assert_eq!(files(alice), "b c readme");

    // Another clone has no records, and recognises the changes by their files.
    std::fs::remove_dir_all(alice.dir.join(".git/quorum-stacks")).unwrap();
    alice.commit("d", "d");
    land(alice, &["-m", "Fourth"]);
    assert_eq!(files(alice), "b c d readme");

    alice.git(&["switch", "-q", "--detach", "origin/main"]);
    alice.commit("a", "a");
    land(alice, &["-m", "Bring a back"]);
    assert_eq!(files(alice), "a b c d readme");
}

#[test]
fn a_conflict_is_resolved_without_the_commits_that_have_landed() {
    let team = alone();
    let alice = &team.seats[0];
    alice.commit("m", "m");
    land(alice, &["-m", "Add m"]);
    alice.commit("a", "a");
    land_aside(alice, "Add n", || drop(alice.commit("n", "n")));
    let landed = alice.git(&["rev-parse", "HEAD"]);
    land(alice, &["-m", "First"]);
    alice.commit("b", "ours");
    land_aside(alice, "Theirs", || drop(alice.commit("b", "theirs")));

    let refusal = alice.no(4, "MERGE_CONFLICT", &["propose", "-m", "Second"]);
    let main = last(alice, "%H");
    assert_eq!(
        refusal["next"],
        format!("git rebase --onto {main} {landed}")
    );
    assert_eq!(refusal["data"]["paths"], serde_json::json!(["b"]));
}

#[test]
fn a_branch_goes_on_after_its_change_lost_and_was_merged_by_hand() {
    let team = alone();
    let alice = &team.seats[0];
    alice.commit("a", "a");
    alice.commit("b", "ours");
    let old = id(&alice.ok(&["propose", "-m", "Ours", "--no-approve"]));
    land_aside(alice, "Theirs", || drop(alice.commit("b", "theirs")));
    let advice = alice.ok(&["next"])["tasks"]["shown"][0]["command"].take();
    let mut shell = team.world.command("sh", &alice.dir);
    shell
        .args(["-c", advice.as_str().unwrap()])
        .output()
        .unwrap();
    alice.commit("b", "both");
    land(alice, &["--replaces", &old]);
    assert_eq!(last(alice, "%B"), "Ours\n\n* a\n\n* b");

    alice.git(&["switch", "-q", "topic"]);
    alice.commit("c", "c");
    land(alice, &["-m", "Add c"]);
    assert_eq!(files(alice), "a b c readme");
    assert_eq!(alice.git(&["show", "origin/main:b"]), "both");
    assert_eq!(alice.git(&["rev-list", "--merges", "origin/main"]), "");
}

#[test]
fn a_revision_gets_the_new_messages_and_reviewers_learn_what_a_commit_hides() {
    let team = alone();
    let alice = &team.seats[0];
    let ann = "Ann <ann@example.org>";
    commit_as(alice, ann, "a", "Add a\n\nOld reason.");
    let old = id(&alice.ok(&["propose", "-m", "Add a", "--no-approve"]));
    alice.git(&["commit", "-q", "--amend", "-m", "Add a\n\nNew reason."]);
    commit_as(alice, ann, "b", "fixup! Add a");
    let new = alice.ok(&["propose", "--replaces", &old, "--no-approve"]);
    let made = new["proposal"]["to"].as_str().unwrap();
    let message = alice.git(&["log", "-1", "--format=%B", made]);
    assert_eq!(message, "Add a\n\nNew reason.");

    alice.ok(&["withdraw", &id(&new)]);
    alice.commit("c", "c");
    let all = id(&alice.ok(&["propose", "-m", "All", "--no-approve"]));
    let shown = alice.run(&["show", &all]).out;
    assert!(
        shown.contains(&format!("contains {}", &id(&new)[..12])),
        "{shown}"
    );
}

#[test]
fn the_old_value_stays_on_the_first_parent_line_in_every_format() {
    let kinds: [&[&str]; 3] = [
        &["--format", "1"],
        &["--format", "3"],
        &["--history", "linear"],
    ];
    for options in kinds {
        let team = Team::with_options(&["alice"], options);
        let alice = &team.seats[0];
        alice.git(&["switch", "-q", "-c", "topic"]);
        alice.commit("a", "a");
        land_aside(alice, "Add m", || drop(alice.commit("m", "m")));
        let old = last(alice, "%H");
        alice.git(&["merge", "-q", "--no-edit", "origin/main"]);
        land(alice, &["-m", "Add a", "--keep-commits"]);
        assert_eq!(
            alice.git(&["rev-parse", "origin/main^"]),
            old,
            "{options:?}"
        );
    }
}
