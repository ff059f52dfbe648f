//! Tests that the gate refuses false renewals and batches. Nobody reviews their commits.

use git_quorum_core::ledger::{Statement, Withdraw};
use testutils::fixtures::gate::batches::Waiting;
use testutils::server::*;

/// The approvals of the parts count for the batch. So the gate cannot wait until it has none.
#[test]
fn a_member_whose_batch_is_refused_withdraws_it_and_goes_on() {
    let mut waiting = Waiting::new();
    let last = waiting.last_merge(&waiting.parts);
    let lie = waiting.changed(last, "Merge: ", "Merge ");
    let lie = waiting.propose("d", waiting.batch(lie));
    let site = &mut waiting.site;
    let lane = [site.lane("d"), site.proposal_ref(lie)];
    site.refused(&parts(&lane), &["PROPOSAL_DIFFERS"]);
    let withdraw = Statement::Withdraw(Withdraw { proposal: lie });
    site.lab.say("d", vec![withdraw]);
    let lane = site.lane("d");
    site.accepted(&[&lane]);
}

/// Gerrit, CVE-2026-2725: a change came in without its votes, because it was submitted together with
/// others.
#[test]
fn a_batch_brings_in_no_part_that_lacks_its_approvals() {
    let mut waiting = Waiting::new();
    let site = &mut waiting.site;
    let first = waiting.from;
    let to = site.commit_of(&[first], &[("file", "second"), ("z", "unread")]);
    let unread = site.propose(waiting.base, first, to);
    site.lab.approvals(&FOUR[..2], unread);
    waiting.parts.push(unread);
    waiting.parts.sort();
    let batch = waiting.batch(to);
    let id = waiting.site.lab.say("d", vec![Statement::Propose(batch)]);
    assert_eq!(waiting.site.lab.verdicts(id), [Some("NOT_A_BATCH")]);
    // All four vote for it, as if their tools had no rule of their own.
    let lab = &mut waiting.site.lab;
    let charter = lab.tally.charter_in_force();
    lab.support(&FOUR, id);
    for member in FOUR {
        let vote = lab.precommit(member, charter, id, 0);
        lab.say(member, vec![vote]);
    }
    assert!(!lab.tally.is_decided(id));
    let main = format!("{to}:{MAIN}");
    let lanes = waiting.site.lanes();
    let mut specs = parts(&lanes);
    specs.push(&main);
    waiting.site.refused(&specs, &[]);
    assert_eq!(waiting.site.at(MAIN), Some(first));
}
