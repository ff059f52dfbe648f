//! Tests members that share a clone, each in a working tree of its own.

use serde_json::{Value, json};
use testutils::world::{Seat, Team};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Adds a working tree to a clone, and lets a member join there.
fn beside(seat: &Seat, member: &str) -> Seat {
    let path = seat.world.path(&format!("tree-{member}"));
    seat.git(&["worktree", "add", "-q", "--detach", path.to_str().unwrap()]);
    let tree = seat.at(path);
    tree.join(member);
    tree
}

fn proposer(seat: &Seat, title: &str) -> Value {
    let proposal = seat.propose(title);
    seat.ok(&["show", &proposal])["proposal"]["proposer"].clone()
}

#[test]
fn each_working_tree_signs_as_its_own_member() {
    for extension in ["false", "true"] {
        let team = Team::with_seats(&FOUR, 1);
        let alice = &team.seats[0];
        alice.git(&["config", "extensions.worktreeConfig", extension]);
        let [bob, carol] = ["bob", "carol"].map(|member| beside(alice, member));
        for (seat, member) in [(alice, "alice"), (&bob, "bob"), (&carol, "carol")] {
            assert_eq!(seat.git(&["config", "quorum.member"]), member);
            assert_eq!(seat.ok(&["status"])["member"], member);
            assert_eq!(proposer(seat, member), member, "extension: {extension}");
        }
        // Joining again in one of them changes no other one.
        alice.join("dave");
        assert_eq!(proposer(alice, "x"), "dave");
        assert_eq!(proposer(&bob, "y"), "bob");
    }
}

#[test]
fn a_working_tree_without_a_member_of_its_own_signs_as_the_member_of_the_clone() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    alice.git(&["worktree", "add", "-q", "--detach", "../more"]);
    let more = alice.at(alice.world.path("more"));
    assert_eq!(proposer(&more, "x"), "alice");
}

#[test]
fn a_working_tree_that_is_added_from_a_members_has_that_member() {
    let team = Team::with_seats(&FOUR, 1);
    let bob = beside(&team.seats[0], "bob");
    bob.git(&["worktree", "add", "-q", "--detach", "../task"]);
    assert_eq!(proposer(&bob.at(bob.world.path("task")), "x"), "bob");
}

#[test]
fn members_of_one_clone_decide_at_the_same_time() {
    let team = Team::with_seats(&FOUR, 1);
    team.patience("50ms");
    let alice = &team.seats[0];
    let [bob, carol] = ["bob", "carol"].map(|member| beside(alice, member));
    let proposal = alice.propose("x");
    let seats = [alice, &bob, &carol];
    std::thread::scope(|scope| {
        for seat in seats {
            scope.spawn(|| seat.run(&["approve", &proposal, "-m", "fine"]));
        }
    });
    for _ in 0..20 {
        if alice.state(&proposal) != "open" && alice.state(&proposal) != "approved" {
            break;
        }
        std::thread::scope(|scope| {
            for seat in seats {
                scope.spawn(|| seat.run(&["sync"]));
            }
        });
    }
    assert_eq!(alice.state(&proposal), "decided");
    assert_eq!(alice.ok(&["faults"])["faults"]["shown"], json!([]));
}

#[test]
fn no_branch_lands_under_another_working_tree() {
    let team = Team::with_seats(&["alice"], 1);
    let alice = &team.seats[0];
    alice.git(&["config", "quorum.patience", "50ms"]);
    let proposal = alice.propose("x");
    alice.git(&["branch", "-q", "-f", "main", "origin/main"]);
    alice.git(&["worktree", "add", "-q", "../holder", "main"]);
    let refused = alice.no(6, "CHECKED_OUT", &["land", &proposal, "--local"]);
    let holder = alice.world.path("holder");
    let advice = refused["hint"].as_str().unwrap();
    let expected = format!("git -C {} merge --ff-only", holder.display());
    assert!(advice.starts_with(&expected), "{advice}");
    // Git keeps the branch for a working tree whose directory somebody deleted.
    std::fs::remove_dir_all(holder).unwrap();
    let refused = alice.no(6, "CHECKED_OUT", &["land", &proposal, "--local"]);
    assert_eq!(refused["next"], "git worktree prune", "{refused}");
    alice.git(&["worktree", "prune"]);
    alice.ok(&["land", &proposal, "--local"]);
}
