//! The rules of deciding. Each has a case that keeps it, and a case that breaks it.

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, Member, ProposedCharter, Removal};
use git_quorum_core::consensus::{DiscountReason, EvidenceRule, Slot, Subject};
use git_quorum_core::id::EntryId;
#[cfg(debug_assertions)]
use git_quorum_core::ledger::lookups;
use git_quorum_core::ledger::{
    CharterProposal, CheckReport, RefProposal, Round, Statement, Verdict, parse,
};
use testutils::lab::*;

use crate::scenes;
use crate::scenes::{
    FIVE, FOUR, decide, locked, precommit, precommits, prevotes, propose_charter, proposed, rivals,
    with_observer,
};

type Codes = Vec<Option<&'static str>>;

/// Builds a ledger with `make`, and compares the verdicts on its last entry.
fn check(rule: &str, expected: &[Option<&str>], make: impl Fn() -> (Lab, EntryId)) -> Codes {
    let (lab, last) = make();
    let verdicts = lab.verdicts(last);
    assert_eq!(verdicts, expected, "{rule}");
    verdicts
}

fn charter_of(members: Vec<Member>, protect: &[&str], removed: &[&str], quorum: usize) -> Charter {
    let removal = |m: &&str| Removal {
        key: public_key(m),
        last: None,
        name: name(m),
    };
    let mut rules = charter(&FOUR).rules().clone();
    rules.quorum = quorum;
    let protect = protect.iter().map(|p| p.parse().unwrap()).collect();
    Charter::new(
        members,
        protect,
        removed.iter().map(removal).collect(),
        rules,
    )
    .unwrap()
}

fn voters(members: &[&str]) -> Vec<Member> {
    members.iter().map(|m| voter(m)).collect()
}

/// Proposes a charter that adds `e`. Nobody has voted on it.
fn with_charter(lab: Lab) -> (Lab, EntryId) {
    scenes::with_charter(lab, charter(&FIVE))
}

/// The same, and a, b and c decide the charter.
fn with_new_charter(lab: Lab) -> (Lab, EntryId) {
    let (mut lab, x) = with_charter(lab);
    decide(&mut lab, &["a", "b", "c"], x);
    (lab, x)
}

/// P has a prevote quorum under the first charter, by a, b and c. Then the charter changes.
fn handed_down() -> (Lab, EntryId, EntryId) {
    let (mut lab, p, q) = rivals();
    prevotes(&mut lab, &["a", "b", "c"], p, 0);
    let (lab, _) = with_new_charter(lab);
    (lab, p, q)
}

/// a, b and c decide P under the first charter. Then the charter changes.
fn decided_and_changed() -> (Lab, EntryId, EntryId) {
    let (mut lab, p, q) = rivals();
    prevotes(&mut lab, &["a", "b", "c"], p, 0);
    precommits(&mut lab, &["a", "b", "c"], p, 0);
    let (lab, _) = with_new_charter(lab);
    (lab, p, q)
}

fn propose_ref(base: EntryId, name: &str) -> Statement {
    let Statement::Propose(proposal) = propose(base, 9) else {
        unreachable!()
    };
    Statement::Propose(RefProposal {
        name: name.parse().unwrap(),
        ..proposal
    })
}

#[test]
fn a_proposal_without_rival_is_decided_by_three_of_four() {
    let (mut lab, p) = proposed();
    lab.approvals(&["a", "b", "c"], p);
    prevotes(&mut lab, &["a", "b", "c"], p, 0);
    precommits(&mut lab, &["c", "a"], p, 0);
    assert!(!lab.tally.is_decided(p));
    precommits(&mut lab, &["b"], p, 0);
    assert!(lab.tally.is_decided(p));
    assert_eq!(lab.tally.decision(p).unwrap().precommits.len(), 3);
    assert!(lab.tally.discounted().is_empty() && lab.tally.evidence().is_empty());
}

fn proposals() -> Codes {
    let mut codes = check(
        "a ref that nobody protects",
        &[Some("NOT_PROTECTED")],
        || {
            let (mut lab, _) = proposed();
            let last = lab.say("a", vec![propose_ref(lab.ledger, "refs/heads/other")]);
            (lab, last)
        },
    );
    codes.extend(check(
        "a base that is no proposal",
        &[Some("WRONG_BASE")],
        || {
            let (mut lab, _) = proposed();
            let last = lab.say("a", vec![propose(EntryId::of(b"nothing"), 2)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "a renewal by another member",
        &[Some("NOT_A_RENEWAL")],
        || {
            let (mut lab, p) = proposed();
            let q = lab.say("b", vec![propose(lab.ledger, 2)]);
            decide(&mut lab, &["a", "b", "c"], p);
            let change = |id| lab.tally.ref_change(id).unwrap().clone();
            let renewal = RefProposal {
                base: p,
                from: change(p).to,
                renews: Some(q),
                ..change(q)
            };
            let again = Statement::Propose(renewal);
            let mut other = lab.clone();
            let by_author = other.say("b", vec![again.clone()]);
            assert_eq!(other.verdicts(by_author), [None]);
            let last = lab.say("c", vec![again]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "a batch with a part that has not lost its slot",
        &[Some("NOT_A_BATCH")],
        || {
            let (mut lab, p) = proposed();
            let q = lab.say("b", vec![propose(lab.ledger, 2)]);
            let r = lab.say("c", vec![propose(lab.ledger, 3)]);
            decide(&mut lab, &["a", "b", "c"], p);
            let open = lab.say("a", vec![propose(p, 4)]);
            let batch = |parts: [EntryId; 2]| {
                let mut carries = parts.to_vec();
                carries.sort();
                let decided = lab.tally.ref_change(p).unwrap().clone();
                Statement::Propose(RefProposal {
                    base: p,
                    carries,
                    from: decided.to,
                    title: "2 changes".to_owned(),
                    to: lab.tally.ref_change(open).unwrap().to,
                    ..decided
                })
            };
            let (good, bad) = (batch([q, r]), batch([q, open]));
            let mut other = lab.clone();
            let by_anybody = other.say("d", vec![good]);
            assert_eq!(other.verdicts(by_anybody), [None]);
            let last = lab.say("d", vec![bad]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "a base that is a proposed charter",
        &[Some("WRONG_BASE")],
        || {
            let (mut lab, x) = with_new_charter(Lab::new(&FOUR));
            let last = lab.say("a", vec![propose(x, 2)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "a base that is not decided",
        &[Some("BASE_NOT_DECIDED")],
        || {
            let (mut lab, p) = proposed();
            let last = lab.say("a", vec![propose(p, 2)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "a base whose decision is not known",
        &[Some("BASE_NOT_DECIDED")],
        || {
            let (mut lab, p) = proposed();
            decide(&mut lab, &["a", "b", "c"], p);
            let last = lab.entry("d", lab.ledger, &[lab.ledger, p], vec![propose(p, 2)]);
            (lab, last)
        },
    ));
    codes.extend(check("a decided base", &[None], || {
        let (mut lab, p) = proposed();
        decide(&mut lab, &["a", "b", "c"], p);
        let last = lab.say("d", vec![propose(p, 2)]);
        (lab, last)
    }));
    codes.extend(check(
        "a charter that forgets a member",
        &[Some("NOT_A_SUCCESSOR")],
        || {
            let mut lab = Lab::new(&FOUR);
            let last = lab.say(
                "a",
                vec![propose_charter(lab.ledger, charter(&["a", "b", "c"]))],
            );
            (lab, last)
        },
    ));
    codes
}

fn judgements() -> Codes {
    let mut codes = check(
        "a proposal that is not among the ancestors",
        &[Some("UNKNOWN_PROPOSAL"); 4],
        || {
            let (mut lab, p) = proposed();
            let vote = lab.precommit("b", lab.ledger, p, 0);
            let said = vec![approve(p), withdraw(p), prevote(p, 0), vote];
            let last = lab.entry("b", lab.ledger, &[lab.ledger], said);
            (lab, last)
        },
    );
    codes.extend(check(
        "an invalid proposal",
        &[Some("UNKNOWN_PROPOSAL"); 2],
        || {
            let (mut lab, p) = proposed();
            let invalid = lab.say("b", vec![propose(p, 2)]);
            let last = lab.say("b", vec![approve(invalid), prevote(invalid, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "withdrawing another member's proposal",
        &[Some("NOT_THE_PROPOSER")],
        || {
            let (mut lab, p) = proposed();
            let last = lab.say("b", vec![withdraw(p)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "a check that the charter does not have",
        &[Some("NOT_A_REPORTER")],
        || {
            let (mut lab, p) = proposed();
            let report = CheckReport {
                evidence: vec![],
                log: None,
                name: name("unit"),
                passed: true,
                proposal: p,
                text: String::new(),
            };
            let last = lab.say("b", vec![Statement::Check(report)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "an observer may reject, but not approve or vote",
        &[Some("NOT_A_VOTER"), None, Some("NOT_A_VOTER")],
        || {
            let mut lab = with_observer();
            let p = lab.say("a", vec![propose(lab.ledger, 1)]);
            let last = lab.say(
                "d",
                vec![approve(p), review(p, Verdict::Reject), prevote(p, 0)],
            );
            (lab, last)
        },
    ));
    codes.extend(check(
        "the proposer's own approval",
        &[Some("OWN_APPROVAL"), Some("NOT_APPROVED")],
        || {
            let mut lab = with_observer();
            let p = lab.say("a", vec![propose(lab.ledger, 1)]);
            let last = lab.say("a", vec![approve(p), prevote(p, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "all kinds under a charter that is not decided",
        &[Some("CHARTER_NOT_DECIDED"); 6],
        || {
            let (lab, p) = proposed();
            let (mut lab, x) = with_charter(lab);
            let vote = lab.precommit("a", x, p, 0);
            let views = [approve(p), review(p, Verdict::Reject), withdraw(p)];
            let said = [
                &[propose(lab.ledger, 3)],
                &views[..],
                &[prevote(p, 0), vote],
            ]
            .concat();
            let last = lab.entry("a", x, &lab.above_all("a"), said);
            (lab, last)
        },
    ));
    codes
}

fn approvals_needed() -> Codes {
    let mut codes = Codes::new();
    for (approving, expected) in [(1, Some("NOT_APPROVED")), (2, None)] {
        codes.extend(check(
            "a member's own approval is part of the quorum",
            &[None, expected],
            || {
                let (mut lab, p) = proposed();
                lab.approvals(&FOUR[..approving], p);
                let last = lab.say("d", vec![approve(p), prevote(p, 0)]);
                (lab, last)
            },
        ));
    }
    codes.extend(check(
        "an approval must come before the vote",
        &[Some("NOT_APPROVED"), None],
        || {
            let (mut lab, p) = proposed();
            lab.approvals(&["a", "c"], p);
            let last = lab.say("b", vec![prevote(p, 0), approve(p)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "a rejection is no approval",
        &[None, Some("NOT_APPROVED")],
        || {
            let (mut lab, p) = proposed();
            lab.approvals(&["a", "c"], p);
            let last = lab.say("b", vec![review(p, Verdict::Reject), prevote(p, 0)]);
            (lab, last)
        },
    ));
    for (approving, expected) in [(2, Some("NOT_APPROVED")), (3, None)] {
        codes.extend(check(
            "approvals by a quorum of others are enough",
            &[expected],
            || {
                let (mut lab, p) = proposed();
                lab.approvals(&FOUR[..approving], p);
                let last = lab.say("d", vec![prevote(p, 0)]);
                (lab, last)
            },
        ));
    }
    for (approving, expected) in [(2, Some("NOT_APPROVED")), (3, None)] {
        codes.extend(check(
            "a later round needs a quorum of approvals too",
            &[expected],
            || {
                let (mut lab, p) = proposed();
                let q = lab.say("b", vec![propose(lab.ledger, 2)]);
                lab.approvals(&FOUR, q);
                lab.approvals(&FOUR[..approving], p);
                prevotes(&mut lab, &["b", "c", "d"], q, 0);
                let last = lab.say("a", vec![prevote(p, 1)]);
                (lab, last)
            },
        ));
    }
    codes
}

fn precommits_needed() -> Codes {
    let mut codes = Codes::new();
    for (prevoting, expected) in [(2, Some("NO_PREVOTE_QUORUM")), (3, None)] {
        codes.extend(check(
            "rule 2: a precommit needs a prevote quorum",
            &[expected],
            || {
                let (mut lab, p, _) = rivals();
                prevotes(&mut lab, &FOUR[..prevoting], p, 0);
                let last = precommit(&mut lab, "d", p, 0);
                (lab, last)
            },
        ));
    }
    codes.extend(check(
        "rule 2: prevotes of several rounds make no quorum",
        &[Some("NO_PREVOTE_QUORUM")],
        || {
            let (mut lab, p, q) = rivals();
            prevotes(&mut lab, &["a", "b"], p, 0);
            prevotes(&mut lab, &["c"], q, 0);
            prevotes(&mut lab, &["c", "d"], p, 1);
            let last = precommit(&mut lab, "c", p, 1);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 2: a member's prevotes count once",
        &[Some("NO_PREVOTE_QUORUM")],
        || {
            let (mut lab, p, _) = rivals();
            prevotes(&mut lab, &["a", "b", "b", "b"], p, 0);
            let last = precommit(&mut lab, "a", p, 0);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 2: the signature must be for this round",
        &[Some("BAD_AGREEMENT_SIGNATURE"), None],
        || {
            let (mut lab, p, _) = rivals();
            prevotes(&mut lab, &["a", "b", "c"], p, 0);
            let (good, other) = (
                lab.precommit("a", lab.ledger, p, 0),
                lab.precommit("a", lab.ledger, p, 1),
            );
            let (Statement::Precommit(mut vote), Statement::Precommit(other)) =
                (good.clone(), other)
            else {
                unreachable!()
            };
            vote.signature = other.signature;
            let last = lab.say("a", vec![Statement::Precommit(vote), good]);
            (lab, last)
        },
    ));
    codes
}

#[test]
fn rule_3_precommits_of_several_rounds_decide_nothing() {
    let (mut lab, p, _) = rivals();
    prevotes(&mut lab, &["a", "b", "c"], p, 0);
    precommits(&mut lab, &["a", "b"], p, 0);
    prevotes(&mut lab, &["a", "b", "c", "d"], p, 1);
    precommits(&mut lab, &["c", "d"], p, 1);
    assert!(
        !lab.tally.is_decided(p),
        "two of round 0 and two of round 1"
    );
    precommits(&mut lab, &["a"], p, 1);
    assert_eq!(lab.tally.decision(p).unwrap().round, Round::new(1));
}

fn own_order() -> Codes {
    let mut codes = check(
        "rule 4: no vote in an earlier round",
        &[Some("ROUND_WENT_BACK"); 2],
        || {
            let (mut lab, p, _) = rivals();
            prevotes(&mut lab, &["a", "b", "c"], p, 0);
            prevotes(&mut lab, &["d"], p, 1);
            let vote = lab.precommit("d", lab.ledger, p, 0);
            let last = lab.say("d", vec![prevote(p, 0), vote]);
            (lab, last)
        },
    );
    codes.extend(check(
        "rule 4: after a precommit, no vote in an earlier round",
        &[None, Some("ROUND_WENT_BACK"), Some("ROUND_WENT_BACK")],
        || {
            let (mut lab, p, _) = rivals();
            prevotes(&mut lab, &["a", "b", "c"], p, 0);
            prevotes(&mut lab, &["a", "b", "c"], p, 1);
            let [late, vote] = [0, 1].map(|round| lab.precommit("d", lab.ledger, p, round));
            let last = lab.say("d", vec![vote, prevote(p, 0), late]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 4: ROUND_WENT_BACK comes before SECOND_VOTE",
        &[Some("ROUND_WENT_BACK")],
        || {
            let (mut lab, p, q) = rivals();
            prevotes(&mut lab, &["a", "b", "c"], p, 0);
            prevotes(&mut lab, &["a"], p, 1);
            let last = lab.say("a", vec![prevote(q, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 4: one prevote per round",
        &[None, Some("SECOND_VOTE"), None],
        || {
            let (mut lab, p, q) = rivals();
            let last = lab.say("a", vec![prevote(p, 0), prevote(q, 0), prevote(p, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 4: a member may vote in both phases of a round",
        &[None, None],
        || {
            let (mut lab, p, _) = rivals();
            prevotes(&mut lab, &["b", "c", "d"], p, 0);
            let vote = lab.precommit("a", lab.ledger, p, 0);
            let last = lab.say("a", vec![vote, prevote(p, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 4: votes that do not count are ignored",
        &[Some("ROUND_NOT_ENTERED"), None],
        || {
            let (mut lab, p, _) = rivals();
            let last = lab.say("a", vec![prevote(p, 1), prevote(p, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 4: the lock binds",
        &[Some("LOCKED"), None],
        || {
            let (mut lab, p, q) = locked();
            let last = lab.say("a", vec![prevote(q, 1), prevote(p, 1)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 4: a prevote quorum of a round between releases the lock",
        &[None],
        || {
            let (mut lab, _, q) = locked();
            let last = lab.say("a", vec![prevote(q, 2)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 4: a prevote quorum of the vote's own round does not release the lock",
        &[Some("LOCKED")],
        || {
            let (mut lab, p, q) = locked();
            precommits(&mut lab, &["a"], p, 0);
            let last = lab.say("a", vec![prevote(q, 1)]);
            (lab, last)
        },
    ));
    codes
}

fn entering() -> Codes {
    let mut codes = Codes::new();
    for (voting, expected) in [(2, Some("ROUND_NOT_ENTERED")), (3, None)] {
        codes.extend(check(
            "rule 5a: a quorum must have voted in the round before",
            &[expected],
            || {
                let (mut lab, p, q) = rivals();
                prevotes(&mut lab, &["a", "b"][..voting - 1], p, 0);
                prevotes(&mut lab, &["c"], q, 0);
                let last = lab.say("d", vec![prevote(p, 1)]);
                (lab, last)
            },
        ));
    }
    codes.extend(check(
        "rule 5a: both phases in a round, then the next round",
        &[None, None],
        || {
            let (mut lab, p, _) = rivals();
            prevotes(&mut lab, &["a", "b", "c"], p, 0);
            prevotes(&mut lab, &["a", "b", "c"], p, 1);
            precommits(&mut lab, &["d"], p, 0);
            let vote = lab.precommit("d", lab.ledger, p, 1);
            let last = lab.say("d", vec![vote, prevote(p, 2)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 5a: the highest possible round",
        &[Some("ROUND_NOT_ENTERED"); 2],
        || {
            let (mut lab, p, _) = rivals();
            prevotes(&mut lab, &["a", "b", "c"], p, 0);
            let vote = lab.precommit("a", lab.ledger, p, u32::MAX);
            let last = lab.say("a", vec![prevote(p, u32::MAX), vote]);
            (lab, last)
        },
    ));
    codes
}

fn charter_changes() -> Codes {
    let mut codes = check(
        "rule 6: a precommit of a charter change freezes",
        &[Some("FROZEN"); 2],
        || {
            let (mut lab, p, _) = rivals();
            prevotes(&mut lab, &["a", "b", "c"], p, 0);
            let (mut lab, x) = with_charter(lab);
            lab.approvals(&FOUR, x);
            prevotes(&mut lab, &FOUR, x, 0);
            precommits(&mut lab, &["a"], x, 0);
            let vote = lab.precommit("a", lab.ledger, p, 0);
            let last = lab.say("a", vec![vote, prevote(p, 1)]);
            (lab, last)
        },
    );
    codes.extend(check(
        "rule 6: a prevote of a charter change does not freeze",
        &[None, None],
        || {
            let (lab, p, _) = rivals();
            let (mut lab, x) = with_charter(lab);
            let last = lab.say("a", vec![approve(x), prevote(p, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 6: the handed-down proposal needs no approval",
        &[None, Some("HANDED_DOWN"), None],
        || {
            let (mut lab, p, q) = handed_down();
            lab.approvals(&["a", "b", "c"], q);
            let last = lab.say("e", vec![approve(q), prevote(q, 0), prevote(p, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "section 2: approvals under an earlier charter still count",
        &[None],
        || {
            let (lab, p, _) = rivals();
            let (mut lab, _) = with_new_charter(lab);
            let last = lab.say("a", vec![prevote(p, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 6: rounds start at 0 under each charter",
        &[Some("ROUND_NOT_ENTERED"), None, None],
        || {
            let (mut lab, p, q) = rivals();
            prevotes(&mut lab, &["a", "b"], p, 0);
            prevotes(&mut lab, &["c"], q, 0);
            prevotes(&mut lab, &["a", "b"], p, 1);
            let (mut lab, _) = with_new_charter(lab);
            lab.approvals(&["b", "c", "d"], p);
            let last = lab.say("a", vec![prevote(p, 1), approve(p), prevote(p, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "rule 6: a decision under an earlier charter stands",
        &[Some("SLOT_DECIDED"); 2],
        || {
            let (mut lab, _, q) = decided_and_changed();
            let charter = lab.tally.charter_in_force();
            let vote = lab.precommit("d", charter, q, 0);
            let last = lab.say("d", vec![prevote(q, 0), vote]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "a vote on a charter must be cast under its base",
        &[Some("WRONG_BASE")],
        || {
            let (lab, x) = with_new_charter(Lab::new(&FOUR));
            let mut lab = lab;
            let last = lab.say("a", vec![prevote(x, 0)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "a vote on a ref that is no longer protected",
        &[Some("NOT_PROTECTED")],
        || {
            let (mut lab, p, _) = rivals();
            let x = lab.say(
                "a",
                vec![propose_charter(
                    lab.ledger,
                    charter_of(voters(&FOUR), &["refs/heads/x"], &[], 3),
                )],
            );
            decide(&mut lab, &["a", "b", "c"], x);
            let last = lab.say("a", vec![prevote(p, 0)]);
            (lab, last)
        },
    ));
    codes
}

/// A ledger with a question of a, and an answer that b proposes.
fn asked() -> (Lab, EntryId, EntryId) {
    let mut lab = Lab::new(&FOUR);
    let question = lab.say("a", vec![ask(1)]);
    let first = lab.say("b", vec![answer(question, question, 1)]);
    (lab, question, first)
}

fn resting_on(base: EntryId, answer: EntryId) -> Statement {
    match propose(base, 9) {
        Statement::Propose(change) => Statement::Propose(RefProposal {
            because: vec![answer],
            ..change
        }),
        other => other,
    }
}

fn questions() -> Codes {
    let mut codes = check(
        "a change may rest on a decided answer while another answer is proposed",
        &[None],
        || {
            let (mut lab, question, first) = asked();
            decide(&mut lab, &["a", "b", "c"], first);
            lab.say("c", vec![answer(question, first, 2)]);
            let last = lab.say("a", vec![resting_on(lab.ledger, first)]);
            (lab, last)
        },
    );
    codes.extend(check(
        "an answer to something that is not a question",
        &[Some("UNKNOWN_QUESTION")],
        || {
            let (mut lab, _, first) = asked();
            let last = lab.say("a", vec![answer(first, first, 2)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "an answer whose base is not decided",
        &[Some("BASE_NOT_DECIDED")],
        || {
            let (mut lab, question, first) = asked();
            let last = lab.say("a", vec![answer(question, first, 2)]);
            (lab, last)
        },
    ));
    codes.extend(check(
        "a change that rests on an answer that is not decided",
        &[Some("ANSWER_NOT_DECIDED")],
        || {
            let (mut lab, _, first) = asked();
            let last = lab.say("a", vec![resting_on(lab.ledger, first)]);
            (lab, last)
        },
    ));
    codes
}

fn cited_answers() -> Codes {
    check(
        "a change cites an answer if a requirement asks for one",
        &[Some("NO_ANSWER_CITED")],
        || {
            let mut lab = Lab::found("a", asking_for_answer(&charter_with_steps(&FOUR)));
            let last = lab.say("a", vec![propose_touching(lab.ledger, 1, &["design"])]);
            (lab, last)
        },
    )
}

fn amendments() -> Codes {
    check(
        "an override follows an approval, and is by a holder",
        &[Some("NO_APPROVAL"), None, Some("NOT_AN_OVERRIDER")],
        || {
            let mut lab = Lab::found("a", in_version_3(&charter(&FOUR)));
            let p = lab.say("a", vec![propose(lab.ledger, 1)]);
            let last = lab.say("b", vec![override_of(p), approve(p), override_of(p)]);
            (lab, last)
        },
    )
}

fn main_slot(lab: &Lab) -> Slot {
    Slot {
        subject: Subject::Ref("refs/heads/main".parse().unwrap()),
        base: lab.ledger,
    }
}

/// Every reason code must occur in one of these cases. So no code lacks a case, and no code is
/// unused.
#[test]
fn every_reason_code_occurs_when_its_rule_is_broken() {
    let groups = [
        proposals,
        judgements,
        approvals_needed,
        precommits_needed,
        own_order,
        entering,
        charter_changes,
        questions,
        cited_answers,
        amendments,
    ];
    let seen: BTreeSet<_> = groups.iter().flat_map(|group| group()).flatten().collect();
    assert_eq!(seen, DiscountReason::ALL.iter().map(|r| r.code()).collect());
}

/// Under the new charter, another proposal can get a prevote quorum only from voters that do not
/// know the old quorum. The vector `rule-6-release` shows that.
#[test]
fn a_handed_down_proposal_is_decided_under_the_new_charter() {
    let (mut lab, p, q) = handed_down();
    let x = lab.tally.charter_in_force();
    for member in ["a", "b", "c", "d", "e"] {
        let entry = lab.say(member, vec![prevote(p, 0)]);
        assert_eq!(lab.verdicts(entry), [None], "{member}");
    }
    let entry = lab.say("a", vec![prevote(q, 1)]);
    assert_eq!(lab.verdicts(entry), [Some("HANDED_DOWN")]);
    precommits(&mut lab, &["a", "b", "c", "e"], p, 0);
    let decision = lab.tally.decision(p).unwrap();
    assert_eq!((decision.charter, decision.precommits.len()), (x, 4));
}

#[test]
fn two_charter_changes_in_a_row_hand_the_proposal_down() {
    let (mut lab, p, q) = handed_down();
    let x = lab.tally.charter_in_force();
    let six = charter(&["a", "b", "c", "d", "e", "f"]);
    let y = lab.say("a", vec![propose_charter(x, six)]);
    decide(&mut lab, &["a", "b", "c", "d"], y);
    assert_eq!(lab.tally.charter_chain().decided, [x, y]);
    lab.approvals(&["a", "b", "c"], q);
    let last = lab.say("e", vec![approve(q), prevote(q, 0)]);
    assert_eq!(lab.verdicts(last), [None, Some("HANDED_DOWN")]);
    prevotes(&mut lab, &["a", "b", "c", "f"], p, 0);
    precommits(&mut lab, &["a", "b", "c", "f"], p, 0);
    assert!(lab.tally.is_decided(p) && lab.tally.evidence().is_empty());
}

/// Under the charter in between there is a vote in the slot, but no decision and no prevote quorum.
/// So the decision or the prevote quorum of the first charter still binds.
#[test]
fn an_earlier_decision_or_quorum_binds_over_two_charter_changes() {
    for (make, code) in [
        (decided_and_changed as fn() -> _, "SLOT_DECIDED"),
        (handed_down, "HANDED_DOWN"),
    ] {
        let (mut lab, p, q) = make();
        prevotes(&mut lab, &["e"], p, 0);
        let x = lab.tally.charter_in_force();
        let six = charter(&["a", "b", "c", "d", "e", "f"]);
        let y = lab.say("a", vec![propose_charter(x, six)]);
        decide(&mut lab, &["a", "b", "c", "d"], y);
        lab.approvals(&FOUR, q);
        let last = lab.say("f", vec![prevote(q, 0), prevote(p, 0)]);
        assert_eq!(lab.verdicts(last), [Some(code), None]);
    }
}

/// Each member in turn signs an entry that builds on the one before. Returns the last entry.
fn in_turn(
    lab: &mut Lab,
    charter: EntryId,
    members: &[&str],
    mut known: EntryId,
    say: impl Fn(&Lab, &str) -> Statement,
) -> EntryId {
    for member in members {
        let (parents, said) = (lab.above(member, &[known]), say(lab, member));
        known = lab.entry(member, charter, &parents, vec![said]);
        assert_eq!(lab.verdicts(known), [None], "{member}");
    }
    known
}

/// One proposal is decided twice, by votes that do not know each other. A member that knows only
/// one of the decisions can build on it, whichever the ledger stored first.
fn check_either_is_enough(mut lab: Lab, p: EntryId, knowing: [(&str, EntryId, EntryId); 2]) {
    for (number, (member, charter, decision)) in knowing.into_iter().enumerate() {
        let next = propose(p, 10 + number as u8);
        let next = lab.entry(member, charter, &[decision], vec![next]);
        assert_eq!(lab.verdicts(next), [None], "decision {number}");
    }
}

#[test]
fn a_decision_of_either_round_is_enough_to_build_on() {
    let (mut lab, p, _) = rivals();
    let genesis = lab.ledger;
    prevotes(&mut lab, &["a", "b", "c"], p, 0);
    precommits(&mut lab, &["a", "b"], p, 0);
    let known = lab.tip("b");
    let precommit = |round| move |lab: &Lab, member: &str| lab.precommit(member, genesis, p, round);
    let first = in_turn(&mut lab, genesis, &["c"], known, precommit(0));
    let others = ["a", "b", "d"];
    let known = in_turn(&mut lab, genesis, &others, known, |_, _| prevote(p, 1));
    let second = in_turn(&mut lab, genesis, &others, known, precommit(1));
    check_either_is_enough(lab, p, [("c", genesis, first), ("d", genesis, second)]);
}

#[test]
fn a_decision_under_either_charter_is_enough_to_build_on() {
    let (mut lab, p, _) = rivals();
    let genesis = lab.ledger;
    prevotes(&mut lab, &["a", "b", "c"], p, 0);
    precommits(&mut lab, &["a", "b"], p, 0);
    let known = lab.tip("b");
    let precommit =
        |charter, p| move |lab: &Lab, member: &str| lab.precommit(member, charter, p, 0);
    let first = in_turn(&mut lab, genesis, &["d"], known, precommit(genesis, p));

    let change = propose_charter(genesis, charter(&FIVE));
    let x = in_turn(&mut lab, genesis, &["a"], known, |_, _| change.clone());
    let three = ["a", "b", "c"];
    let known = in_turn(&mut lab, genesis, &three, x, |_, _| approve(x));
    let known = in_turn(&mut lab, genesis, &three, known, |_, _| prevote(x, 0));
    let known = in_turn(&mut lab, genesis, &three, known, precommit(genesis, x));
    let four = ["a", "b", "c", "e"];
    let known = in_turn(&mut lab, x, &four, known, |_, _| prevote(p, 0));
    let second = in_turn(&mut lab, x, &four, known, precommit(x, p));
    check_either_is_enough(lab, p, [("d", genesis, first), ("e", x, second)]);
}

/// An earlier charter comes before a lower round.
#[test]
fn a_decision_is_named_by_its_earliest_charter() {
    let (mut lab, p, _) = rivals();
    prevotes(&mut lab, &["a", "b", "c"], p, 0);
    prevotes(&mut lab, &["a", "b", "c"], p, 1);
    precommits(&mut lab, &["a", "b", "c"], p, 1);
    let (mut lab, _) = with_new_charter(lab);
    prevotes(&mut lab, &FOUR, p, 0);
    precommits(&mut lab, &FOUR, p, 0);
    let decision = lab.tally.decision(p).unwrap();
    assert_eq!(
        (decision.charter, decision.round),
        (lab.ledger, Round::new(1))
    );
}

/// Two charters follow the first one, because a liar decided both. One proposal is decided under
/// each.
#[test]
fn of_equally_early_charters_the_lowest_id_names_a_decision_whatever_the_rounds() {
    let mut lab = Lab::new(&["a"]);
    let genesis = lab.ledger;
    let p = lab.entry("a", genesis, &[genesis], vec![propose(genesis, 1)]);
    let changes = ["refs/heads/x", "refs/heads/y"].map(|also| {
        let next = charter_of(voters(&["a"]), &["refs/heads/main", also], &[], 1);
        lab.entry("a", genesis, &[p], vec![propose_charter(genesis, next)])
    });
    let lowest = *changes.iter().min().unwrap();
    for x in changes {
        let round = u32::from(x == lowest);
        let votes = lab.entry("a", genesis, &[x], vec![approve(x), prevote(x, 0)]);
        let vote = lab.precommit("a", genesis, x, 0);
        let decided = lab.entry("a", genesis, &[votes], vec![vote]);
        let prevotes = (0..=round).map(|round| prevote(p, round));
        let said = std::iter::once(approve(p)).chain(prevotes).collect();
        let votes = lab.entry("a", x, &[decided], said);
        let vote = lab.precommit("a", x, p, round);
        lab.entry("a", x, &[votes], vec![vote]);
    }
    let decision = lab.tally.decision(p).unwrap();
    assert_eq!((decision.charter, decision.round), (lowest, Round::new(1)));
}

/// One of the own parents was made under the first charter, the other one under the next charter.
#[test]
fn a_join_is_made_under_the_latest_charter_of_all_own_branches() {
    let (mut lab, x) = with_new_charter(Lab::new(&FOUR));
    let genesis = lab.ledger;
    let root = lab.entry("d", genesis, &[genesis], vec![]);
    let old = lab.entry("d", genesis, &[root], vec![]);
    let new = lab.entry("d", x, &[root, lab.tip("c")], vec![]);
    for parents in [[old, new], [new, old]] {
        let payload = lab.payload("d", genesis, &parents, vec![]);
        let made = lab.make(&payload);
        let refused = lab.take(made).unwrap_err();
        assert_eq!(refused.reason.code(), "CHARTER_WENT_BACK");
        lab.entry("d", x, &parents, vec![]);
    }
}

#[test]
fn a_removed_member_can_sign_only_under_its_old_charters() {
    let (mut lab, p) = proposed();
    lab.approvals(&["a", "b"], p);
    let three = charter_of(voters(&["a", "b", "c"]), &["refs/heads/main"], &["d"], 2);
    let x = lab.say("a", vec![propose_charter(lab.ledger, three)]);
    decide(&mut lab, &["a", "b", "c"], x);
    let payload = lab.payload("d", x, &lab.above_all("d"), vec![approve(p)]);
    let made = lab.make(&payload);
    assert_eq!(lab.take(made).unwrap_err().reason.code(), "NOT_A_MEMBER");
    let old = lab.entry(
        "d",
        lab.ledger,
        &lab.above_all("d"),
        vec![approve(p), prevote(p, 0)],
    );
    assert_eq!(lab.verdicts(old), [None, None]);
    decide(&mut lab, &["a", "b"], p);
    assert_eq!(lab.tally.decision(p).unwrap().charter, x);
}

#[test]
fn a_charter_of_a_newer_version_can_be_decided_and_then_needs_an_upgrade() {
    let mut lab = Lab::new(&FOUR);
    let charter = ProposedCharter::Newer {
        version: 2,
        value: serde_json::json!({"v": 2, "tribes": []}),
    };
    let base = lab.ledger;
    let newer = CharterProposal {
        base,
        charter,
        text: String::new(),
        title: "v2".into(),
    };
    let x = lab.say("a", vec![Statement::ProposeCharter(newer)]);
    for statement in [approve(x), prevote(x, 0)] {
        for member in ["a", "b", "c"] {
            let known = lab.above_all(member);
            let entry = lab.entry(member, base, &known, vec![statement.clone()]);
            assert_eq!(lab.verdicts(entry), [None]);
        }
    }
    for member in ["a", "b", "c"] {
        assert_eq!(lab.tally.upgrade_needed(), None);
        let vote = lab.precommit(member, base, x, 0);
        let entry = lab.entry(member, base, &lab.above_all(member), vec![vote]);
        assert_eq!(lab.verdicts(entry), [None]);
    }
    assert_eq!(lab.tally.upgrade_needed(), Some(2));
    assert!(
        lab.tally
            .chain(&Subject::Ref("refs/heads/main".parse().unwrap()))
            .is_none()
    );
}

#[test]
fn a_ref_that_was_unprotected_starts_a_new_chain() {
    let (mut lab, p) = proposed();
    decide(&mut lab, &["a", "b", "c"], p);
    let other = charter_of(voters(&FOUR), &["refs/heads/x"], &[], 3);
    let x = lab.say("a", vec![propose_charter(lab.ledger, other)]);
    decide(&mut lab, &["a", "b", "c"], x);
    let y = lab.say("a", vec![propose_charter(x, charter(&FOUR))]);
    decide(&mut lab, &["a", "b", "c"], y);
    let on_old = lab.say("a", vec![propose(p, 2)]);
    let on_first = lab.say("a", vec![propose(lab.ledger, 3)]);
    let anew = lab.say("a", vec![propose(y, 4)]);
    let verdicts = [on_old, on_first, anew].map(|e| lab.verdicts(e)[0]);
    assert_eq!(verdicts, [Some("WRONG_BASE"), Some("WRONG_BASE"), None]);
    decide(&mut lab, &["a", "b", "c"], anew);
    let chain = lab.tally.chain(&main_slot(&lab).subject).unwrap();
    assert_eq!((chain.root, chain.decided), (y, vec![anew]));
}

#[test]
fn a_decision_needs_exactly_the_quorum_of_its_charter() {
    let all = ["a", "b", "c", "d", "e", "f", "g"];
    for (n, q) in [(1, 1), (2, 2), (3, 2), (4, 3), (5, 4), (6, 4), (7, 5)] {
        let mut lab = Lab::new(&all[..n]);
        let p = lab.say("a", vec![propose(lab.ledger, 1)]);
        lab.approvals(&all[..n], p);
        prevotes(&mut lab, &all[..q - 1], p, 0);
        let early = precommit(&mut lab, "a", p, 0);
        assert_eq!(lab.verdicts(early), [Some("NO_PREVOTE_QUORUM")], "n = {n}");
        prevotes(&mut lab, &all[q - 1..q], p, 0);
        precommits(&mut lab, &all[..q - 1], p, 0);
        assert!(!lab.tally.is_decided(p), "n = {n}");
        precommits(&mut lab, &all[q - 1..q], p, 0);
        assert!(lab.tally.is_decided(p), "n = {n}");
    }
}

/// The members that evidence names, with the rule of each pair.
fn convicted(lab: &Lab) -> Vec<(String, EvidenceRule)> {
    lab.tally
        .evidence()
        .into_iter()
        .map(|e| (e.member.to_string(), e.rule))
        .collect()
}

#[test]
fn votes_on_separate_branches_count_and_convict() {
    let (mut lab, p, q) = rivals();
    let parents = lab.above_all("d");
    let both = [p, q].map(|v| lab.entry("d", lab.ledger, &parents, vec![prevote(v, 0)]));
    assert_eq!(both.map(|e| lab.verdicts(e)), [vec![None], vec![None]]);
    assert_eq!(
        convicted(&lab),
        [("d".to_owned(), EvidenceRule::Equivocation)]
    );
    let named: BTreeSet<_> = lab.tally.evidence()[0].entries.into();
    assert_eq!(named, both.into());
    // Each prevote counts towards the quorum of its own proposal.
    prevotes(&mut lab, &["a", "b"], p, 0);
    precommits(&mut lab, &["a"], p, 0);
    prevotes(&mut lab, &["c"], q, 0);
    let last = precommit(&mut lab, "c", q, 0);
    assert_eq!(lab.verdicts(last), [Some("NO_PREVOTE_QUORUM")]);
    assert_eq!(convicted(&lab).len(), 1);
}

#[test]
fn two_locks_of_one_round_both_bind_in_any_order_of_arrival() {
    // Three members tolerate no faulty one. With one, both rivals get a prevote quorum.
    let mut lab = Lab::new(&["a", "b", "c"]);
    let p = lab.say("a", vec![propose(lab.ledger, 1)]);
    let q = lab.say("b", vec![propose(lab.ledger, 2)]);
    for proposal in [p, q] {
        lab.approvals(&["a", "b", "c"], proposal);
    }
    prevotes(&mut lab, &["a"], p, 0);
    prevotes(&mut lab, &["b"], q, 0);
    let parents = lab.above_all("c");
    let tips = [p, q].map(|v| {
        let vote = lab.precommit("c", lab.ledger, v, 0);
        let entry = lab.entry("c", lab.ledger, &parents, vec![prevote(v, 0), vote]);
        assert_eq!(lab.verdicts(entry), [None, None]);
        entry
    });
    let joined = lab.entry("c", lab.ledger, &tips, vec![prevote(p, 1), prevote(q, 1)]);
    assert_eq!(lab.verdicts(joined), [Some("LOCKED"), Some("LOCKED")]);
}

#[test]
fn votes_that_do_not_count_convict_too() {
    let (mut lab, p, q) = rivals();
    lab.say("a", vec![prevote(p, 0), prevote(q, 0)]);
    assert_eq!(
        convicted(&lab),
        [("a".to_owned(), EvidenceRule::Equivocation)]
    );
}

#[test]
fn a_prevote_against_the_lock_convicts_and_a_released_one_does_not() {
    let (mut lab, _, q) = locked();
    let mut released = lab.clone();
    lab.say("a", vec![prevote(q, 1)]);
    assert_eq!(
        convicted(&lab),
        [("a".to_owned(), EvidenceRule::LockViolation)]
    );
    prevotes(&mut released, &["a", "b", "c", "d"], q, 2);
    precommits(&mut released, &["a", "b", "c"], q, 2);
    assert!(released.tally.is_decided(q) && convicted(&released).is_empty());
}

#[test]
fn a_vote_beside_the_freeze_convicts_and_one_before_it_does_not() {
    let (mut lab, p, _) = rivals();
    prevotes(&mut lab, &["a", "b", "c"], p, 0);
    let (mut lab, x) = with_charter(lab);
    lab.approvals(&FOUR, x);
    prevotes(&mut lab, &FOUR, x, 0);
    let parents = lab.above_all("a");
    precommits(&mut lab, &FOUR[..3], x, 0);
    assert!(
        convicted(&lab).is_empty(),
        "a, b and c prevoted P before they precommitted the charter change"
    );
    let vote = lab.precommit("a", lab.ledger, p, 0);
    let beside = lab.entry("a", lab.ledger, &parents, vec![vote]);
    assert_eq!(
        lab.verdicts(beside),
        [None],
        "the vote counts, because its branch does not know the freeze"
    );
    assert_eq!(
        convicted(&lab),
        [("a".to_owned(), EvidenceRule::FreezeViolation)]
    );
}

#[test]
fn honest_sequences_convict_nobody() {
    let (mut lab, p, q) = locked();
    // `a` keeps to its lock and casts the same vote twice. Then a later quorum releases the lock.
    let parents = lab.above_all("a");
    let first = lab.entry("a", lab.ledger, &parents, vec![prevote(p, 1)]);
    let parents = lab.above_all("a");
    let again = lab.entry("a", lab.ledger, &parents, vec![prevote(p, 1)]);
    assert_eq!([first, again].map(|e| lab.verdicts(e)), [[None], [None]]);
    precommits(&mut lab, &["b", "c"], q, 1);
    prevotes(&mut lab, &["a", "b", "c", "d"], q, 2);
    precommits(&mut lab, &["a"], q, 2);
    // Votes under the next charter are counted separately.
    let (mut lab, _) = with_new_charter(lab);
    lab.approvals(&FIVE, q);
    prevotes(&mut lab, &FIVE, q, 0);
    assert!(convicted(&lab).is_empty());
}

#[test]
fn identical_votes_on_two_branches_are_no_fault() {
    let (mut lab, p, _) = rivals();
    let parents = lab.above_all("a");
    let twins = [0, 1].map(|_| lab.entry("a", lab.ledger, &parents, vec![prevote(p, 0)]));
    let joined = lab.entry("a", lab.ledger, &twins, vec![prevote(p, 0)]);
    assert_eq!(lab.verdicts(joined), [None]);
    prevotes(&mut lab, &["b"], p, 0);
    let early = precommit(&mut lab, "b", p, 0);
    assert_eq!(
        lab.verdicts(early),
        [Some("NO_PREVOTE_QUORUM")],
        "three prevotes of one member count once"
    );
    assert!(lab.tally.evidence().is_empty());
}

#[test]
fn a_late_entry_counts_as_if_it_had_come_in_time() {
    let (mut lab, p, q) = rivals();
    let late = lab.entry("d", lab.ledger, &lab.above_all("d"), vec![prevote(q, 0)]);
    let parents = lab.above("a", &[lab.tip("b"), lab.tip("c")]);
    lab.entry("a", lab.ledger, &parents, vec![prevote(p, 0)]);
    prevotes(&mut lab, &["b", "c"], p, 0);
    precommits(&mut lab, &["a", "b", "c"], p, 0);
    let mut other =
        git_quorum_core::consensus::Tally::found(parse(&lab.made[0].raw).unwrap(), lab.made[0].oid)
            .unwrap();
    let mut waiting: Vec<_> = lab.made[1..].to_vec();
    waiting.sort_by_key(|made| made.id == late);
    // Each pass inserts the entries whose parents are there. The late entry comes after all that do
    // not build on it.
    while !waiting.is_empty() {
        waiting.retain(|made| other.insert(parse(&made.raw).unwrap(), made.oid).is_err());
    }
    assert_eq!(other.is_decided(p), lab.tally.is_decided(p));
    assert_eq!(other.decision(p), lab.tally.decision(p));
    assert_eq!(
        (other.discounted().len(), other.evidence()),
        (lab.tally.discounted().len(), lab.tally.evidence())
    );
}

/// A broken slot stays broken, even when its ref is no longer protected.
#[test]
fn a_broken_slot_is_reported_for_ever() {
    let mut lab = Lab::new(&["a"]);
    let genesis = lab.ledger;
    let first = lab.entry("a", genesis, &[genesis], vec![propose(genesis, 1)]);
    let second = lab.entry("a", genesis, &[first], vec![propose(genesis, 2)]);
    let branches = [first, second].map(|p| {
        let votes = lab.entry("a", genesis, &[second], vec![approve(p), prevote(p, 0)]);
        let vote = lab.precommit("a", genesis, p, 0);
        lab.entry("a", genesis, &[votes], vec![vote])
    });
    assert_eq!(lab.tally.broken_slots().count(), 1);

    let mut rules = lab.tally.dag().charter(genesis).unwrap().charter.clone();
    rules = git_quorum_core::charter::Charter::new(
        rules.members().to_vec(),
        vec!["refs/heads/dev".parse().unwrap()],
        vec![],
        rules.rules().clone(),
    )
    .unwrap();
    let change = lab.entry(
        "a",
        genesis,
        &branches,
        vec![propose_charter(genesis, rules)],
    );
    let votes = lab.entry(
        "a",
        genesis,
        &[change],
        vec![approve(change), prevote(change, 0)],
    );
    let vote = lab.precommit("a", genesis, change, 0);
    lab.entry("a", genesis, &[votes], vec![vote]);
    assert_eq!(lab.tally.charter_in_force(), change);
    assert_eq!(lab.tally.broken_slots().count(), 1);
    assert_eq!(convicted(&lab).len(), 2, "by prevote and precommit");
}

/// The tally is written to bytes after the first decision. When a rival is decided later, both are
/// reported as rivals.
#[test]
fn a_slot_can_be_broken_after_the_tally_was_written() {
    let mut lab = Lab::new(&["a"]);
    let genesis = lab.ledger;
    let first = lab.entry("a", genesis, &[genesis], vec![propose(genesis, 1)]);
    let second = lab.entry("a", genesis, &[first], vec![propose(genesis, 2)]);
    let subject = lab.tally.proposal(first).unwrap().slot.subject.clone();
    let mut chains = [first, second].map(|p| {
        let votes = lab.entry("a", genesis, &[second], vec![approve(p), prevote(p, 0)]);
        let vote = lab.precommit("a", genesis, p, 0);
        lab.entry("a", genesis, &[votes], vec![vote]);
        lab.tally = git_quorum_core::consensus::Tally::from_bytes(lab.tally.to_bytes()).unwrap();
        lab.tally.chain(&subject).unwrap()
    });
    chains[1].rivals.sort_by_key(|id| *id == second);
    let found = chains.map(|chain| (chain.decided, chain.rivals));
    assert_eq!(
        found,
        [(vec![first], vec![]), (vec![], vec![first, second])]
    );
}

/// The number of steps that it takes to judge a vote on each of `forks` forks of d's lane.
#[cfg(debug_assertions)]
fn steps_for(forks: usize) -> u64 {
    let (mut lab, p) = proposed();
    lab.approvals(&["a", "b"], p);
    let (base, charter) = (lab.above_all("d"), lab.ledger);
    let root = lab.entry("d", charter, &base, vec![]);
    let before = lookups::made();
    for _ in 0..forks {
        let entry = lab.entry("d", charter, &[root], vec![approve(p), prevote(p, 0)]);
        assert_eq!(lab.verdicts(entry), [None, None]);
    }
    lookups::made() - before
}

/// Four times as many branches must cost about four times the steps, and not sixteen times.
#[cfg(debug_assertions)]
#[test]
fn votes_on_many_forks_cost_in_proportion_to_them() {
    let [few, many] = [100, 400].map(steps_for);
    println!("{few} steps for 100, {many} for 400");
    assert!(
        few > 100 && many < 6 * few,
        "{few} steps for 100, {many} for 400"
    );
}

/// Many branches have a precommit of the charter change. This must not make a vote on each of the
/// other branches more expensive.
#[cfg(debug_assertions)]
#[test]
fn freezes_on_many_forks_cost_in_proportion_to_them() {
    let steps = |forks: usize| {
        let (mut lab, p) = proposed();
        lab.approvals(&["a", "b"], p);
        let change = propose_charter(lab.ledger, charter(&FIVE));
        let change = lab.say("a", vec![change]);
        let (base, charter) = (lab.above_all("d"), lab.ledger);
        let root = lab.entry("d", charter, &base, vec![]);
        for _ in 0..forks {
            let vote = lab.precommit("d", charter, change, 0);
            let entry = lab.entry("d", charter, &[root], vec![vote]);
            assert_eq!(lab.verdicts(entry), [Some("NO_PREVOTE_QUORUM")]);
        }
        let before = lookups::made();
        for _ in 0..forks {
            let entry = lab.entry("d", charter, &[root], vec![approve(p), prevote(p, 0)]);
            assert_eq!(lab.verdicts(entry), [None, None]);
        }
        lookups::made() - before
    };
    let [few, many] = [50, 200].map(steps);
    println!("{few} steps for 50, {many} for 200");
    assert!(
        few > 50 && many < 6 * few,
        "{few} steps for 50, {many} for 200"
    );
}

/// If each precommit of the charter change knows all votes, no pair convicts. The search for
/// evidence must not compare every vote with every precommit.
#[test]
#[cfg(debug_assertions)]
fn evidence_of_many_votes_and_freezes_costs_in_proportion_to_them() {
    let steps = |forks: usize, knows_all: bool| {
        let (mut lab, p) = proposed();
        lab.approvals(&["a", "b"], p);
        let change = propose_charter(lab.ledger, charter(&FIVE));
        let change = lab.say("a", vec![change]);
        let (base, charter) = (lab.above_all("d"), lab.ledger);
        let root = lab.entry("d", charter, &base, vec![]);
        let votes: Vec<_> = (0..forks)
            .map(|_| lab.entry("d", charter, &[root], vec![approve(p), prevote(p, 0)]))
            .collect();
        let mut top = root;
        for some in votes.chunks(200) {
            top = lab.entry("d", charter, &[&[top], some].concat(), vec![]);
        }
        for number in 0..forks {
            let vote = lab.precommit("d", charter, change, 0);
            let last = number + 1 == forks;
            lab.entry(
                "d",
                charter,
                &[if last && !knows_all { root } else { top }],
                vec![vote],
            );
        }
        let before = lookups::made();
        let rules: Vec<_> = lab
            .tally
            .evidence()
            .iter()
            .map(|evidence| evidence.rule)
            .collect();
        assert_eq!(
            rules,
            if knows_all {
                vec![]
            } else {
                vec![EvidenceRule::FreezeViolation]
            }
        );
        lookups::made() - before
    };
    for knows_all in [true, false] {
        let [few, many] = [50, 200].map(|forks| steps(forks, knows_all));
        println!("{few} steps for 50, {many} for 200");
        assert!(
            few > 50 && many < 6 * few,
            "{few} steps for 50, {many} for 200"
        );
    }
}
