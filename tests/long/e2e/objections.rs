//! Tests objections, overrulings and overrides, as members type them.

use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

fn status(seat: &Seat, change: &str) -> Value {
    seat.ok(&["status", change])["proposal"].take()
}

fn tasks(seat: &Seat) -> Vec<Value> {
    seat.sync();
    let tasks = seat.ok(&["next"])["tasks"]["shown"].take();
    tasks
        .as_array()
        .unwrap()
        .iter()
        .map(|task| json!([task["kind"], task["reason"]]))
        .collect()
}

#[test]
fn one_objection_stops_a_change_until_more_than_f_others_overrule_it() {
    let team = Team::with_options(&FOUR, &["--objections"]);
    let [alice, bob, carol, dave] = [0, 1, 2, 3].map(|n| &team.seats[n]);
    let change = alice.propose("sum");
    bob.approve(&change);
    dave.ok(&["reject", &change, "-m", "It is off by one."]);

    let shown = carol.no(6, "OBJECTED", &["approve", &change]);
    assert!(
        shown["message"].to_string().contains("off by one"),
        "{shown}"
    );
    assert!(
        shown["hint"].to_string().contains("--overrule dave"),
        "{shown}"
    );
    assert_eq!(status(carol, &change)["approvals"], json!(["alice", "bob"]));
    assert_eq!(shown["next"], format!("git quorum show {}", &change[..12]));
    carol.no(2, "USAGE", &["approve", &change, "--overrule", "dave"]);

    let overrule = [
        "approve",
        &change,
        "--overrule",
        "dave",
        "-m",
        "It counts from 0.",
    ];
    carol.ok(&overrule);
    alice.no(6, "WOULD_NOT_COUNT", &overrule);
    alice.no(6, "NOT_DECIDED", &["wait", &change]);
    assert_eq!(tasks(bob), [json!(["review", "dave: It is off by one."])]);
    assert_eq!(tasks(carol), [] as [Value; 0]);
    let stopped = status(carol, &change);
    assert_eq!(stopped["approvals"], json!(["alice", "bob", "carol"]));
    assert_eq!(
        [&stopped["state"], &stopped["blocker"]],
        ["open", "objection"]
    );
    assert_eq!(stopped["objections"][0]["may_overrule"], json!(["bob"]));

    bob.ok(&overrule);
    dave.ok(&["reject", &change, "-m", "I still think so."]);
    team.settle(&change);
}

#[test]
fn an_objection_passes_to_the_same_change_and_to_a_replacement() {
    let team = Team::with_options(&FOUR[..3], &["--objections"]);
    let [alice, bob, carol] = [0, 1, 2].map(|n| &team.seats[n]);
    let first = alice.propose("sum");
    carol.ok(&["reject", &first, "-m", "A bug."]);
    alice.ok(&["withdraw", &first]);
    let again = id(&alice.ok(&["propose", "-m", "Other words"]));
    bob.no(6, "NOT_SEEN", &["approve", &again]);
    bob.ok(&["show", &again]);
    bob.no(6, "OBJECTED", &["approve", &again]);

    alice.commit("sum", "fixed");
    let revised = id(&alice.ok(&["propose", "--replaces", &again]));
    let waiting = bob.ok(&["approve", &revised])["proposal"].take();
    assert_eq!(
        [&waiting["state"], &waiting["blocker"]],
        ["open", "reviews"]
    );
    assert_eq!(waiting["missing"], json!(["carol"]));
    assert_eq!(tasks(carol)[0][0], "review");
    carol.ok(&["review", &revised, "--abstain"]);
    team.settle(&revised);
}

#[test]
fn an_override_lands_a_rejected_change_that_has_lost_its_slot() {
    let team = Team::with_options(&FOUR[..2], &["--objections", "--override", "bob"]);
    let [alice, bob] = [0, 1].map(|n| &team.seats[n]);
    let urgent = bob.propose("urgent");
    alice.ok(&["reject", &urgent, "-m", "No tests."]);
    team.decide("other");
    assert_eq!(alice.state(&urgent), "rejected");

    let overriding = ["approve", &urgent, "--override", "-m", "The site is down."];
    alice.no(6, "WOULD_NOT_COUNT", &overriding);
    assert_eq!(
        bob.ok(&overriding)["proposal"]["overridden_by"],
        json!(["bob"])
    );
    team.settle(&urgent);
    assert!(["decided", "landed"].contains(&alice.state(&urgent).as_str()));
}

#[test]
fn nobody_overrules_a_holder_of_override_and_no_override_waives_a_check() {
    let rules = ["--objections", "--override", "carol", "--check", "true"];
    let team = Team::with_options(&FOUR[..3], &rules);
    let [alice, bob, carol] = [0, 1, 2].map(|n| &team.seats[n]);
    let change = alice.propose("sum");
    carol.ok(&["reject", &change, "-m", "Not today."]);
    bob.no(
        6,
        "WOULD_NOT_COUNT",
        &["approve", &change, "--overrule", "carol", "-m", "Today."],
    );
    let overridden = carol.ok(&["approve", &change, "--override", "-m", "Today."]);
    assert_eq!(overridden["proposal"]["blocker"], "checks");

    // A plain approval does not bring back an override that was taken back.
    carol.ok(&["review", &change, "--abstain"]);
    assert_eq!(
        carol.approve(&change)["proposal"]["overridden_by"],
        Value::Null
    );
}

#[test]
fn an_overruling_covers_no_later_finding_and_a_rejected_copy_stops_no_original() {
    let team = Team::with_options(&FOUR[..3], &["--objections", "--check", "true"]);
    let [alice, bob, carol] = [0, 1, 2].map(|n| &team.seats[n]);
    let first = alice.propose("sum");
    carol.ok(&["reject", &first, "-m", "A typo."]);
    alice.commit("sum", "revised");
    let revised = id(&alice.ok(&["propose", "--replaces", &first]));
    bob.sync();
    bob.ok(&["show", &revised]);
    let overruled = bob.ok(&[
        "approve",
        &revised,
        "--overrule",
        "carol",
        "-m",
        "She is away.",
    ]);
    assert_eq!(overruled["proposal"]["blocker"], "checks");
    let rejected = carol.ok(&["reject", &revised, "-m", "A bug."]);
    assert_eq!(rejected["proposal"]["blocker"], "objection");

    let original = alice.propose("other");
    carol.approve(&original);
    let copy = bob.propose("other");
    carol.ok(&["reject", &copy, "-m", "A duplicate."]);
    assert_eq!(status(carol, &original)["blocker"], "checks");
}
