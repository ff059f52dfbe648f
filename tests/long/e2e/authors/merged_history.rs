//! What linear history does with merges, tags and new branches.

use testutils::world::{Seat, Team};

/// A member that decides alone. `release/1` starts at the first commit, and `main` has gone on.
fn with_release() -> Team {
    let options = "--history linear --protect release/* --protect refs/tags/*";
    let team = Team::with_options(&["alice"], &Vec::from_iter(options.split(' ')));
    team.seats[0].git(&["push", "-q", "origin", "HEAD:refs/heads/release/1"]);
    team.decide("a");
    team
}

/// Lands a new file on `release/1`.
fn fix_release(alice: &Seat, file: &str) {
    alice.works(&format!("git switch -qc {file} origin/release/1"));
    alice.commit(file, "1\n");
    alice.works("git quorum propose --wait --onto release/1 && git fetch -q");
}

fn main_has(alice: &Seat, commit: &str) -> bool {
    let line = format!("git fetch -q && git merge-base --is-ancestor {commit} origin/main");
    alice.sh(&line).code == 0
}

/// Returns the hint of a refusal.
fn stop(alice: &Seat, exit: i32, code: &str, args: &str) -> String {
    alice.no(exit, code, &Vec::from_iter(args.split(' ')))["hint"].to_string()
}

#[test]
fn a_merge_between_protected_branches_keeps_its_commits() {
    let team = with_release();
    let alice = &team.seats[0];
    fix_release(alice, "one");
    alice.works("git quorum propose origin/release/1 --onto main --merge --wait -m Port");
    assert!(main_has(alice, "origin/release/1"));

    fix_release(alice, "two");
    alice.works("git switch -qc port origin/main && git merge -q --no-edit origin/release/1");
    alice.works("git quorum propose --wait");
    assert!(main_has(alice, "origin/release/1"));
}

#[test]
fn her_own_commits_beside_such_a_merge_are_kept_or_squashed_only_if_she_says_so() {
    let team = with_release();
    let alice = &team.seats[0];
    fix_release(alice, "one");
    alice.works("git switch -qc port origin/main && git merge -q --no-edit origin/release/1");
    alice.commit("own", "1\n");
    let hint = stop(alice, 4, "NOT_DESCENDANT", "propose --merge");
    assert!(hint.contains("--keep-commits, or --squash"), "{hint}");
    alice.works("git quorum propose --wait --squash");
    assert!(!main_has(alice, "origin/release/1"));
}

#[test]
fn at_a_merge_of_other_history_she_chooses_to_keep_or_to_squash_it() {
    let team = with_release();
    let alice = &team.seats[0];
    for (name, start, answer) in [
        ("project", "--orphan project", "--keep-commits"),
        ("author", "-c author origin/main", "--squash"),
    ] {
        alice.works(&format!(
            "git switch -q {start} && touch {name} && git add {name} && \
             git commit -qm Theirs --author 'Bo <bo@example.org>' && \
             git switch -qc with-{name} origin/main && \
             git merge -q --no-ff --no-edit --allow-unrelated-histories {name}"
        ));
        let hint = stop(alice, 2, "BAD_INPUT", "propose");
        assert!(hint.contains("--keep-commits") && hint.contains("--squash"));
        alice.ok(&["propose", "--wait", "-m", "Merge", answer]);
        assert_eq!(main_has(alice, name), answer == "--keep-commits");
    }
}

#[test]
fn a_tag_or_a_new_branch_starts_at_a_landed_commit_unless_she_insists() {
    let team = with_release();
    let alice = &team.seats[0];
    alice.works("git switch -q --detach origin/main");
    for name in ["refs/tags/v", "refs/heads/release/v"] {
        alice.commit("draft", name);
        let hint = stop(
            alice,
            2,
            "BAD_INPUT",
            &format!("propose --onto {name}1 -m Cut"),
        );
        assert!(hint.contains("--keep-commits"), "{hint}");
        alice.works(&format!(
            "git quorum propose origin/main~ --onto {name}1 -m Cut --wait && \
             git quorum propose --onto {name}2 -m Draft --keep-commits --wait"
        ));
    }
}

#[test]
fn squash_is_refused_where_commits_land_as_they_are() {
    let team = Team::new(&["alice"]);
    team.seats[0].commit("a", "1\n");
    stop(&team.seats[0], 2, "USAGE", "propose --squash");
}
