//! The last word counts (`ledger-spec/duties.md`): a tool votes only for what members
//! still approve.

use git_quorum_core::charter::{Charter, Condition, Holders};
use git_quorum_core::consensus::{ConditionKind, DueVote, Patience, State};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{CheckReport, Round, Statement, Verdict, Withdraw};
#[cfg(debug_assertions)]
use git_quorum_core::mutation::Mutation;

use testutils::lab::*;

use crate::scenes::{FOUR, due, precommits, prevotes, proposed};

/// Returns the vote that is due for a member at once.
fn vote(lab: &Lab, member: &str) -> Option<DueVote> {
    due(lab, member, &Patience::default()).vote
}

fn prevote_for(p: EntryId) -> Option<DueVote> {
    Some(DueVote::Prevote(p, Round::FIRST))
}

fn reject(lab: &mut Lab, member: &str, p: EntryId) {
    lab.say(member, vec![review(p, Verdict::Reject)]);
}

#[test]
fn a_tool_does_not_vote_for_a_proposal_that_lost_an_approval() {
    for against in [Verdict::Reject, Verdict::Abstain] {
        let (mut lab, p) = proposed();
        lab.approvals(&["a", "b", "c"], p);
        assert_eq!(vote(&lab, "d"), prevote_for(p));
        lab.say("c", vec![review(p, against)]);
        for member in FOUR {
            assert_eq!(vote(&lab, member), None, "{member} after {against:?}");
        }
        assert_eq!(lab.tally.state(p), Some(State::Open));
        let report = lab.tally.report(p).unwrap();
        assert_eq!(report.approvals, [name("a"), name("b")].into());
        assert_eq!(report.conditions[0].taken_back, [name("c")].into());
        assert_eq!(report.missing, [name("c"), name("d")].into());
        // Another member can take the place of c.
        lab.approvals(&["d"], p);
        assert_eq!(vote(&lab, "a"), prevote_for(p));
    }
}

#[test]
#[cfg(debug_assertions)]
fn without_the_rule_a_tool_votes_for_what_its_own_member_rejects() {
    let (mut lab, p) = proposed();
    lab.approvals(&["a", "b", "c"], p);
    reject(&mut lab, "c", p);
    assert_eq!(vote(&lab, "c"), None);
    let _active = Mutation::StandingApprovals.activate();
    assert_eq!(vote(&lab, "c"), prevote_for(p));
}

#[test]
fn a_newer_approval_answers_a_rejection_once() {
    let (mut lab, p) = proposed();
    lab.approvals(&["a", "b", "c"], p);
    reject(&mut lab, "c", p);
    lab.approvals(&["c"], p);
    assert_eq!(vote(&lab, "a"), prevote_for(p));
    reject(&mut lab, "c", p);
    lab.approvals(&["c"], p);
    assert_eq!(vote(&lab, "a"), None, "the second taking-back is final");
    let report = lab.tally.report(p).unwrap();
    assert_eq!(report.missing, [name("d")].into(), "c cannot help any more");
}

/// The member works on two machines that do not know of each other. The approval has the higher
/// sequence number, but it does not answer the rejection.
#[test]
fn an_approval_on_another_machine_does_not_answer_a_rejection() {
    let (mut lab, p) = proposed();
    lab.approvals(&["a", "b"], p);
    let before = lab.tip("b");
    let first = lab.entry("c", lab.ledger, &[lab.ledger, before], vec![approve(p)]);
    let parents = [lab.ledger, before];
    lab.entry("c", lab.ledger, &parents, vec![review(p, Verdict::Reject)]);
    lab.entry("c", lab.ledger, &[first], vec![approve(p)]);
    assert_eq!(vote(&lab, "a"), None);
    lab.say("c", vec![approve(p)]);
    assert_eq!(vote(&lab, "a"), prevote_for(p), "c knows its rejection now");
}

/// A faulty author withdraws again, on another branch. The approvals know one withdrawal.
#[test]
fn a_second_withdrawal_takes_nothing_back() {
    let (mut lab, p) = proposed();
    let start = lab.tip("a");
    let withdraw = Statement::Withdraw(Withdraw { proposal: p });
    lab.say("a", vec![withdraw.clone()]);
    lab.approvals(&["b", "c", "d"], p);
    assert_eq!(vote(&lab, "b"), prevote_for(p));
    lab.entry("a", lab.ledger, &[start], vec![withdraw]);
    assert_eq!(vote(&lab, "b"), prevote_for(p));
}

#[test]
fn a_rejection_before_the_first_approval_takes_nothing_back() {
    let (mut lab, p) = proposed();
    for _ in 0..2 {
        reject(&mut lab, "c", p);
    }
    lab.approvals(&["a", "b", "c"], p);
    reject(&mut lab, "c", p);
    lab.approvals(&["c"], p);
    assert_eq!(vote(&lab, "a"), prevote_for(p));
}

/// More than f members have prevoted the proposal before all of them rejected it. One more liar
/// must not decide it.
#[test]
fn prevotes_do_not_replace_approvals_that_were_taken_back() {
    let (mut lab, p) = proposed();
    lab.approvals(&["a", "b", "d"], p);
    prevotes(&mut lab, &["a", "d"], p, 0);
    for member in ["a", "b", "c"] {
        reject(&mut lab, member, p);
    }
    assert_eq!(vote(&lab, "b"), None);
    assert_eq!(vote(&lab, "c"), None);
    assert_eq!(lab.tally.state(p), Some(State::Rejected));
}

/// After a prevote quorum somebody may have decided already.
#[test]
fn a_rejection_after_a_prevote_quorum_comes_too_late() {
    let (mut lab, p) = proposed();
    lab.approvals(&["a", "b", "c"], p);
    prevotes(&mut lab, &["a", "b", "c"], p, 0);
    reject(&mut lab, "c", p);
    assert_eq!(lab.tally.state(p), Some(State::Approved));
    assert_eq!(vote(&lab, "d"), Some(DueVote::Precommit(p, Round::FIRST)));
    precommits(&mut lab, &["a", "b", "d"], p, 0);
    let report = lab.tally.report(p).unwrap();
    assert_eq!(report.state, State::Decided);
    assert_eq!(
        report.approvals,
        [name("a"), name("b"), name("c")].into(),
        "the decision keeps the approvals that made it"
    );
}

/// The author replaced the proposal. Approvals that do not know this do not revive it.
#[test]
fn a_withdrawal_takes_back_the_approvals_that_do_not_know_it() {
    let (mut lab, p) = proposed();
    lab.approvals(&["a", "b", "c", "d"], p);
    assert_eq!(vote(&lab, "d"), prevote_for(p));
    let before = [lab.tip("b"), lab.tip("c"), lab.tip("d")];
    lab.say("a", vec![Statement::Withdraw(Withdraw { proposal: p })]);
    let late = lab.above("b", &before);
    lab.entry("b", lab.ledger, &late, vec![approve(p)]);
    for member in FOUR {
        assert_eq!(vote(&lab, member), None, "{member}");
    }
    assert_eq!(lab.tally.state(p), Some(State::Withdrawn));
    // Members that want the change all the same approve it again.
    lab.approvals(&["b", "c", "d"], p);
    assert_eq!(vote(&lab, "d"), prevote_for(p));
}

/// Returns a ledger where `d` reports on the check `tests`. Three members have approved a change
/// that touches the check.
fn checked() -> (Lab, EntryId) {
    let four = charter(&FOUR);
    let mut rules = four.rules().clone();
    rules.checks.push(Condition {
        by: Holders::Member(name("d")),
        charter: false,
        count: 1,
        name: name("tests"),
        not_author: false,
        paths: vec![],
        refs: vec![],
    });
    let (members, protected) = (four.members().to_vec(), four.protected().to_vec());
    let charter = Charter::new(members, protected, vec![], rules).unwrap();
    let mut lab = Lab::found("a", charter);
    let p = lab.say("a", vec![propose_touching(lab.ledger, 1, &["tests"])]);
    lab.approvals(&["a", "b", "c"], p);
    (lab, p)
}

fn report(lab: &mut Lab, p: EntryId, passed: bool) {
    let report = CheckReport {
        evidence: vec![],
        log: None,
        name: name("tests"),
        passed,
        proposal: p,
        text: String::new(),
    };
    lab.say("d", vec![Statement::Check(report)]);
}

#[test]
fn the_last_report_on_a_check_counts_until_the_second_failure_after_a_pass() {
    let (mut lab, p) = checked();
    report(&mut lab, p, false);
    assert_eq!(vote(&lab, "a"), None);
    for _ in 0..2 {
        report(&mut lab, p, true);
        assert_eq!(vote(&lab, "a"), prevote_for(p));
        report(&mut lab, p, false);
        assert_eq!(vote(&lab, "a"), None);
    }
    report(&mut lab, p, true);
    assert_eq!(vote(&lab, "a"), None);
    assert_eq!(lab.tally.state(p), Some(State::Rejected));
    let conditions = lab.tally.report(p).unwrap().conditions;
    let check = conditions.iter().find(|c| c.kind == ConditionKind::Check);
    assert_eq!(check.unwrap().taken_back, [name("d")].into());
}

#[test]
fn changes_of_mind_end_although_forks_put_each_before_the_first_approval() {
    let (mut lab, p) = proposed();
    for _ in 0..2 {
        lab.say("c", vec![]);
    }
    lab.approvals(&["a", "b", "c"], p);
    for fork in 1..=4 {
        assert_eq!(vote(&lab, "d"), prevote_for(p), "before fork {fork}");
        lab.time(fork);
        let abstention = lab.entry(
            "c",
            lab.ledger,
            &[lab.ledger, p],
            vec![review(p, Verdict::Abstain)],
        );
        assert_eq!(vote(&lab, "d"), None);
        let tips = lab.tally.dag().tips(&name("c"));
        let parents: Vec<_> = tips
            .iter()
            .map(|tip| lab.tally.dag().entry(*tip).id)
            .collect();
        assert!(parents.contains(&abstention));
        lab.entry("c", lab.ledger, &parents, vec![approve(p)]);
    }
    assert_eq!(vote(&lab, "d"), None);
}
