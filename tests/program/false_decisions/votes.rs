//! Tests votes and signatures in places where they do not belong.

use std::collections::BTreeSet;

use git_quorum_audit::{Backing, Location, Strictness, Violation, audit_ref, verify};
use git_quorum_core::charter::{Charter, ProposedCharter, Removal};
use git_quorum_core::consensus::{
    Draft, DueVote, Patience, agreement_statement, pre_authentication_encoding,
};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{
    CharterProposal, Precommit, RejectReason, Round, Statement, Verdict, Withdraw,
};
use testutils::fixtures::false_decisions::FOUR;
use testutils::lab::*;
use testutils::world::World;

/// Two rivals that all four members approve. a, b and c prevote P in round 0.
fn rivals() -> (Lab, EntryId, EntryId) {
    let mut lab = Lab::new(&FOUR);
    let p = lab.say("a", vec![propose(lab.ledger, 1)]);
    let q = lab.say("b", vec![propose(lab.ledger, 2)]);
    for member in FOUR {
        lab.say(member, vec![approve(p), approve(q)]);
    }
    for member in ["a", "b", "c"] {
        lab.say(member, vec![prevote(p, 0)]);
    }
    (lab, p, q)
}

/// The same, and a, b and c decide P.
fn decided() -> (Lab, EntryId, EntryId) {
    let (mut lab, p, q) = rivals();
    for member in ["a", "b", "c"] {
        let vote = lab.precommit(member, lab.ledger, p, 0);
        lab.say(member, vec![vote]);
    }
    assert!(lab.tally.is_decided(p));
    (lab, p, q)
}

fn signature_of(vote: &Statement) -> [u8; 64] {
    let Statement::Precommit(vote) = vote else {
        panic!("{vote:?}")
    };
    vote.signature
}

/// A charter with these members. `removed` has the former members, each with its last entry.
fn change(lab: &Lab, members: &[&str], removed: &[(&str, Option<EntryId>)]) -> Statement {
    let base = lab.tally.charter_in_force();
    let removal = |(m, last): &(&str, Option<EntryId>)| Removal {
        key: public_key(m),
        last: *last,
        name: name(m),
    };
    let plain = charter(members);
    let removed = removed.iter().map(removal).collect();
    let charter = Charter::new(
        plain.members().to_vec(),
        plain.protected().to_vec(),
        removed,
        plain.rules().clone(),
    )
    .unwrap();
    let charter = ProposedCharter::Known(Box::new(charter));
    Statement::ProposeCharter(CharterProposal {
        base,
        charter,
        text: String::new(),
        title: "members".into(),
    })
}

fn decide(lab: &mut Lab, members: &[&str], proposal: EntryId) {
    lab.support(members, proposal);
    let charter = lab.tally.charter_in_force();
    for member in members {
        let vote = lab.precommit(member, charter, proposal, 0);
        let entry = lab.say(member, vec![vote]);
        assert_eq!(lab.verdicts(entry), [None]);
    }
    assert!(lab.tally.is_decided(proposal));
}

/// Signatures that were made for something else: by another member, or for another round, proposal,
/// charter or ledger.
#[test]
fn an_agreement_signature_counts_only_for_its_own_vote() {
    let (lab, p, q) = rivals();
    let mut elsewhere = Lab::new(&["a", "b", "c", "d", "e"]);
    let same = elsewhere.say("a", vec![propose(elsewhere.ledger, 1)]);
    let others = [
        ("of another member", lab.precommit("b", lab.ledger, p, 0)),
        ("of another round", lab.precommit("a", lab.ledger, p, 1)),
        ("of another proposal", lab.precommit("a", lab.ledger, q, 0)),
        (
            "of another ledger",
            elsewhere.precommit("a", elsewhere.ledger, same, 0),
        ),
        (
            "of nothing",
            Statement::Precommit(Precommit {
                proposal: p,
                round: Round::FIRST,
                signature: [0; 64],
            }),
        ),
    ];
    for (what, other) in others {
        let mut lab = lab.clone();
        let vote = Precommit {
            proposal: p,
            round: Round::FIRST,
            signature: signature_of(&other),
        };
        let entry = lab.say("a", vec![Statement::Precommit(vote)]);
        assert_eq!(
            lab.verdicts(entry),
            [Some("BAD_AGREEMENT_SIGNATURE")],
            "{what}"
        );
        assert!(
            lab.tally.evidence().is_empty(),
            "{what}: the signature must not convict its author"
        );
    }
}

#[test]
fn an_agreement_signature_of_an_earlier_charter_does_not_count_under_the_next() {
    let (mut lab, p, _) = rivals();
    let first = lab.ledger;
    let more = change(&lab, &["a", "b", "c", "d", "e"], &[]);
    let x = lab.say("a", vec![more]);
    decide(&mut lab, &["a", "b", "c"], x);
    for member in ["a", "b", "c", "d"] {
        lab.say(member, vec![prevote(p, 0)]);
    }
    let signature = signature_of(&lab.precommit("a", first, p, 0));
    let entry = lab.say(
        "a",
        vec![Statement::Precommit(Precommit {
            proposal: p,
            round: Round::FIRST,
            signature,
        })],
    );
    assert_eq!(lab.verdicts(entry), [Some("BAD_AGREEMENT_SIGNATURE")]);
    let good = lab.precommit("b", x, p, 0);
    let entry = lab.say("b", vec![good]);
    assert_eq!(
        lab.verdicts(entry),
        [None],
        "the correct signature must count"
    );
}

/// A certificate needs q signatures of one statement. Signatures for two rounds or for two
/// proposals do not add up, and neither do two signatures of one member.
#[test]
fn signatures_of_different_statements_make_no_certificate() {
    let (lab, p, q) = rivals();
    let charter = lab.tally.dag().charter(lab.ledger).unwrap().charter.clone();
    let signed =
        |member: &str, v, round| signature_of(&lab.precommit(member, lab.ledger, v, round));
    let signers = |signatures: &[[u8; 64]], v, round| {
        let body = pre_authentication_encoding(
            &agreement_statement(&lab.tally, lab.ledger, v, Round::new(round)).unwrap(),
        );
        let signed_by = |key: &git_quorum_core::charter::PublicKey| {
            signatures.iter().any(|s| key.verifies(&body, s))
        };
        charter
            .voters()
            .filter(|member| signed_by(&member.key))
            .count()
    };
    let whole = [signed("a", p, 0), signed("b", p, 0), signed("c", p, 0)];
    assert_eq!(signers(&whole, p, 0), 3);
    let parts = [
        [signed("a", p, 0), signed("b", p, 0), signed("c", p, 1)],
        [signed("a", p, 0), signed("b", q, 0), signed("c", q, 0)],
        [signed("a", p, 0), signed("b", p, 0), signed("a", p, 0)],
    ];
    for parts in parts {
        for (v, round) in [(p, 0), (p, 1), (q, 0), (q, 1)] {
            assert!(signers(&parts, v, round) < 3);
        }
    }
}

/// A member on three branches, each with all its votes, counts once.
#[test]
fn a_member_on_many_branches_counts_once() {
    let mut lab = Lab::new(&FOUR);
    let p = lab.say("a", vec![propose(lab.ledger, 1)]);
    lab.approvals(&["a", "b"], p);
    let parents = lab.above_all("d");
    for branch in 0..3u8 {
        let said = vec![review(p, Verdict::Approve), prevote(p, 0)];
        let entry = lab.entry("d", lab.ledger, &parents, said);
        assert_eq!(lab.verdicts(entry), [None, None], "branch {branch}");
    }
    lab.say("a", vec![prevote(p, 0)]);
    let vote = lab.precommit("a", lab.ledger, p, 0);
    let entry = lab.say("a", vec![vote]);
    assert_eq!(lab.verdicts(entry), [Some("NO_PREVOTE_QUORUM")]);
    assert_eq!(lab.tally.approvers(lab.ledger, p).len(), 3);
}

/// No later statement of any member undoes a decision.
#[test]
fn no_later_statement_undoes_a_decision() {
    let (mut lab, p, q) = decided();
    let decision = lab.tally.decision(p);
    lab.say("a", vec![Statement::Withdraw(Withdraw { proposal: p })]);
    for member in FOUR {
        lab.say(member, vec![review(p, Verdict::Reject)]);
    }
    // `d` votes for both rivals, which convicts it.
    let parents = [lab.ledger, q];
    let lying = lab.above("d", &parents[1..]);
    lab.entry("d", lab.ledger, &lying, vec![prevote(q, 0)]);
    lab.say("d", vec![prevote(p, 0), prevote(q, 0)]);
    let fewer = change(&lab, &["b", "c", "d"], &[("a", None)]);
    let x = lab.say("b", vec![fewer]);
    decide(&mut lab, &["b", "c", "d"], x);
    assert_eq!(lab.tally.decision(p), decision);
    assert!(lab.tally.is_decided(p) && !lab.tally.is_decided(q));
}

/// The next charter no longer protects main, so the decision is on no chain.
#[test]
fn a_decision_about_a_ref_that_lost_its_protection_is_still_audited() {
    let (mut lab, p, _) = decided();
    let plain = charter(&FOUR);
    let elsewhere = Charter::new(
        plain.members().to_vec(),
        vec!["refs/heads/elsewhere".parse().unwrap()],
        vec![],
        plain.rules().clone(),
    );
    let x = CharterProposal {
        base: lab.ledger,
        charter: ProposedCharter::Known(Box::new(elsewhere.unwrap())),
        text: String::new(),
        title: "elsewhere".into(),
    };
    let x = lab.say("a", vec![Statement::ProposeCharter(x)]);
    decide(&mut lab, &["a", "b", "c"], x);
    let subject = &lab.tally.proposal(p).unwrap().slot.subject;
    assert!(lab.tally.chain(subject).is_none());

    let world = World::new();
    let objects = world.open(&world.server("server.git")).objects().unwrap();
    let found = verify(
        &lab.tally,
        &objects,
        vec![],
        Strictness::default(),
        |_, _| (),
    );
    let audited: BTreeSet<_> = found.decisions.iter().map(|d| d.proposal).collect();
    assert_eq!(audited, BTreeSet::from([p, x]));
}

/// Lets these members approve a proposal and vote for it, under a charter that they name.
fn agree_under(lab: &mut Lab, charter: EntryId, members: &[&str], proposal: EntryId) {
    let mut say = |member: &str, vote: &dyn Fn(&Lab) -> Statement| {
        let (parents, vote) = (lab.above_all(member), vote(lab));
        lab.entry(member, charter, &parents, vec![vote]);
    };
    for member in members {
        say(member, &|_| approve(proposal));
    }
    for member in members {
        say(member, &|_| prevote(proposal, 0));
    }
    for member in members {
        say(member, &|lab| lab.precommit(member, charter, proposal, 0));
    }
}

/// CVE-2026-128036: of the policies between the first and the last one, only the root's signatures
/// were checked.
///
/// The charter in the middle gives keys of c and d a quorum. With b they may decide that. Without b
/// they are too few, although everything after this charter has all votes that it needs.
#[test]
fn a_charter_in_the_middle_of_the_chain_that_no_quorum_decided_fails_verification() {
    let forgers = ["c", "d", "e", "f", "g", "h", "i"];
    let main = "refs/heads/main".parse().unwrap();
    let world = World::new();
    let objects = world.open(&world.server("server.git")).objects().unwrap();
    for (deciders, backing) in [
        (&["b", "c", "d"][..], Backing::Backed),
        (&["c", "d"], Backing::NotBacked),
    ] {
        let (mut lab, honest, _) = decided();
        let first = lab.ledger;
        let more = change(&lab, &["a", "b", "c", "d", "e", "f", "g", "h", "i"], &[]);
        let middle = lab.say("c", vec![more]);
        agree_under(&mut lab, first, deciders, middle);

        let all = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"];
        let Statement::ProposeCharter(mut last) = change(&lab, &all, &[]) else {
            panic!()
        };
        last.base = middle;
        let parents = lab.above_all("c");
        let last = lab.entry("c", middle, &parents, vec![Statement::ProposeCharter(last)]);
        agree_under(&mut lab, middle, &forgers, last);

        let Statement::Propose(forged) = propose(honest, 3) else {
            panic!()
        };
        let value = forged.to;
        let parents = lab.above_all("c");
        let forged = lab.entry("c", last, &parents, vec![Statement::Propose(forged)]);
        agree_under(&mut lab, last, &forgers, forged);

        let place = Location::Remote("origin".to_owned());
        let audit = audit_ref(&lab.tally, &main, place, value).unwrap();
        assert_eq!(audit.backing, backing, "{deciders:?}");
        let found = verify(
            &lab.tally,
            &objects,
            vec![audit],
            Strictness::default(),
            |_, _| (),
        );
        let is_about_main = |found: &Violation| matches!(found, Violation::NotBacked { .. });
        let fails = found.violations.iter().any(is_about_main);
        assert_eq!(fails, backing == Backing::NotBacked, "{deciders:?}");
        assert!(lab.tally.is_decided(honest));
    }
}

/// An old charter cannot get a quorum any more. The members that decided its change cast no more
/// votes under it, and f leaked keys are too few.
#[test]
fn an_old_charter_decides_nothing_after_its_change() {
    let (mut lab, p, q) = rivals();
    let old = lab.ledger;
    let fewer = change(&lab, &["a", "b", "c"], &[("d", None)]);
    let x = lab.say("a", vec![fewer]);
    decide(&mut lab, &["a", "b", "c"], x);
    for member in ["a", "b", "c"] {
        for v in [p, q] {
            let entry = lab.entry(member, old, &lab.above_all(member), vec![prevote(v, 0)]);
            assert_eq!(lab.verdicts(entry), [Some("FROZEN")], "{member}");
        }
    }
    // The removed member's key can still sign under the old charter. But it is only one of four.
    let parents = lab.above_all("d");
    let entry = lab.entry("d", old, &parents, vec![prevote(q, 0)]);
    assert_eq!(lab.verdicts(entry), [None]);
    let vote = lab.precommit("d", old, q, 0);
    let entry = lab.entry("d", old, &lab.above_all("d"), vec![vote]);
    assert_eq!(lab.verdicts(entry), [Some("NO_PREVOTE_QUORUM")]);
}

/// Entries of others cannot convict a member.
#[test]
fn entries_of_others_cannot_convict_a_member() {
    let (mut lab, p, q) = decided();
    assert!(lab.tally.evidence().is_empty());
    // `d` signs entries that refer to a's proposals, votes and signatures in every possible way.
    for said in [
        vec![review(q, Verdict::Approve), prevote(q, 0)],
        vec![lab.precommit("a", lab.ledger, p, 0)],
        vec![lab.precommit("a", lab.ledger, q, 0)],
        vec![prevote(p, 1), prevote(q, 1)],
    ] {
        let parents = lab.above("d", &[p, q]);
        lab.entry("d", lab.ledger, &parents, said);
    }
    assert!(
        lab.tally.evidence().iter().all(|e| e.member == name("d")),
        "{:?}",
        lab.tally.evidence()
    );
    // `d` cannot sign in the name of `a`.
    let payload = lab.payload("a", lab.ledger, &lab.above_all("a"), vec![prevote(q, 0)]);
    let forged = lab.make_by(&payload, "d");
    assert_eq!(
        lab.take(forged).unwrap_err().reason,
        RejectReason::BadSignature
    );
}

/// A vote in the highest possible round does not count, and moves nobody to that round.
#[test]
fn a_vote_in_the_highest_possible_round_moves_nobody_there() {
    let mut lab = Lab::new(&FOUR);
    let p = lab.say("a", vec![propose(lab.ledger, 1)]);
    for member in FOUR {
        lab.say(member, vec![approve(p)]);
    }
    let entry = lab.say("d", vec![prevote(p, u32::MAX)]);
    assert_eq!(lab.verdicts(entry), [Some("ROUND_NOT_ENTERED")]);
    let ids = lab.above_all("a");
    let parents: Vec<_> = ids
        .iter()
        .map(|id| lab.tally.dag().find(*id).unwrap())
        .collect();
    let due = Draft::new(&lab.tally, &name("a"), lab.ledger, &parents).due(&Patience::default());
    assert_eq!(due.vote, Some(DueVote::Prevote(p, Round::FIRST)));
    for member in ["a", "b", "c"] {
        lab.say(member, vec![prevote(p, 0)]);
    }
    for member in ["a", "b", "c"] {
        let vote = lab.precommit(member, lab.ledger, p, 0);
        lab.say(member, vec![vote]);
    }
    assert!(lab.tally.is_decided(p));
}
