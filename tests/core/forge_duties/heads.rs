//! Reports on checks, each of which is about one head of a request.

use git_quorum_core::consensus::{State, head_evidence};

use super::*;
use crate::scenes::decide;

/// The proposal's own `to`, and two heads of its request.
const TO: u8 = 1;
const OLD: u8 = 0xc1;
const NEW: u8 = 0xc2;

/// Returns a ledger with an approved proposal that needs two passes of `tests`.
fn approved() -> (Lab, EntryId) {
    let mut lab = team();
    let said = vec![
        propose_touching(lab.ledger, TO, &["tests"]),
        request(1, OTHER_ACCOUNT),
    ];
    let p = lab.say("alice", said);
    lab.approvals(&THREE, p);
    (lab, p)
}

fn report(proposal: EntryId, head: u8, passed: bool) -> Statement {
    let Statement::Check(mut report) = pass_tests(proposal) else {
        panic!()
    };
    report.evidence = vec![head_evidence(commit(head))];
    report.passed = passed;
    report.into()
}

fn is_backed_on(lab: &Lab, p: EntryId, head: u8) -> bool {
    lab.tally.report_on_head(p, commit(head)).unwrap().state == State::Approved
}

#[test]
fn a_clearance_needs_its_checks_again_on_a_new_head() {
    let (mut lab, p) = approved();
    each_says(&mut lab, &["bob", "carol"], &report(p, OLD, true));
    decide(&mut lab, &THREE, p);
    assert!(is_backed_on(&lab, p, OLD));
    let on_new = lab.tally.report_on_head(p, commit(NEW)).unwrap();
    assert_eq!(on_new.state, State::Open);
    assert!(on_new.checks.is_empty());
    each_says(&mut lab, &["bob", "carol"], &report(p, NEW, true));
    assert!(is_backed_on(&lab, p, NEW));
}

#[test]
fn only_the_head_of_a_members_last_report_counts() {
    let (mut lab, p) = approved();
    each_says(&mut lab, &["bob", "carol"], &report(p, OLD, true));
    each_says(&mut lab, &["bob"], &report(p, NEW, true));
    assert!(!is_backed_on(&lab, p, OLD) && !is_backed_on(&lab, p, NEW));
}

#[test]
fn a_report_without_a_head_is_about_the_proposed_commit() {
    let (mut lab, p) = approved();
    each_says(&mut lab, &["bob", "carol"], &pass_tests(p));
    assert!(is_backed_on(&lab, p, TO) && !is_backed_on(&lab, p, OLD));
}

#[test]
fn retractions_count_for_each_head_separately() {
    let (mut lab, p) = approved();
    for passed in [true, false, true, false, true] {
        each_says(&mut lab, &["bob", "carol"], &report(p, OLD, passed));
    }
    assert!(!is_backed_on(&lab, p, OLD), "two retractions are final");
    each_says(&mut lab, &["bob", "carol"], &report(p, NEW, true));
    assert!(is_backed_on(&lab, p, NEW));
}

#[test]
fn a_decision_does_not_back_a_head_after_a_retraction_or_a_withdrawal() {
    let (mut lab, p) = approved();
    each_says(&mut lab, &["bob", "carol"], &report(p, OLD, true));
    decide(&mut lab, &THREE, p);
    for (member, said) in [("bob", report(p, OLD, false)), ("alice", withdraw(p))] {
        let mut later = lab.clone();
        each_says(&mut later, &[member], &said);
        assert!(!is_backed_on(&later, p, OLD), "{said:?}");
    }
}
