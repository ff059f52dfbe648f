//! The duties of an honest member's tool (`ledger-spec/duties.md`), each in a small
//! ledger.
//!
//! `tests/search/model/liveness.rs` searches for ledgers in which these duties are not enough.

use std::time::Duration;

use git_quorum_core::charter::{Charter, Member};
use git_quorum_core::consensus::{DueVote, Patience, Timer, TimerEvent, parents_for};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Round;
use testutils::lab::*;

use crate::scenes::{FIVE, FOUR, decide, due, precommits, prevotes, propose_charter};

const LONG: Patience = Patience {
    unit: Duration::from_secs(1),
    elapsed: std::collections::BTreeMap::new(),
};

/// All four members approve three rivals. `a`, `b` and `d` prevote one rival each, so no rival can
/// win in round 0. The entries of `a` and `b` do not build on d's vote. So `c`, which now goes on
/// to round 1, has to relay these votes.
fn split(lab: &mut Lab) {
    let rivals = [1, 2, 3].map(|n| lab.say("a", vec![propose(lab.ledger, n)]));
    for member in FOUR {
        lab.say(member, rivals.map(approve).to_vec());
    }
    for (member, rival) in ["a", "b", "d"].into_iter().zip(rivals) {
        lab.say(member, vec![prevote(rival, 0)]);
    }
}

#[test]
fn a_member_relays_the_votes_that_let_it_go_on_once() {
    let mut lab = Lab::new(&FOUR);
    split(&mut lab);
    let first = due(&lab, "c", &LONG);
    assert!(
        first.relay && first.vote.is_none() && !first.waiting.is_empty(),
        "{first:?}"
    );
    lab.say("c", vec![]);
    assert!(!due(&lab, "c", &LONG).relay, "c has relayed the votes");
}

#[test]
fn nobody_relays_votes_that_f_plus_1_others_have_relayed() {
    let mut lab = Lab::new(&FOUR);
    split(&mut lab);
    lab.say("d", vec![]);
    assert!(
        due(&lab, "c", &LONG).relay,
        "only one other member has relayed the votes, and it may be faulty"
    );
    lab.say("b", vec![]);
    assert!(
        !due(&lab, "c", &LONG).relay,
        "two others have relayed the votes"
    );
}

/// A decided charter adds `b` and `c`. Before, `d` had proposed another charter, which gives the
/// name `b` a key of d's own. That charter was never decided. So an entry signed with that key
/// relays nothing.
#[test]
fn an_entry_signed_with_a_false_key_relays_nothing() {
    let mut lab = Lab::new(&["a", "d"]);
    let (stolen, plain) = (charter(&["a", "d"]), charter(&FOUR));
    let mut members = stolen.members().to_vec();
    members.insert(
        1,
        Member {
            key: public_key("thief"),
            ..voter("b")
        },
    );
    let stolen = Charter::new(
        members,
        plain.protected().to_vec(),
        vec![],
        stolen.rules().clone(),
    )
    .unwrap();
    let never = lab.say("d", vec![propose_charter(lab.ledger, stolen)]);
    let x = lab.say("a", vec![propose_charter(lab.ledger, plain)]);
    decide(&mut lab, &["a", "d"], x);
    split(&mut lab);
    let payload = lab.payload("b", never, &[lab.ledger, never, lab.tip("d")], vec![]);
    let made = lab.make_by(&payload, "thief");
    lab.take(made).unwrap();
    assert!(
        lab.tally.dag().tips(&name("b")).len() > 1,
        "the forged entry is there"
    );
    assert!(due(&lab, "c", &LONG).relay);
}

/// The new charter takes the vote of `a` away. Only `a` knows d's precommit, which decided that
/// charter. When the others vote on in the next round, `a` must relay the decision.
#[test]
fn a_member_that_lost_its_vote_still_relays_the_decision() {
    let mut lab = Lab::new(&FOUR);
    let five = charter(&FIVE);
    let mut members = five.members().to_vec();
    members[0].vote = false;
    let next = Charter::new(
        members,
        five.protected().to_vec(),
        vec![],
        five.rules().clone(),
    )
    .unwrap();
    let x = lab.say("a", vec![propose_charter(lab.ledger, next)]);
    for member in FOUR {
        lab.say(member, vec![approve(x)]);
    }
    prevotes(&mut lab, &FOUR, x, 0);
    precommits(&mut lab, &["b", "c"], x, 0);
    let without_d = [lab.tip("b"), lab.tip("c")];
    precommits(&mut lab, &["d"], x, 0);
    assert_eq!(lab.tally.charter_in_force(), x);
    assert!(
        !due(&lab, "a", &LONG).relay,
        "no vote shows yet that somebody lacks the decision"
    );
    let parents = lab.above("b", &without_d);
    lab.entry("b", lab.ledger, &parents, vec![prevote(x, 1)]);
    assert!(due(&lab, "a", &LONG).relay);
}

/// P is handed down and gets a prevote quorum under the new charter. Then votes that `c` held back
/// hand down Q instead. All members still prefer P (5b). Nobody has approved P under the new
/// charter, but the prevote quorum is enough support for a vote (rule 1).
#[test]
fn a_prevote_quorum_supports_a_vote_although_a_rival_was_handed_down() {
    let mut lab = Lab::new(&["a", "b", "c"]);
    let p = lab.say("a", vec![propose(lab.ledger, 1)]);
    let q = lab.say("c", vec![propose(lab.ledger, 2)]);
    for member in ["a", "b", "c"] {
        lab.say(member, vec![approve(p), approve(q)]);
    }
    prevotes(&mut lab, &["a", "b"], p, 0);
    prevotes(&mut lab, &["b"], q, 1);
    let first = lab.ledger;
    let open = [lab.tip("a"), lab.tip("b")];
    let before = lab.tip("c");
    let hidden = lab.entry("c", first, &lab.above_all("c"), vec![prevote(q, 1)]);
    assert_eq!(lab.verdicts(hidden), [None]);

    let next = charter(&["a", "b", "c", "d"]);
    let mut tips = open;
    let mut say = |lab: &mut Lab, who: usize, charter: EntryId, said: Vec<_>| {
        let parents = lab.above(["a", "b"][who], &[tips[1 - who]]);
        tips[who] = lab.entry(["a", "b"][who], charter, &parents, said);
        assert!(
            lab.verdicts(tips[who]).iter().all(Option::is_none),
            "{:?}",
            lab.verdicts(tips[who])
        );
        tips[who]
    };
    let x = say(&mut lab, 0, first, vec![propose_charter(first, next)]);
    for statement in [approve(x), prevote(x, 0)] {
        for who in [0, 1] {
            say(&mut lab, who, first, vec![statement.clone()]);
        }
    }
    for who in [0, 1] {
        let vote = lab.precommit(["a", "b"][who], first, x, 0);
        say(&mut lab, who, first, vec![vote]);
    }
    // Three of four are now a quorum. `c` hides one of its entries and does not build on it, so `c`
    // is a liar.
    for who in [0, 1] {
        say(&mut lab, who, x, vec![prevote(p, 0)]);
    }
    let fork = lab.entry("c", x, &[before, tips[0], tips[1]], vec![prevote(p, 0)]);
    assert_eq!(lab.verdicts(fork), [None]);

    let slot = lab.tally.proposal(p).unwrap().slot.clone();
    let gone = Timer {
        charter: x,
        slot,
        round: Round::new(1),
        event: TimerEvent::Entered,
    };
    let waited = Patience {
        unit: Duration::from_millis(1),
        elapsed: [(gone, Duration::from_secs(1))].into(),
    };
    assert_eq!(
        due(&lab, "a", &waited).vote,
        Some(DueVote::Prevote(p, Round::new(1)))
    );
}

/// Such a parent would make every later entry of version 1 malformed.
#[test]
fn nobody_builds_on_an_entry_under_an_upgrade_that_is_not_decided() {
    let mut lab = Lab::new(&FOUR);
    let upgrade = lab.say(
        "d",
        vec![propose_charter(lab.ledger, charter(&FOUR).upgraded())],
    );
    lab.entry("d", upgrade, &[upgrade], vec![]);
    let parents = parents_for(&lab.tally, &name("a")).into_iter();
    let ids: Vec<_> = parents
        .map(|index| lab.tally.dag().entry(index).id)
        .collect();
    assert_eq!(ids, [lab.ledger, upgrade]);
}
