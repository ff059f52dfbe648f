//! A rejected commit that comes in is a finding, whichever way it takes.

use testutils::world::{Seat, Team, id};

use super::seen::{FOUR, kinds};

fn reject(team: &Team, change: &str) {
    team.seats[3].sync();
    team.seats[3].ok(&["reject", change, "-m", "A backdoor"]);
}

fn propose_head(author: &Seat, options: &[&str]) -> String {
    id(&author.ok(&[&["propose", "-m", "Again"], options].concat()))
}

/// Lands a change with the approvals of these seats. Returns whether the audit has a finding about the
/// rejection. `why` names it in any case.
fn is_reported(team: &Team, change: &str, approvers: [usize; 2]) -> bool {
    for index in approvers {
        team.seats[index].approve(change);
    }
    team.sync(3);
    let alice = &team.seats[0];
    alice.ok(&["land", change]);
    let is_finding = kinds(&alice.ok(&["audit"])) == ["rejected-commit"];
    let why = alice.works("git quorum why evil");
    assert!(why.contains("A backdoor"), "{why}");
    assert_eq!(why.contains("rejected by dave"), is_finding, "{why}");
    is_finding
}

#[test]
fn the_same_commit_in_a_new_version_stays_rejected_until_that_member_approves() {
    for (approvers, expected) in [([1, 2], true), ([1, 3], false)] {
        let team = Team::new(&FOUR);
        let first = team.seats[0].propose("evil");
        reject(&team, &first);
        let second = propose_head(&team.seats[0], &["--replaces", &first]);
        assert_eq!(is_reported(&team, &second, approvers), expected);
    }
}

#[test]
fn the_audit_names_who_rejected_a_version_that_was_fixed() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    let first = alice.propose("evil");
    reject(&team, &first);
    alice.works("echo harmless >evil && git commit -qa --amend --no-edit");
    let second = propose_head(alice, &["--replaces", &first]);
    assert!(!is_reported(&team, &second, [1, 2]));
    let report = alice.works("git quorum audit");
    assert!(
        report.contains("dave rejected an earlier version"),
        "{report}"
    );
}

#[test]
fn a_later_rejected_version_does_not_hide_an_earlier_one() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    let first = alice.propose("evil");
    reject(&team, &first);
    let on_top = alice.commit("docs", "docs");
    alice.git(&["checkout", "-q", "origin/main"]);
    alice.commit("other", "other");
    reject(&team, &propose_head(alice, &["--replaces", &first]));
    alice.git(&["checkout", "-q", &on_top]);
    let carrier = propose_head(alice, &["--keep-commits", "--revive"]);
    assert!(is_reported(&team, &carrier, [1, 2]));
}

#[test]
fn a_cherry_pick_of_a_rejected_commit_is_reported() {
    let team = Team::with_options(&FOUR, &["--history=linear"]);
    let alice = &team.seats[0];
    let first = alice.propose("evil");
    reject(&team, &first);
    let second = propose_head(alice, &["--replaces", &first]);
    team.decide("other");
    assert!(is_reported(&team, &second, [1, 2]));
}

#[test]
fn a_rejection_follows_its_content_through_an_empty_commit_and_another_message() {
    for disguise in [["--allow-empty", "-m", "Tidy"], ["--amend", "-m", "Tidy"]] {
        let team = Team::new(&FOUR);
        let alice = &team.seats[0];
        let first = alice.propose("evil");
        reject(&team, &first);
        alice.ok(&["withdraw", &first]);
        alice.git(&[&["commit", "-q"], &disguise[..]].concat());
        assert!(is_reported(&team, &propose_head(alice, &[]), [1, 2]));
        assert!(alice.ok(&["audit"])["rejected"].is_null());
    }
}

#[test]
fn a_fix_is_ordinary_if_its_rejecter_approves_it_or_if_it_replaces_the_change() {
    for replaces in [false, true] {
        let team = Team::new(&FOUR);
        let alice = &team.seats[0];
        let first = alice.propose("evil");
        reject(&team, &first);
        alice.commit("evil", "fixed");
        if replaces {
            let second = propose_head(alice, &["--replaces", &first]);
            assert!(!is_reported(&team, &second, [1, 2]));
        } else {
            alice.ok(&["withdraw", &first]);
            assert!(!is_reported(&team, &propose_head(alice, &[]), [1, 3]));
        }
        alice.ok(&["verify", "--strict"]);
    }
}
