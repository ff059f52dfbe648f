//! What the tally says about stacks beyond its verdicts, and the limit that is too long for a vector
//! (`ledger-spec/stacks.md`).

use git_quorum_core::consensus::State;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement};
use git_quorum_core::lines::{Conflict, Merging, edited_by_both};
use testutils::lab::*;

use crate::vectors::approval::in_version_5;

/// Returns a ledger of one member, and a stack of this height from the bottom up.
fn stack(height: u8) -> (Lab, Vec<EntryId>) {
    let mut lab = Lab::found("a", in_version_5(&charter(&["a"])));
    let mut stack = vec![lab.say("a", vec![propose(lab.ledger, 1)])];
    for number in 2..=height {
        let upper = on_top(&lab, *stack.last().unwrap(), number.into());
        stack.push(sign(&mut lab, upper));
    }
    (lab, stack)
}

fn on_top(lab: &Lab, base: EntryId, number: u16) -> RefProposal {
    let below = lab.tally.ref_change(base).unwrap();
    let mut bytes = [0xcc; 20];
    bytes[..2].copy_from_slice(&number.to_be_bytes());
    RefProposal {
        base,
        from: below.to,
        to: Some(Oid::new(bytes)),
        renews: None,
        ..below.clone()
    }
}

fn renewal(lab: &Lab, first: EntryId, base: EntryId) -> RefProposal {
    RefProposal {
        renews: Some(first),
        ..on_top(lab, base, 1000)
    }
}

fn sign(lab: &mut Lab, change: RefProposal) -> EntryId {
    lab.say("a", vec![Statement::Propose(change)])
}

fn decide(lab: &mut Lab, id: EntryId) {
    let precommit = lab.precommit("a", lab.ledger, id, 0);
    lab.say("a", vec![approve(id), prevote(id, 0), precommit]);
    assert!(lab.tally.is_decided(id));
}

#[test]
fn an_approved_stacked_change_is_queued_once_its_lower_change_is_decided() {
    let (mut lab, stack) = stack(3);
    let [low, middle, top] = stack[..] else {
        panic!()
    };
    lab.say("a", vec![approve(middle), approve(top)]);
    let states = |lab: &Lab| [middle, top].map(|id| lab.tally.state(id).unwrap());
    let undecided = |lab: &Lab| Vec::from_iter(lab.tally.undecided_below(top));
    assert_eq!(states(&lab), [State::Superseded; 2]);
    assert_eq!(undecided(&lab), [middle, low]);

    decide(&mut lab, low);
    assert_eq!(states(&lab), [State::Queued, State::Superseded]);
    assert_eq!(undecided(&lab), [middle]);
    assert_eq!(lab.tally.slot_for_renewal(middle).unwrap().base, low);

    let renewed = renewal(&lab, middle, low);
    let renewed = sign(&mut lab, renewed);
    decide(&mut lab, renewed);
    assert_eq!(states(&lab), [State::Superseded, State::Queued]);
    assert_eq!(undecided(&lab), []);
    assert_eq!(lab.tally.lower_change(renewed), Some(low));
}

#[test]
fn the_top_of_the_highest_stack_knows_all_sixteen_changes_below_it() {
    let (lab, stack) = stack(18);
    assert_eq!(lab.verdicts(stack[17]), [Some("BASE_NOT_DECIDED")]);
    let mut below = Vec::from_iter(lab.tally.undecided_below(stack[16]));
    below.reverse();
    assert_eq!(below, stack[..16]);
}

#[test]
fn of_two_decisions_that_bring_a_lower_change_the_lowest_id_gives_the_ground() {
    let (mut lab, stack) = stack(1);
    let low = stack[0];
    let other = lab.say("a", vec![propose(lab.ledger, 2)]);
    lab.approvals(&["a"], low);
    decide(&mut lab, other);
    // The member forks her lane, and decides another renewal on each side.
    let fork = [lab.tip("a")];
    let renewals = [1001, 1002].map(|number| {
        let renewed = Statement::Propose(RefProposal {
            base: other,
            from: lab.tally.ref_change(other).unwrap().to,
            renews: Some(low),
            ..on_top(&lab, low, number)
        });
        let id = lab.entry("a", lab.ledger, &fork, vec![renewed]);
        let votes = vec![prevote(id, 0), lab.precommit("a", lab.ledger, id, 0)];
        lab.entry("a", lab.ledger, &[id], votes);
        assert!(lab.tally.is_decided(id));
        id
    });

    let upper = on_top(&lab, low, 3);
    let upper = sign(&mut lab, upper);
    let ground = lab.tally.proposal(upper).unwrap().first_slot();
    assert_eq!(Some(ground.base), renewals.into_iter().min());
}

#[test]
fn a_stacked_change_can_be_renewed_for_256_decisions_from_its_ground() {
    let (mut lab, stack) = stack(2);
    let [mut last, upper] = stack[..] else {
        panic!()
    };
    decide(&mut lab, last);
    for decisions in 2..=257 {
        let next = on_top(&lab, last, decisions + 1);
        last = sign(&mut lab, next);
        decide(&mut lab, last);
        let is_in_reach = decisions <= 256;
        assert_eq!(lab.tally.slot_for_renewal(upper).is_some(), is_in_reach);
        if decisions >= 256 {
            let renewed = renewal(&lab, upper, last);
            let renewed = sign(&mut lab, renewed);
            let verdict = (!is_in_reach).then_some("NOT_A_RENEWAL");
            assert_eq!(lab.verdicts(renewed), [verdict]);
        }
    }
}

#[test]
fn a_conflict_with_another_edit_names_the_lines_of_the_stacked_change() {
    let files = [
        "a\nb\nc\nd\ne\n",
        "N\nN\nb\nc\nd\n",
        "a\nb\nc\nd\ne\n",
        "Y\nb\nY\nd\nY\n",
    ];
    let conflicts = edited_by_both(Merging::EqualEdits, files.map(str::as_bytes));
    assert_eq!(conflicts, [1..3, 6..6].map(|lines| Conflict { lines }));
}
