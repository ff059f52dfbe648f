//! The duties under an approval rule (`ledger-spec/approvals.md`, sections 2 and 4). The vectors cover
//! its verdicts.

use git_quorum_core::charter::Charter;
use git_quorum_core::consensus::{NotASuccessor, State};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{RefProposal, Statement, Succession, Verdict};
use serde_json::{Value, json};
use testutils::lab::*;

use crate::scenes::{decide, propose_charter};
use crate::vectors::approval::{in_version_5, rule};

const VOTERS: [&str; 4] = ["a", "b", "c", "d"];
const QUORUM: [&str; 3] = ["a", "b", "c"];

/// Returns a charter with objections, four voters, and these approvers without a vote.
fn team(approvers: &[&str], changes: Value, charters: Value) -> Charter {
    let mut whole = json!(in_version_5(&charter(&VOTERS)));
    for approver in approvers {
        let mut member = json!(voter(approver));
        member["vote"] = json!(false);
        member["roles"] = json!(["approver"]);
        whole["members"].as_array_mut().unwrap().push(member);
    }
    whole["approval"] = json!({"changes": changes, "charter": charters});
    whole["policy"]["objections"] = json!(true);
    serde_json::from_value(whole).unwrap()
}

fn by_approvers(count: usize, not_author: bool) -> Value {
    rule(json!({"role": "approver"}), count, not_author)
}

/// Returns a ledger in which the author has proposed a change.
fn proposed(charter: Charter, author: &str) -> (Lab, EntryId) {
    let mut lab = Lab::found("a", charter);
    let id = lab.say(author, vec![propose(lab.ledger, 1)]);
    (lab, id)
}

fn reject(lab: &mut Lab, member: &str, id: EntryId) {
    lab.say(member, vec![review(id, Verdict::Reject)]);
}

fn overrule_by(lab: &mut Lab, member: &str, objector: &str, id: EntryId) {
    lab.say(member, vec![approve(id), overrule(objector, id)]);
}

fn objectors(lab: &Lab, id: EntryId) -> Vec<String> {
    let objections = lab.tally.objections(id);
    objections.iter().map(|it| it.member.to_string()).collect()
}

/// Decides a charter in which a member has a new key, and so the name `<member>-2`.
fn replace_key(lab: &mut Lab, charter: &Charter, member: &str) {
    let new = format!("{member}-2");
    let mut whole = json!(charter);
    for item in whole["members"].as_array_mut().unwrap() {
        if item["name"] == member {
            item["name"] = json!(new);
            item["domain"] = json!(new);
            item["key"] = json!(public_key(&new));
        }
    }
    whole["removed"] = json!([{"key": public_key(member), "last": null, "name": member}]);
    let next: Charter = serde_json::from_value(whole).unwrap();
    let id = lab.say("a", vec![propose_charter(lab.ledger, next)]);
    decide(lab, &QUORUM, id);
}

#[test]
fn only_holders_of_the_rule_can_object() {
    let (mut lab, id) = proposed(team(&["x", "y"], by_approvers(1, true), json!(null)), "a");
    reject(&mut lab, "b", id);
    assert!(objectors(&lab, id).is_empty());
    reject(&mut lab, "x", id);
    lab.approvals(&["y"], id);
    assert_eq!(objectors(&lab, id), ["x"]);
    assert_eq!(lab.tally.state(id), Some(State::Open));
}

#[test]
fn an_objection_ends_when_as_many_overrule_it_as_must_approve_or_as_are_left() {
    let by_voters = |count| rule(json!(null), count, true);
    for (approvers, changes, author, objector, overrulers) in [
        (
            &["x", "y", "z"][..],
            by_approvers(1, true),
            "a",
            "x",
            &["y"][..],
        ),
        (
            &["x", "y", "z"],
            by_approvers(2, true),
            "a",
            "x",
            &["y", "z"],
        ),
        (&["x", "y", "z"], by_approvers(2, true), "z", "x", &["y"]),
        (&[], by_voters(1), "a", "b", &["c", "d"]),
        (&[], by_voters(3), "a", "b", &["c", "d"]),
    ] {
        let (mut lab, id) = proposed(team(approvers, changes.clone(), json!(null)), author);
        reject(&mut lab, objector, id);
        overrule_by(&mut lab, author, objector, id);
        for member in overrulers {
            let objections = lab.tally.objections(id);
            assert_eq!(objections[0].needed, Some(overrulers.len()), "{changes}");
            overrule_by(&mut lab, member, objector, id);
        }
        assert!(objectors(&lab, id).is_empty(), "{changes}");
    }
}

#[test]
fn overrulings_from_one_fault_domain_count_once() {
    let apart = team(&["w", "x", "y", "z"], by_approvers(2, true), json!(null));
    let (mut lab, id) = proposed(edited(&apart, "/members/6/domain", json!("x")), "a");
    reject(&mut lab, "w", id);
    for member in ["x", "y", "z"] {
        assert_eq!(objectors(&lab, id), ["w"], "before {member}");
        overrule_by(&mut lab, member, "w", id);
    }
    assert!(objectors(&lab, id).is_empty());
}

#[test]
fn an_author_overrules_an_objection_to_her_charter_but_not_to_her_change() {
    let charter = team(&["x", "y"], by_approvers(1, true), by_approvers(1, false));
    let (mut lab, change) = proposed(charter.clone(), "y");
    let next = lab.say("y", vec![propose_charter(lab.ledger, charter)]);
    for id in [change, next] {
        reject(&mut lab, "x", id);
        assert_eq!(objectors(&lab, id), ["x"]);
        overrule_by(&mut lab, "y", "x", id);
    }
    assert_eq!(objectors(&lab, change), ["x"]);
    assert!(objectors(&lab, next).is_empty());
}

#[test]
fn an_objection_follows_its_member_to_a_new_key() {
    let charter = team(&["x", "y"], by_approvers(1, true), json!(null));
    let (mut lab, id) = proposed(charter.clone(), "a");
    reject(&mut lab, "x", id);
    let mut overruled_before = lab.clone();
    replace_key(&mut lab, &charter, "x");
    assert_eq!(objectors(&lab, id), ["x-2"]);

    let mut answered = lab.clone();
    answered.approvals(&["x-2"], id);
    assert!(objectors(&answered, id).is_empty());
    overrule_by(&mut lab, "y", "x-2", id);
    assert!(objectors(&lab, id).is_empty());
    overrule_by(&mut overruled_before, "y", "x", id);
    replace_key(&mut overruled_before, &charter, "x");
    assert!(objectors(&overruled_before, id).is_empty());
}

#[test]
fn under_the_quorum_an_objection_ends_with_its_key() {
    let charter = team(&[], json!(null), json!(null));
    let (mut lab, id) = proposed(charter.clone(), "a");
    reject(&mut lab, "d", id);
    assert_eq!(objectors(&lab, id), ["d"]);
    replace_key(&mut lab, &charter, "d");
    assert!(objectors(&lab, id).is_empty());
}

#[test]
fn a_change_is_rejected_when_too_few_holders_that_count_are_left() {
    let charter = team(&["x", "y", "z"], by_approvers(1, true), json!(null));
    let (mut lab, id) = proposed(charter, "z");
    for member in ["a", "b", "c", "x", "y"] {
        assert!(!lab.tally.is_rejected(lab.ledger, id), "before {member}");
        reject(&mut lab, member, id);
    }
    assert_eq!(lab.tally.state(id), Some(State::Rejected));
}

#[test]
fn a_successor_is_refused_only_if_the_keys_that_stay_can_change_the_charter() {
    let old = team(&["x", "y"], json!(null), by_approvers(2, false));
    let lab = Lab::found("a", old.clone());
    let succession = Succession {
        decided: Vec::new(),
        ledger: lab.ledger,
        text: String::new(),
    };
    let check = |next: &Charter| lab.tally.check_successor(&succession, next);
    let staying = VOTERS.map(name).into();
    assert_eq!(check(&old), Err(NotASuccessor::QuorumRemains(staying)));

    let with_new_key = |charter: &Charter, index: usize| {
        let key = public_key(&format!("new-{index}"));
        edited(charter, &format!("/members/{index}/key"), json!(key))
    };
    assert_eq!(check(&with_new_key(&old, 5)), Ok(()), "an approver is gone");
    let one_voter_gone = with_new_key(&old, 0);
    assert!(check(&one_voter_gone).is_err());
    assert_eq!(check(&with_new_key(&one_voter_gone, 1)), Ok(()));
    // The new charter cannot hide a key that stays by taking its role away.
    let without_rule = edited(&old, "/approval/charter", json!(null));
    assert!(check(&edited(&without_rule, "/members/5/roles", json!([]))).is_err());
}

#[test]
fn code_is_trusted_only_after_a_quorum_of_voters_has_approved_it() {
    let charter = team(&["x"], by_approvers(1, false), json!(null));
    let (mut lab, id) = proposed(charter, "a");
    lab.approvals(&["x"], id);
    assert_eq!(lab.tally.state(id), Some(State::Approved));
    for member in QUORUM {
        assert!(!lab.tally.is_approved_by_quorum(id), "before {member}");
        lab.approvals(&[member], id);
    }
    assert!(lab.tally.is_approved_by_quorum(id));
    lab.say("c", vec![review(id, Verdict::Abstain)]);
    assert!(!lab.tally.is_approved_by_quorum(id));
}

#[test]
fn the_code_of_a_stacked_change_is_trusted_only_with_all_below_it() {
    let (mut lab, mut top) = proposed(team(&[], rule(json!(null), 1, true), json!(null)), "a");
    let mut stack = vec![top];
    for number in [2, 3] {
        let Statement::Propose(change) = propose(top, number) else {
            panic!()
        };
        let from = lab.tally.ref_change(top).unwrap().to;
        top = lab.say(
            "a",
            vec![Statement::Propose(RefProposal { from, ..change })],
        );
        stack.push(top);
    }
    for id in stack.into_iter().rev() {
        assert!(!lab.tally.is_approved_by_quorum(top));
        lab.approvals(&QUORUM, id);
    }
    assert!(lab.tally.is_approved_by_quorum(top));
}
