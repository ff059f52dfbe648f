//! Bugs that the searches found, each as the smallest scenario that shows it.

use std::time::Duration;

use git_quorum_core::consensus::{Draft, DueVote, Patience, Slot, Subject, Timer, TimerEvent};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{EntryIndex, Round};
use testutils::lab::{Lab, approve, name, prevote, propose};

/// A tool must not prevote in a round in which its member has precommitted (duties.md).
///
/// Here `a` has a lock on p from round 0. The others do not know the prevotes behind that lock, and
/// prevote q in round 1. So `a` may precommit q in round 1 (rule 2), which makes q its lock. A
/// prevote of q in round 1 would now count. But together with the precommit of p it is a lock
/// violation (rule 7 (ii)), because no round between the two released the lock.
#[test]
fn a_member_casts_no_prevote_in_a_round_after_its_precommit() {
    let mut lab = Lab::new(&["a", "b", "c", "d"]);
    let p = lab.say("a", vec![propose(lab.ledger, 1)]);
    let q = lab.say("b", vec![propose(lab.ledger, 2)]);
    for member in ["a", "b", "c", "d"] {
        lab.say(member, vec![approve(p), approve(q)]);
    }
    let approved = lab.above_all("d");
    for member in ["b", "c"] {
        lab.say(member, vec![prevote(p, 0)]);
    }
    let hidden = lab.entry("d", lab.ledger, &approved, vec![prevote(p, 0)]);
    let shown = lab.above("a", &[lab.tip("b"), lab.tip("c"), hidden]);
    let lock = lab.precommit("a", lab.ledger, p, 0);
    lab.entry("a", lab.ledger, &shown, vec![prevote(p, 0), lock]);
    for member in ["b", "c", "d"] {
        lab.say(member, vec![prevote(q, 1)]);
    }
    let switch = lab.precommit("a", lab.ledger, q, 1);
    lab.say("a", vec![switch]);
    assert!(
        lab.tally.evidence().is_empty(),
        "so far nobody is convicted"
    );
    assert_eq!(due(&lab, "a", p), None);
    lab.say("a", vec![prevote(q, 1)]);
    assert_eq!(
        lab.tally.evidence().len(),
        1,
        "the vote counts, and convicts"
    );
}

/// The vote that is due for a member that knows every entry. It no longer waits for
/// the guide of round 1, and it is too early to go on to round 2.
fn due(lab: &Lab, member: &str, of_slot: EntryId) -> Option<DueVote> {
    let slot: &Slot = &lab.tally.proposal(of_slot).unwrap().slot;
    assert!(matches!(slot.subject, Subject::Ref(_)));
    let parents: Vec<EntryIndex> = lab
        .above_all(member)
        .iter()
        .filter_map(|p| lab.tally.dag().find(*p))
        .collect();
    let draft = Draft::new(&lab.tally, &name(member), lab.ledger, &parents);
    let timer = |round, event| Timer {
        charter: lab.ledger,
        slot: slot.clone(),
        round: Round::new(round),
        event,
    };
    let ran_out = [
        (timer(0, TimerEvent::Voted), Duration::from_secs(1)),
        (timer(1, TimerEvent::Entered), Duration::from_secs(1)),
    ]
    .into();
    draft
        .due(&Patience {
            unit: Duration::from_millis(1),
            elapsed: ran_out,
        })
        .vote
}
