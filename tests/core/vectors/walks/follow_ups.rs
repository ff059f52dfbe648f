//! Walks in which the forge makes another tree than the cleared one.

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{Receipt, Statement};
use testutils::forge_lab::{ForgeLab, LIAR, LINES, OWNER, PROPOSER, pull_request, veto};
use testutils::lab::approve;

use super::Is::{Checked, MergedDifferently, OpenGap};
use super::{FIRST_LINE, FITS, NOT_ONE, ONE, TWO, Walks};

const DIFFERS: &str = "TREE_DIFFERS";

pub fn add(walks: &mut Walks) {
    across_a_rename(walks);
    of_a_vetoed_change(walks);
    with_later_vetoes(walks);
    that_do_not_fit(walks);
}

/// Returns a forge that has merged [`ONE`] in place of a cleared request, and the receipt.
fn merged_differently() -> (ForgeLab, Receipt) {
    let mut forge = ForgeLab::new();
    let request = forge.cleared(TWO);
    let receipt = forge.merge_as(&request, ONE);
    (forge, receipt)
}

fn across_a_rename(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let request = forge.cleared(FIRST_LINE);
    let rename = forge.cleared(&[("lines", ""), ("renamed", LINES)]);
    let first = forge.squash(&rename);
    let second = forge.merge_as(&request, &[("renamed", FIRST_LINE[0].1)]);
    forge.say("alice", vec![first.into(), second.into()]);
    let follow_up = forge.follow_up(PROPOSER, second);
    let about = "A request is merged across a rename. Its follow-up is not decided.";
    walks
        .add("rename", &forge, about)
        .expect(&[Checked, OpenGap], &[(first, FITS), (second, DIFFERS)]);

    forge.decide(follow_up);
    let results = [Checked, MergedDifferently];
    let about = "A request is merged across a rename. Its follow-up is decided.";
    walks
        .add("rename-followed-up", &forge, about)
        .expect(&results, &[(first, FITS), (second, FITS)]);

    let other = Receipt {
        proposal: rename.id,
        ..second
    };
    forge.sign(&[LIAR], other);
    let about = "The liar claims the range of a follow-up for another clearance.";
    walks
        .add("follow-up-of-other-clearance", &forge, about)
        .expect(&results, &[(first, FITS), (second, FITS), (other, DIFFERS)]);
}

fn of_a_vetoed_change(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let vetoed = forge.open(ONE);
    forge.sign(&[OWNER], veto(vetoed.id, forge.start));
    forge.push(FIRST_LINE);
    let request = forge.cleared(TWO);
    let receipt = forge.merge_as(&request, ONE);
    let follow_up = forge.follow_up(PROPOSER, receipt);
    forge.decide(follow_up);
    let about = "A vetoed change is merged through another request, and its follow-up is decided.";
    walks
        .add("follow-up-of-vetoed-change", &forge, about)
        .expect(&[OpenGap, OpenGap], &[(receipt, DIFFERS)]);

    forge.sign(&[OWNER], approve(follow_up));
    let about = "The owner approves the follow-up of a change that she has vetoed.";
    walks
        .add("follow-up-of-vetoed-change-approved", &forge, about)
        .expect(&[OpenGap, MergedDifferently], &[(receipt, FITS)]);
}

fn with_later_vetoes(walks: &mut Walks) {
    let (mut forge, receipt) = merged_differently();
    let follow_up = forge.follow_up(PROPOSER, receipt);
    let mut reverted = forge.clone();
    let copy = forge.follow_up(LIAR, receipt);
    forge.decide(copy);
    forge.sign(&[OWNER], veto(follow_up, receipt.after));
    let about = "The owner vetoes a follow-up, and the liar's copy of it is decided.";
    walks
        .add("follow-up-vetoed", &forge, about)
        .expect(&[OpenGap], &[(receipt, DIFFERS)]);

    reverted.decide(follow_up);
    let revert = reverted.push(NOT_ONE);
    let again = reverted.open(ONE);
    reverted.sign(&[OWNER], veto(again.id, revert));
    let about = "The change of a follow-up is reverted, proposed again and then vetoed.";
    walks
        .add("follow-up-reverted", &reverted, about)
        .expect(&[MergedDifferently, OpenGap], &[(receipt, FITS)]);
}

fn that_do_not_fit(walks: &mut Walks) {
    let (merged, receipt) = merged_differently();
    let root = merged.objects.parents(merged.start)[0];
    for (name, from, files_of) in [
        ("follow-up-with-other-from", root, receipt.after),
        ("follow-up-with-other-tree", receipt.before, root),
    ] {
        let mut forge = merged.clone();
        let change = forge.synthetic_proposal(from, forge.objects.tree_of(files_of));
        let statements = vec![
            Statement::Propose(change),
            pull_request(1).into(),
            receipt.into(),
        ];
        let follow_up = forge.say(PROPOSER, statements);
        forge.decide(follow_up);
        let about = "A decided follow-up does not propose what the forge has merged.";
        walks
            .add(name, &forge, about)
            .expect(&[OpenGap], &[(receipt, DIFFERS)]);
    }

    let mut forge = merged;
    let others = [1, 2, 3, 4].map(|byte| Receipt {
        before: Oid::new([byte; 20]),
        ..receipt
    });
    forge.say(LIAR, others.map(Into::into).to_vec());
    let follow_up = forge.follow_up(LIAR, receipt);
    forge.decide(follow_up);
    let mut expected = others.map(|it| (it, "IGNORED")).to_vec();
    expected.push((receipt, FITS));
    let about = "The liar's fifth range stands in the entry of a clearance.";
    walks
        .add("follow-up-with-fifth-range", &forge, about)
        .expect(&[MergedDifferently], &expected);
}
