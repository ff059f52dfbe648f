//! Which forge proposals a member votes for and relays, and which ones tools still look at.

use std::time::Duration;

use git_quorum_core::consensus::{Draft, Due, DueVote, Patience, parents_for};
use git_quorum_core::ledger::{Round, Verdict};

use super::*;
use crate::scenes::{changed_by, decide, precommits, prevotes};

const LONG: Patience = Patience {
    unit: Duration::from_secs(1),
    elapsed: std::collections::BTreeMap::new(),
};

/// Returns the draft of a member that knows every entry, and has confirmed these proposals.
fn draft(lab: &Lab, member: &str, live: &[EntryId]) -> Draft {
    let parents = parents_for(&lab.tally, &name(member));
    let charter = lab.tally.charter_in_force();
    let mut draft = Draft::new(&lab.tally, &name(member), charter, &parents);
    draft.confirm(live.iter().copied().collect());
    draft
}

fn due(lab: &Lab, member: &str, live: &[EntryId]) -> Due {
    draft(lab, member, live).due(&LONG)
}

fn approved() -> (Lab, EntryId) {
    let mut lab = team();
    let p = propose_for(&mut lab, "alice", 1, 1);
    lab.approvals(&THREE, p);
    (lab, p)
}

/// Alice proposes what the forge really merged for a cleared request.
fn follow_up(lab: &mut Lab, of: EntryId) -> EntryId {
    let said = vec![
        propose(lab.ledger, 9),
        request(1, OTHER_ACCOUNT),
        receipt(of, START, 0xab),
    ];
    lab.say("alice", said)
}

fn is_unfinished(lab: &Lab, id: EntryId) -> bool {
    lab.tally.unfinished().any(|it| it.id == id)
}

#[test]
fn a_member_prevotes_only_the_forge_proposals_that_it_has_confirmed() {
    let (mut lab, p) = approved();
    let unapproved = propose_for(&mut lab, "alice", 2, 2);
    prevotes(&mut lab, &["alice", "bob"], p, 0);
    assert_eq!(due(&lab, "dave", &[unapproved]).vote, None);
    let vote = DueVote::Prevote(p, Round::FIRST);
    assert_eq!(due(&lab, "dave", &[p]).vote, Some(vote));
}

#[test]
fn a_member_does_not_prevote_a_confirmed_proposal_over_an_objection() {
    let (mut lab, p) = approved();
    lab.say("erin", vec![review(p, Verdict::Reject)]);
    assert_eq!(due(&lab, "dave", &[p]).vote, None);
}

#[test]
fn a_prevote_quorum_replaces_the_confirmation() {
    let (mut lab, p) = approved();
    prevotes(&mut lab, &THREE, p, 0);
    let vote = DueVote::Precommit(p, Round::FIRST);
    assert_eq!(due(&lab, "dave", &[]).vote, Some(vote));
}

#[test]
fn a_request_that_is_merged_before_its_last_precommit_is_still_decided() {
    let (mut lab, p) = approved();
    each_says(&mut lab, &THREE, &tip_for(p, START));
    prevotes(&mut lab, &THREE, p, 0);
    precommits(&mut lab, &["alice", "bob"], p, 0);
    each_says(&mut lab, &THREE, &revoke(p, 0xab));
    let vote = DueVote::Precommit(p, Round::FIRST);
    assert_eq!(due(&lab, "carol", &[]).vote, Some(vote));
    precommits(&mut lab, &["carol"], p, 0);
    assert!(!is_unfinished(&lab, p));
}

#[test]
fn four_voters_decide_ten_requests_at_once() {
    let mut lab = team();
    let all: Vec<_> = (1..=10)
        .map(|n| propose_for(&mut lab, "alice", n.into(), n))
        .collect();
    for member in THREE {
        lab.say(member, all.iter().copied().map(approve).collect());
    }
    for member in [VOTERS, VOTERS].concat() {
        let mut draft = draft(&lab, member, &all);
        while let Some(vote) = draft.due(&LONG).vote {
            let said = match vote {
                DueVote::Prevote(p, round) => prevote(p, round),
                DueVote::Precommit(p, round) => lab.precommit(member, lab.ledger, p, round),
            };
            draft.add(said).unwrap();
        }
        lab.say(member, draft.statements().to_vec());
    }
    for p in &all {
        assert_eq!(lab.tally.decision(*p).unwrap().round, Round::FIRST);
    }
    assert!(lab.tally.discounted().is_empty() && lab.tally.evidence().is_empty());
    assert_eq!(due(&lab, "alice", &all), Due::default());
}

/// Only Alice knows Dave's precommit, which decides. Bob goes on to round 1 without it.
fn assert_is_relayed_once(mut lab: Lab, p: EntryId) {
    lab.approvals(&THREE, p);
    prevotes(&mut lab, &THREE, p, 0);
    precommits(&mut lab, &["alice", "carol"], p, 0);
    let without_dave = lab.above_all("bob");
    precommits(&mut lab, &["dave"], p, 0);
    assert!(lab.tally.is_decided(p));
    assert!(!due(&lab, "alice", &[]).relay, "nobody has missed it yet");
    let late = lab.entry("bob", lab.ledger, &without_dave, vec![prevote(p, 1)]);
    assert_eq!(lab.verdicts(late), [None]);
    assert!(due(&lab, "alice", &[]).relay);
    lab.say("alice", vec![]);
    assert!(!due(&lab, "alice", &[]).relay);
}

#[test]
fn a_member_relays_a_clearance_that_another_voter_has_missed() {
    let (lab, p) = approved();
    assert_is_relayed_once(lab, p);
}

#[test]
fn a_member_relays_a_missed_clearance_that_is_finished() {
    let (mut lab, p) = approved();
    let q = follow_up(&mut lab, p);
    assert_is_relayed_once(lab.clone(), q);
    each_says(&mut lab, &THREE, &revoke(p, 0xab));
    assert_is_relayed_once(lab, p);
}

#[test]
fn a_clearance_is_unfinished_until_a_least_quorum_revokes_it() {
    let (mut lab, p) = approved();
    decide(&mut lab, &THREE, p);
    each_says(&mut lab, &["erin"], &veto(p, START));
    each_says(&mut lab, &["alice", "bob", "bob"], &revoke(p, START));
    assert!(is_unfinished(&lab, p));
    each_says(&mut lab, &["dave"], &revoke(p, 0xab));
    assert!(!is_unfinished(&lab, p));
}

#[test]
fn a_withdrawn_proposal_is_unfinished_once_more_than_f_voters_have_signed_tips() {
    let (mut lab, p) = approved();
    lab.say("alice", vec![withdraw(p)]);
    each_says(&mut lab, &["dave", "dave"], &tip_for(p, START));
    assert!(!is_unfinished(&lab, p));
    each_says(&mut lab, &["carol"], &tip_for(p, START));
    assert!(is_unfinished(&lab, p));
}

#[test]
fn a_follow_up_is_finished_with_its_decision() {
    let (mut lab, p) = approved();
    let q = follow_up(&mut lab, p);
    assert!(is_unfinished(&lab, q));
    decide(&mut lab, &THREE, q);
    assert!(!is_unfinished(&lab, q));
}

#[test]
fn a_new_period_ends_the_proposals_of_the_earlier_one() {
    let (mut lab, p) = approved();
    prevotes(&mut lab, &THREE, p, 0);
    changed_by(&mut lab, &THREE, on_forge(&forge_team(), 0xab));
    assert!(!is_unfinished(&lab, p));
    assert_eq!(due(&lab, "dave", &[p]), Due::default());
}
