//! `parse_again` reads entries whose signatures were checked before. The result must be the same as
//! that of `parse`.

use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::{RejectReason, Round, Statement, parse, parse_again};
use testutils::lab::*;

/// A ledger with a decision, and with a precommit whose signature is for another round.
fn ledger() -> Lab {
    let mut lab = Lab::new(&["a", "b", "c", "d"]);
    let genesis = lab.ledger;
    let p = lab.say("a", vec![propose(genesis, 1)]);
    lab.support(&["a", "b", "c"], p);
    let Statement::Precommit(mut bad) = lab.precommit("a", genesis, p, 1) else {
        unreachable!()
    };
    bad.round = Round::FIRST;
    lab.say("a", vec![Statement::Precommit(bad)]);
    for member in ["a", "b", "c"] {
        let vote = lab.precommit(member, genesis, p, 0);
        lab.say(member, vec![vote]);
    }
    lab
}

#[test]
fn parsing_an_entry_again_gives_the_same_values() {
    for made in ledger().made {
        let (whole, again) = (parse(&made.raw).unwrap(), parse_again(&made.raw).unwrap());
        assert_eq!(
            (again.id, &again.parents, again.time),
            (whole.id, &whole.parents, whole.time)
        );
        assert_eq!(
            (again.member(), again.is_genesis()),
            (whole.member(), whole.is_genesis())
        );
    }
}

#[test]
fn an_entry_that_was_parsed_again_is_accepted_only_as_already_verified() {
    let lab = ledger();
    let mut tally = Tally::found(parse(&lab.made[0].raw).unwrap(), lab.made[0].oid).unwrap();
    for made in &lab.made[1..] {
        let refused = tally
            .insert(parse_again(&made.raw).unwrap(), made.oid)
            .unwrap_err();
        assert_eq!(refused.reason, RejectReason::BadSignature);
        // A cache may list every entry as checked, except the one whose precommit has a bad
        // signature.
        let bad = lab
            .tally
            .has_bad_agreement_signature(lab.tally.dag().find(made.id).unwrap());
        let taken = match bad {
            true => tally.insert(parse(&made.raw).unwrap(), made.oid),
            false => tally.insert_checked(parse_again(&made.raw).unwrap(), made.oid),
        };
        assert_eq!(tally.has_bad_agreement_signature(taken.unwrap()), bad);
    }
    assert_eq!(tally.discounted(), lab.tally.discounted());
    assert_eq!(tally.discounted().len(), 1);
    let decided = |tally: &Tally| {
        tally
            .proposals()
            .map(|p| tally.decision(p.id))
            .collect::<Vec<_>>()
    };
    assert_eq!(decided(&tally), decided(&lab.tally));
}

#[test]
fn checking_a_signature_ahead_gives_the_same_verdict() {
    let lab = ledger();
    let genesis = || Tally::found(parse(&lab.made[0].raw).unwrap(), lab.made[0].oid).unwrap();
    let (mut tally, first) = (genesis(), &lab.made[1]);
    let mut entry = parse(&first.raw).unwrap();
    entry.check_ahead();
    assert!(tally.insert(entry, first.oid).is_ok());
    // Puts the signature of another entry, by the same key, into this one.
    let other = &lab.made[2].raw;
    let header = |raw: &[u8]| {
        let text = String::from_utf8(raw.to_vec()).unwrap();
        let start = text.find("gpgsig ").unwrap();
        let end = text.find(" -----END SSH SIGNATURE-----").unwrap();
        text[start..end].to_owned()
    };
    let mixed = String::from_utf8(first.raw.clone())
        .unwrap()
        .replace(&header(&first.raw), &header(other));
    let mut entry = parse(mixed.as_bytes()).unwrap();
    entry.check_ahead();
    assert_eq!(
        genesis().insert(entry, first.oid).unwrap_err().reason,
        RejectReason::BadSignature
    );
}
