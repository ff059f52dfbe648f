//! An author's situations that need a team's own options, or members who act by hand.

use std::collections::BTreeSet;

use testutils::world::{Seat, Team, id};

use super::desk::{Desk, WAIT, Way};
use super::numbers;

fn team(before: &str, options: &[&str]) -> Desk {
    let desk = Desk::in_team(Way::TeamWithServer, before, options);
    desk.begin("work");
    desk
}

/// Returns a team whose `main` has the file `list`, and whose charter merges no lines.
fn team_with_list() -> Desk {
    team(
        "seq 20 >list; git add .; git commit -qm List; git push -q origin HEAD:main",
        &[],
    )
}

/// Returns a team in which `main` has a commit that `release` lacks. `work` adds a fix to `main`.
fn team_with_release(history: &str) -> Desk {
    let before = "add() { echo 1 >$1; git add .; git commit -qm $1; }
        git switch -qc old; add version; git push -q origin old:release
        git switch -q -; add unreleased; git push -q origin HEAD:main";
    let desk = team(before, &["--protect=main", "--protect=release", history]);
    desk.author.commit("fix", "1\n");
    desk
}

#[test]
fn a_backport_is_led_to_a_cherry_pick_in_both_kinds_of_history() {
    for history in ["--history=merges", "--history=linear"] {
        let desk = team_with_release(history);
        let refusal = desk
            .author
            .no(4, "NOT_DESCENDANT", &["propose", "--onto=release"]);
        let words = "brings 1 commit of main that release lacks";
        assert!(refusal.to_string().contains(words), "{refusal}");
        desk.follow(&refusal);
        desk.judge_as_member();
        let files = desk
            .author
            .git(&["ls-tree", "--name-only", "origin/release"]);
        assert_eq!(files, ".gitignore\nfix\nversion", "{history}");
    }
}

#[test]
fn a_conflict_of_a_commit_that_ends_no_branch_is_resolved_on_a_new_one() {
    let desk = team("true", &[]);
    let commit = desk.author.commit("code", "mine\n");
    desk.author.commit("later", "1\n");
    desk.land_beside("code", "theirs\n");
    let refusal = desk.author.no(4, "MERGE_CONFLICT", &["propose", &commit]);
    assert_eq!(desk.author.sh(refusal["next"].as_str().unwrap()).code, 1);
    let branch = desk.author.git(&["branch", "--show-current"]);
    assert_eq!(branch, format!("revise-{}", &commit[..12]));
}

#[test]
fn only_an_option_is_consent_to_another_branch_and_reviewers_hear_of_it() {
    for (history, consent) in [
        ("--history=merges", "--merge"),
        ("--history=linear", "--squash"),
    ] {
        let desk = team_with_release(history);
        let words = "brings 1 commit of main that release lacks";
        let (proposed, notes) = desk.author.noted(&["propose", "--onto=release", consent]);
        assert!(notes.contains(words), "{notes}");
        let change = id(&proposed);
        let shown = desk.reader().works(&format!("git quorum show {change}"));
        assert!(shown.contains(words), "{shown}");
        desk.author.commit("fix", "2\n");
        desk.author
            .no(4, "NOT_DESCENDANT", &["propose", "--replaces", &change]);
    }
}

#[test]
fn the_wait_for_a_backport_goes_on_after_main_has_its_commit() {
    let before = "git push -q origin HEAD:refs/heads/release";
    let desk = team(before, &["--protect=main", "--protect=release"]);
    desk.author.commit("fix", "1\n");
    let for_main = id(&desk.propose(&["--onto=main"]));
    desk.propose(&["--onto=release"]);
    desk.reader().approve(&for_main);
    desk.vote_and_land();
    assert!(desk.landed("fix").is_some());
    desk.author.no(8, "PENDING", &WAIT);
}

#[test]
fn nothing_is_merged_unasked_with_keep_commits_or_without_carry_over() {
    let desk = team("true", &["--history=merges"]);
    desk.author.commit("mine", "1\n");
    desk.land_beside("theirs", "1\n");
    let refusal = desk
        .author
        .no(4, "NOT_DESCENDANT", &["propose", "--keep-commits"]);
    assert!(!refusal.to_string().contains("--rewrite"), "{refusal}");

    let rules = id(&desk.author.ok(&["charter", "set", "--carry-over=false"]));
    desk.reader().approve(&rules);
    desk.vote_and_land();
    desk.author.no(4, "NOT_DESCENDANT", &["propose"]);
    desk.propose(&["--merge"]);
}

#[test]
fn a_change_that_a_rewrite_has_dropped_is_no_success() {
    let desk = team("true", &[]);
    let start = desk.author.git(&["rev-parse", "HEAD"]);
    desk.author.commit("mine", "1\n");
    desk.land();
    desk.propose(&[&start, "--rewrite", "-m", "Go back"]);
    desk.judge_as_member();
    let refusal = desk.author.no(6, "NOTHING_TO_PROPOSE", &WAIT);
    assert!(refusal.to_string().contains("a rewrite has dropped it"));
    desk.follow(&refusal);
    desk.land();
    assert!(desk.landed("mine").is_some());
}

/// Proposes `list` with these edits, and lets another change of that file land first.
fn overtaken(desk: &Desk, mine: &[(usize, &str)], theirs: &[(usize, &str)]) -> [String; 2] {
    desk.begin("theirs");
    desk.author.commit("list", &numbers(theirs));
    let first = id(&desk.propose(&["-m", "Theirs"]));
    desk.switch("work");
    desk.author.commit("list", &numbers(mine));
    let second = id(&desk.propose(&["-m", "Mine"]));
    desk.reader().approve(&first);
    desk.vote_and_land();
    [first, second]
}

#[test]
fn a_change_whose_edits_came_in_with_another_one_is_finished() {
    let desk = team_with_list();
    let [_, mine] = overtaken(&desk, &[(3, "three")], &[(3, "three"), (18, "other")]);
    assert_eq!(desk.author.state(&mine), "contained");
    assert!(desk.author.ok(&["next"])["tasks"]["shown"][0].is_null());
    assert_eq!(desk.author.run(&WAIT).code, 0);
}

#[test]
fn a_conflict_names_the_other_change_and_the_setting_only_if_that_would_help() {
    for (line, needs_setting) in [(18, true), (3, false)] {
        let desk = team_with_list();
        let [theirs, mine] = overtaken(&desk, &[(3, "three")], &[(line, "other")]);
        let words = format!(
            "conflicts with {} \"Theirs\" by alice, which has landed, in list",
            &theirs[..12]
        );
        for command in [
            "status",
            "next",
            "sync",
            "queue",
            &format!("wait {mine} || true"),
        ] {
            let printed = desk.author.works(&format!("git quorum {command}"));
            assert!(printed.contains(&words), "{command}: {printed}");
        }
        let printed = desk.author.works(&format!("git quorum status {mine}"));
        assert_eq!(
            printed.contains("--merge-lines"),
            needs_setting,
            "{printed}"
        );
    }
}

#[test]
fn the_author_of_a_rejected_change_is_told_how_to_remove_its_commit() {
    let desk = team("true", &[]);
    desk.author.commit("code", "bug\n");
    let change = id(&desk.propose(&[]));
    let command = format!("git quorum withdraw {}", &change[..12]);
    let run = desk.finish();
    assert!(run.err.contains(&command), "{run:?}");
    let held = format!("git ls-remote origin | grep -q proposal/{change}");
    assert_eq!(desk.author.sh(&held).code, 0);
    desk.author.works(&command);
    desk.land_beside("other", "1\n");
    assert_eq!(desk.author.sh(&held).code, 1);
}

#[test]
fn a_team_is_warned_of_all_that_a_guard_would_hold() {
    let before = "git init -q ../lib; git -C ../lib commit -q --allow-empty -m One
        git -c protocol.file.allow=always submodule add -q \"$PWD/../lib\" lib
        git commit -qm Lib; git push -q origin HEAD:main";
    let desk = team(before, &[]);
    desk.author.works(
        "git -c protocol.file.allow=always submodule update -q --init
         git -C lib commit -q --allow-empty -m Two
         ln -s /etc/passwd link; printf '\\0\\1\\0\\1' >tool; git add .; git commit -qm All",
    );
    desk.author.no(2, "BAD_INPUT", &["propose"]);
    let (proposed, notes) = desk.author.noted(&["propose", "--ask-owner"]);
    let shown = desk
        .reader()
        .works(&format!("git quorum show {}", id(&proposed)));
    for words in ["the link link", "the submodule lib", "the binary file tool"] {
        assert!(
            notes.contains(words) && shown.contains(words),
            "{notes}{shown}"
        );
    }
}

#[test]
fn the_open_proposals_of_an_old_key_are_closed_until_the_new_one_takes_them_up() {
    let team = Team::new(&["alice", "bob", "carol", "dave"]);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    let [dropped, same, kept] = ["dropped", "same", "kept"].map(|it| carol.propose(it));
    let rules = id(&carol.ok(&["charter", "protect", "stable"]));
    let key = team.world.key("carol-2");
    let key = format!("{}.pub", key.display());
    let rotation = id(&alice.ok(&["charter", "rotate", "carol", &key]));
    for seat in [bob, dave] {
        seat.sync();
        seat.approve(&rotation);
    }
    for seat in [alice, bob, dave, alice, bob, dave] {
        seat.sync();
    }
    carol.join("carol-2");
    assert_eq!(tasks(bob), [].into());
    assert_eq!(
        tasks(carol),
        [&dropped, &same, &kept, &rules].map(String::clone).into()
    );
    assert!(
        carol
            .works("git quorum next")
            .contains("made with the key of carol")
    );

    carol.ok(&["withdraw", &dropped]);
    carol.ok(&["withdraw", &rules]);
    carol.commit("kept", "fixed");
    let again = id(&carol.ok(&["propose", "--replaces", &kept]));
    // Under her new name, even the same commit is another proposal.
    let commit = carol.ok(&["status", &same])["proposal"]["to"].take();
    let commit = commit.as_str().unwrap();
    let repeated = id(&carol.ok(&["propose", commit, "--merge", "--replaces", &same]));
    assert_eq!(tasks(carol), [].into());
    assert_eq!(tasks(bob), [again, repeated].into());
    assert!(bob.ok(&["status"])["waiting_for_authors"]["shown"][0].is_null());
}

/// Returns the changes that a member has tasks about.
fn tasks(seat: &Seat) -> BTreeSet<String> {
    seat.sync();
    let tasks = seat.ok(&["next", "--all"])["tasks"]["shown"].take();
    let ids = tasks.as_array().unwrap().iter().map(|it| &it["change_id"]);
    ids.map(|it| it.as_str().unwrap().to_owned()).collect()
}
