//! The long stories that go with `tests/program/e2e/values.rs`.

use serde_json::json;
use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Lets all members approve a proposal of the first one, until all know that it is decided.
fn decide(team: &Team, proposal: &str) {
    for seat in &team.seats[1..] {
        seat.approve(proposal);
    }
    team.settle(proposal);
}

fn main_on_server(team: &Team) -> String {
    team.world.git(&team.server, &["rev-parse", "main"])
}

/// The member may propose a value again that it has withdrawn, or under another title.
#[test]
fn a_proposal_is_made_anew_after_a_withdrawal_and_under_another_title() {
    let team = Team::with_seats(&FOUR, 1);
    let alice: &Seat = &team.seats[0];
    let first = alice.propose("first");
    let propose = |title: &str| {
        let proposed = alice.ok(&["propose", "-m", title]);
        (id(&proposed), proposed["existing"] == json!(true))
    };
    assert_eq!(propose("first"), (first.clone(), true));
    let (other, existing) = propose("another title");
    assert!(!existing && other != first);
    assert_eq!(alice.state(&first), "withdrawn");
    alice.ok(&["withdraw", &other]);
    let (again, existing) = propose("first");
    assert!(!existing && again != first);
    assert_eq!(alice.state(&again), "open");
    assert_eq!(propose("first"), (again.clone(), true));
    let rival = id(&alice.ok(&["propose", "--new", "-m", "a rival"]));
    assert_ne!(rival, again);
    assert_eq!(alice.state(&rival), "open");
    assert_eq!(alice.state(&again), "open");
}

#[test]
fn another_title_revises_a_kept_commit_that_lands_as_it_is() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    let first = alice.propose("first");
    let revised = alice.ok(&["propose", "--keep-commits", "-m", "better"]);
    assert_eq!(revised["proposal"]["title"], "better");
    assert_eq!(alice.state(&first), "withdrawn");
}

#[test]
fn another_title_for_the_lower_part_of_a_branch_revises_its_change() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    let lower = alice.propose("lower");
    alice.commit("upper", "upper\n");
    alice.ok(&["propose"]);
    let revised = alice.ok(&["propose", "HEAD~", "-m", "better"]);
    assert_eq!(revised["proposal"]["title"], "better");
    assert_eq!(alice.state(&lower), "withdrawn");
}

#[test]
fn a_rewrite_lands_although_it_leaves_commits_behind() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let alice = &team.seats[0];
    alice.git(&["fetch", "-q", "origin"]);
    let anew = alice.git(&["commit-tree", "-m", "anew", "origin/main^{tree}"]);
    alice.no(4, "NOT_DESCENDANT", &["propose", &anew, "-m", "anew"]);
    let proposed = alice.ok(&["propose", &anew, "--rewrite", "-m", "anew"]);
    decide(&team, &id(&proposed));
    assert_ne!(main_on_server(&team), anew);
    assert_eq!(alice.ok(&["land"])["landed"][0]["to"], json!(anew));
    assert_eq!(main_on_server(&team), anew);
    team.seats[1].sync();
    team.seats[1].verify();
}

/// Somebody moves main by force before a decision has landed. Then the decision can never land, and
/// the next proposal starts from where main is.
#[test]
fn a_proposal_does_not_build_on_a_decision_that_can_never_land() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let alice = &team.seats[0];
    let lost = alice.propose("lost");
    decide(&team, &lost);
    let aside = alice.git(&["commit-tree", "-m", "aside", "origin/main^{tree}"]);
    alice.git(&[
        "push",
        "-q",
        "-f",
        "origin",
        &format!("{aside}:refs/heads/main"),
    ]);
    alice.no(6, "CANNOT_LAND", &["land", &lost]);
    let stuck = alice.no(6, "CANNOT_LAND", &["land"]);
    assert_eq!(stuck["data"]["stuck"][0]["value"], json!(aside), "{stuck}");

    let next = alice.propose_ratifying("next");
    let shown = alice.ok(&["show", &next]);
    assert_eq!(shown["proposal"]["from"], json!(aside), "{shown}");
    decide(&team, &next);
    // This decision can land, so the next proposal builds on it even before it has landed.
    let decided = alice.git(&["rev-parse", "HEAD"]);
    alice.commit("later", "later");
    let later = alice.ok(&["propose", "-m", "later"]);
    assert_eq!(later["proposal"]["from"], json!(decided));
    alice.ok(&["land"]);
    assert_eq!(main_on_server(&team), decided);
}

#[test]
fn an_undecided_move_is_ratified_only_if_the_proposal_asks_for_it() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let first = alice.propose("first");
    decide(&team, &first);
    alice.ok(&["land", &first]);
    let decided = alice.git(&["rev-parse", "HEAD"]);
    let forced = alice.commit("forced", "forced");
    alice.no(2, "BAD_INPUT", &["propose", "-m", "forced", "--ratify"]);
    // The server has no gate, so anybody can push to main.
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    let proposal = alice.propose_ratifying("on top");
    bob.sync();
    let accepts = &bob.ok(&["status", &proposal])["proposal"]["accepts"];
    assert_eq!(accepts["decided"], json!(decided));
    assert_eq!(accepts["found"], json!(forced));
}
