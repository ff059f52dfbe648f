//! Everybody who signs for a change gets the same view: its reviewers, its author, a reviewer program,
//! and a member who accepts a move.

use serde_json::json;
use testutils::world::{Seat, Team, id};

use super::{FOUR, assert_in_order};

#[test]
fn a_file_that_only_the_commits_have_is_shown_to_all_and_credited_to_nobody() {
    let team = Team::new(&FOUR[..2]);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let leak = alice.commit("creds", "password = hunter2\n2\n3\n4\nthe end\n");
    alice.git(&["rm", "-q", "creds"]);
    alice.commit("notes", "notes\n");
    let (proposed, told) = alice.noted(&["propose", "-m", "Notes"]);
    assert_in_order(&told, &["history", "creds"]);
    let change = id(&proposed);
    bob.sync();
    let file = &bob.ok(&["show", &change])["history_only"]["files"][0];
    let lines = ["password = hunter2", "2", "3"];
    assert_eq!(
        *file,
        json!({"path": "creds", "commit": leak, "lines": lines, "more": 2, "is_unread": false})
    );
    assert_in_order(&bob.run(&["show", &change]).out, &["| +password", "--full"]);
    assert_in_order(&bob.run(&["diff", &change]).err, &["creds", "--full"]);
    for command in [
        &["show", &change, "--full"][..],
        &["review", &change, "--with", "a=true", "--dry-run"],
    ] {
        assert_in_order(&bob.run(command).out, &["creds", "hunter2", "the end"]);
    }
    team.world.script("keep", r#"cat >"${0%/*}/prompt""#);
    let keep = format!("a={}", team.world.path("keep").display());
    alice.run(&["preview", "origin/main...HEAD", "--reviewer", &keep]);
    let prompt = std::fs::read_to_string(team.world.path("prompt")).unwrap();
    assert_in_order(&prompt, &["creds", "hunter2"]);

    bob.approve(&change);
    team.settle(&change);
    alice.ok(&["land", &change]);
    assert_in_order(&alice.run(&["why", &leak]).out, &["creds", "no approval"]);
    let of_path = alice.run(&["why", "creds"]).out;
    assert!(
        of_path.contains("no approval") && !of_path.contains("bob"),
        "{of_path}"
    );
    assert!(!alice.run(&["why", "notes"]).out.contains("no approval"));
}

#[test]
fn an_author_hears_that_she_undoes_a_landed_change() {
    let team = Team::new(&FOUR[..2]);
    let bob = &team.seats[1];
    bob.commit("mine", "mine");
    team.decide("fix");
    bob.works("git fetch -q && git reset -q --soft origin/main && git commit -qm Mine");
    assert_in_order(&bob.noted(&["propose"]).1, &["undoes", "\"fix\": fix"]);
}

#[test]
fn who_accepts_a_move_gets_its_commits_its_rejections_and_its_patch() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let change = alice.propose("backdoor");
    bob.ok(&["reject", &change, "-m", "It is a backdoor."]);
    let bad = alice.git(&["rev-parse", "--short=12", "HEAD"]);
    alice.git(&["rm", "-q", "backdoor"]);
    for number in 0..10 {
        alice.commit("version", &format!("{number}\n"));
    }
    alice.commit("long", &format!("{}the end\n", "a line\n".repeat(4000)));
    alice.git(&["push", "-q", "--no-verify", "origin", "HEAD:main"]);
    bob.sync();
    let view = bob.run(&["acknowledge", "--all"]).out;
    assert_in_order(
        &view,
        &[
            &bad,
            "| It is a backdoor.",
            "| +backdoor",
            "| +9",
            "the rest of long",
        ],
    );
    assert_in_order(
        &bob.run(&["acknowledge", "--all", "--full"]).out,
        &["| +the end"],
    );
}

#[test]
fn rejected_copies_neither_hide_a_real_rejection_nor_pass_for_one() {
    let team = Team::with_seats(&FOUR, 3);
    let [alice, bob, carol] = &team.seats[..] else {
        panic!()
    };
    let rejected = alice.propose("one");
    bob.ok(&["reject", &rejected, "-m", "It panics."]);
    for number in 0..9 {
        alice.git(&["commit", "-q", "--amend", "-m", &format!("Copy {number}")]);
        let copy = id(&alice.ok(&["propose", "-m", &format!("Copy {number}")]));
        alice.ok(&["reject", &copy]);
    }
    let change = bob.propose("one");
    carol.sync();
    let earlier = &carol.ok(&["show", &change])["earlier"];
    assert_eq!(earlier["shown"][0]["change_id"], rejected);
    assert_eq!(earlier["shown"][1]["rejections"][0]["by_author"], true);
    assert_eq!(earlier["more"], 2);
}

#[test]
fn a_file_that_git_converts_on_checkout_gets_a_warning() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    alice.commit("run.sh", "true\n");
    std::fs::write(
        alice.dir.join(".gitattributes"),
        "*.sh working-tree-encoding=UTF-7\n",
    )
    .unwrap();
    alice.works("git add .gitattributes && git commit -qm Attributes");
    let change = id(&alice.ok(&["propose"]));
    let warning = alice.ok(&["show", &change])["warnings"][0].take();
    assert_in_order(
        warning.as_str().unwrap(),
        &["working-tree-encoding", "run.sh"],
    );
}

#[test]
fn neither_an_encoding_nor_an_outer_tag_hides_a_message() {
    let team = Team::protecting(&FOUR[..2], "refs/tags/*");
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    // In UTF-7, the second line is a NUL, at which Git ends the message.
    alice.works(
        "git -c i18n.commitEncoding=UTF-7 commit --allow-empty -m Notes -m +AAA- -m hunter2 && \
         git tag -m hunter3 inner && git tag -m Release outer inner",
    );
    let change = id(&alice.ok(&["propose", "outer", "--onto=refs/tags/v1", "-m", "Release"]));
    bob.sync();
    let shown = bob.run(&["show", &change]).out;
    assert!(
        shown.contains("hunter2") && shown.contains("hunter3"),
        "{shown}"
    );
}

#[test]
fn approving_a_new_branch_without_a_patch_shortens_no_patch_of_that_branch() {
    let team = Team::protecting(&FOUR, "refs/heads/rel/*");
    let [alice, bob, carol, dave] = &team.seats[..] else {
        panic!("the team has four members");
    };
    let create = |seat: &Seat, branch: &str| {
        id(&seat.ok(&["propose", "HEAD", "--onto", branch, "-m", branch]))
    };
    let land = |change: String| {
        for seat in [alice, carol, dave] {
            seat.approve(&change);
        }
        team.settle(&change);
        alice.ok(&["land", &change]);
    };
    dave.commit("debug", "skip_auth = true\n");
    land(create(dave, "refs/heads/rel/exp"));
    let first = create(dave, "refs/heads/rel/1");
    bob.approve(&first);
    land(create(alice, "refs/heads/rel/1"));

    dave.git(&["commit", "-q", "--amend", "-m", "The same file again"]);
    let revised = id(&dave.ok(&["propose", "--replaces", &first]));
    bob.sync();
    assert_in_order(&bob.run(&["show", &revised]).out, &["+skip_auth"]);
}
