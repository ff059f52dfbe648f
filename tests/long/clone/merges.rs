//! A refused merge gives the true state of the merged branch, and a next step that works.

use testutils::fixtures::hints::{FOUR, typed, works};
use testutils::world::{Seat, Team, id};

const NO_HOOKS: &str =
    "-c core.hooksPath=/dev/null -c hook.git-quorum-reference-transaction.enabled=false";

const MERGES: [&str; 7] = [
    "git merge --no-edit topic",
    "git merge --no-ff --no-edit topic",
    "git merge --no-ff --no-verify --no-edit topic",
    "git merge --no-ff --no-commit topic && git commit -m Merge",
    "git merge --squash topic && git commit -m Squash",
    "git pull --no-rebase --no-edit . topic",
    "git pull --no-rebase --no-ff --no-edit . topic",
];

/// A team whose first clone has the hooks, a branch `topic`, and an uncommitted edit on `main`.
fn team(options: &[&str]) -> Team {
    let team = Team::with_options(&FOUR, options);
    let alice = &team.seats[0];
    alice.ok(&["install"]);
    alice.git(&["switch", "-qc", "topic", "main"]);
    alice.commit("one", "one");
    alice.commit("two", "two");
    works(alice, "git switch -q main && echo edit >>readme");
    team
}

fn propose(seat: &Seat) -> String {
    id(&seat.ok(&["propose", "topic", "-m", "Topic"]))
}

fn follow(seat: &Seat, refusal: &str) {
    let next = refusal.lines().find_map(|it| it.strip_prefix("next: "));
    works(seat, next.unwrap_or_else(|| panic!("{refusal}")));
}

/// Each merge ends with `main` at `goal`: at once, or after a refusal for this reason.
fn each_merge(seat: &Seat, merges: &[&str], reason: &str, goal: &str) {
    let start = seat.git(&["rev-parse", "main"]);
    let end = seat.git(&["rev-parse", goal]);
    for merge in merges {
        let (succeeded, text) = typed(seat, merge);
        if !succeeded {
            assert!(text.contains(reason), "{merge}: {text}");
            let counts_approvals = text.contains("of 3 approvals");
            assert!(!(reason.contains("rejected") && counts_approvals), "{text}");
            follow(seat, &text);
        }
        assert_eq!(seat.git(&["rev-parse", "HEAD"]), end, "{merge}: {text}");
        assert_eq!(works(seat, "git status --short"), " M readme\n", "{merge}");
        works(seat, &format!("git {NO_HOOKS} reset --keep {start}"));
    }
}

#[test]
fn each_merge_names_the_state_of_its_branch_on_the_way_to_a_decision() {
    for history in ["merges", "linear"] {
        let team = team(&["--history", history]);
        let alice = &team.seats[0];
        // `way_back.rs` has the commits by hand, whose next step proposes them.
        each_merge(
            alice,
            &[&MERGES[..3], &MERGES[5..]].concat(),
            "[NO_PROPOSAL]",
            "main",
        );
        let proposal = propose(alice);
        each_merge(alice, &MERGES, "it needs approvals", "main");
        team.seats[1].approve(&proposal);
        team.seats[2].approve(&proposal);
        alice.git(&["fetch", "-q"]);
        each_merge(alice, &MERGES, "it needs votes", "main");
        team.sync(3);
        let status = alice.ok(&["status", &proposal]);
        let decided = status["proposal"]["to"].as_str().unwrap();
        each_merge(alice, &MERGES, "is approved and decided", decided);

        let (_, text) = typed(
            alice,
            "git merge --squash topic && touch more && git add more && git commit -m More",
        );
        follow(alice, &text);
        works(
            alice,
            "git cat-file -e $(git rev-parse --branches='refused-*'):more",
        );
    }
}

#[test]
fn each_merge_of_a_rejected_branch_is_refused_as_rejected() {
    for (options, rejecters) in [(&[][..], 2), (&["--objections"], 1)] {
        let team = team(options);
        let alice = &team.seats[0];
        let proposal = propose(alice);
        for seat in &team.seats[1..=rejecters] {
            seat.ok(&["reject", &proposal, "-m", "No"]);
        }
        alice.sync();
        each_merge(alice, &MERGES, "\"Topic\" was rejected by bob", "main");
    }
}

#[test]
fn a_renewed_change_is_recognized_and_its_revert_is_not() {
    let team = team(&[]);
    let alice = &team.seats[0];
    let proposal = propose(alice);
    for change in [team.seats[1].propose("first"), proposal] {
        for seat in &team.seats[2..] {
            seat.approve(&change);
        }
        team.sync(4);
    }
    works(alice, "git quorum land && git fetch");
    each_merge(alice, &MERGES, "is approved and decided", "origin/main");
    works(
        alice,
        "git merge origin/main && git switch -C topic && git rm one two && git commit -m Revert && git switch main",
    );
    each_merge(alice, &MERGES[..3], "[NO_PROPOSAL]", "main");
}
