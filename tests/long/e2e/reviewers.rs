//! What the ledger shows about reviewers, and spot checks.

use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Returns one measure of each member, by name.
fn measure(report: &Value, field: &str) -> Value {
    let rows = report["reviewers"].as_array().unwrap();
    rows.iter().map(|row| row[field].clone()).collect()
}

/// Lets Bob and Carol approve a proposal of Alice, and lands it.
fn land_without_dave(team: &Team, proposal: &str) {
    team.seats[1].approve(proposal);
    team.seats[2].approve(proposal);
    team.settle(proposal);
    team.seats[0].ok(&["land", proposal]);
}

fn tasks(seat: &Seat) -> Value {
    let next = seat.ok(&["next", "--wait", "--timeout", "0"]);
    let shown = next["tasks"]["shown"].as_array().unwrap().iter();
    shown
        .map(|task| json!([task["kind"], task["title"]]))
        .collect()
}

#[test]
fn a_rejection_counts_against_approvers_only_if_the_author_gave_way_to_it() {
    let team = Team::new(&FOUR);
    let [alice, bob, carol, dave] = &team.seats[..] else {
        panic!()
    };
    let [mended, smeared, repeated] = ["mended", "smeared", "repeated"].map(|t| alice.propose(t));
    for proposal in [&mended, &smeared, &repeated] {
        dave.approve(proposal);
    }
    alice.ok(&["withdraw", &smeared]);
    carol.ok(&["reject", &smeared, "-m", "After the fact."]);
    carol.ok(&["reject", &repeated, "-m", "The author disagrees."]);
    alice.git(&["commit", "-q", "--amend", "-m", "The same files"]);
    alice.ok(&["propose", "--replaces", &repeated]);
    bob.ok(&["reject", &mended, "-m", "Wrong."]);
    alice.commit("mended", "one\ntwo\n");
    alice.ok(&["propose", "--replaces", &mended]);

    let report = alice.ok(&["audit", "--reviewers"]);
    assert_eq!(measure(&report, "member"), json!(FOUR));
    assert_eq!(measure(&report, "own_faulty"), json!([1, 0, 0, 0]));
    assert_eq!(measure(&report, "found"), json!([0, 1, 0, 0]));
    assert_eq!(measure(&report, "missed"), json!([0, 0, 0, 1]));
    assert_eq!(measure(&report, "rejections"), json!([0, 1, 2, 0]));
    assert_eq!(measure(&report, "lines"), json!([null, null, null, 1]));
    let later = alice.ok(&["audit", "--reviewers", "--from", "2999-01-01"]);
    assert_eq!(later["reviewers"], json!([]));
    assert_eq!(alice.ok(&["audit"]).get("reviewers"), None);
}

#[test]
fn a_revert_is_found_by_its_files_or_by_its_words() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    land_without_dave(&team, &alice.propose("exact"));
    alice.git(&["rm", "-q", "exact"]);
    let named = alice.commit("kept", "kept");
    land_without_dave(&team, &id(&alice.ok(&["propose", "-m", "No revert"])));
    let reverted = |count: usize| {
        let report = alice.ok(&["audit", "--reviewers"]);
        assert_eq!(measure(&report, "reverted"), json!([0, count, count]));
    };
    reverted(0);

    alice.commit("kept", "partly");
    let words = format!("Undo\n\nThis reverts commit {named}.");
    alice.git(&["commit", "-q", "--amend", "-m", &words]);
    land_without_dave(&team, &id(&alice.ok(&["propose", "-m", "By words"])));
    reverted(1);
    alice.commit("kept", "kept");
    land_without_dave(&team, &id(&alice.ok(&["propose", "-m", "By files"])));
    reverted(2);
}

#[test]
fn a_drawn_change_is_offered_to_the_member_that_did_not_review_it() {
    let team = Team::new(&FOUR);
    let [alice, bob, _, dave] = &team.seats[..] else {
        panic!()
    };
    let [good, bad] = ["good", "bad"].map(|title| {
        let proposal = alice.propose(title);
        land_without_dave(&team, &proposal);
        proposal
    });
    assert_eq!(tasks(dave), json!([]));
    for seat in [alice, bob] {
        seat.ok(&["spot-checks", "100"]);
        assert_eq!(tasks(seat), json!([]), "the author, or a reviewer");
    }

    // Half of the seeds draw the first change, and they are those that put it first in a sample.
    let mut partial_draws = 0;
    for seed in (0..20).map(|seed| seed.to_string()) {
        let due = &dave.ok(&["spot-checks", "50%", "--seed", &seed])["due"]["shown"];
        if let [drawn] = due.as_array().unwrap().as_slice() {
            let sample = &dave.ok(&["audit", "--sample", "1", "--seed", &seed])["sample"];
            assert_eq!(sample["drawn"], json!([drawn["proposal"]]));
            partial_draws += 1;
        }
    }
    assert!(partial_draws > 0);

    dave.ok(&["spot-checks", "100"]);
    assert_eq!(tasks(dave), json!([["spot-check", "bad"]]));
    assert!(dave.run(&["diff", &bad]).out.contains("--abstain"));
    let (_, advice) = dave.noted(&["reject", &bad, "-m", "It is bad."]);
    assert!(advice.contains("git quorum ask"), "{advice}");
    assert_eq!(tasks(dave), json!([["spot-check", "good"]]));
    let (_, advice) = dave.noted(&["review", &good, "--abstain", "-m", "No fault."]);
    assert!(!advice.contains("too late"), "{advice}");
    assert_eq!(tasks(dave), json!([]));

    let report = dave.ok(&["audit", "--reviewers"]);
    assert_eq!(measure(&report, "spot_checks"), json!([0, 0, 0, 2]));
    assert_eq!(measure(&report, "rejected_later"), json!([0, 1, 1, 0]));
    let game = &dave.ok(&["incentives", "--measured"])["game"];
    // One of two changes was bad, and none of its two reviews found that.
    let measured = [
        &game["bad"],
        &game["players"][0]["finds"],
        &game["spot_checks"],
    ];
    assert_eq!(measured, [0.5, 0.25, 1.0]);

    bob.ok(&["approve", &good, "-m", "A slow review is no spot check."]);
    let report = bob.ok(&["audit", "--reviewers"]);
    assert_eq!(measure(&report, "spot_checks"), json!([0, 0, 0, 2]));

    dave.git(&["config", "quorum.spotChecks", "many"]);
    dave.no(1, "BAD_CONFIG", &["next"]);
    dave.no(2, "USAGE", &["spot-checks", "101"]);
    dave.ok(&["spot-checks", "0"]);
}
