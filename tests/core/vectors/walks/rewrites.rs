//! Walks with force-pushes, starting points and successors.

use git_quorum_core::ledger::Receipt;
use testutils::forge_lab::{ForgeLab, HONEST, LIAR, OWNER, acknowledge, tip, veto};

use super::Is::{Checked, CoveredGap, OpenGap};
use super::{FIRST_LINE, FITS, ONE, TWO, Walks};

pub fn add(walks: &mut Walks) {
    lost_tips(walks);
    lost_start(walks);
    successors(walks);
    rewritten_successors(walks);
}

/// Lets the owner accept the whole history up to the value of the branch.
fn sign_starting_point(forge: &mut ForgeLab) {
    forge.sign(&[OWNER], acknowledge(None, Some(forge.main), &[]));
}

fn lost_tips(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let request = forge.cleared(ONE);
    let receipt = forge.squash(&request);
    forge.record(receipt);
    forge.main = forge.start;
    walks
        .add(
            "merge-removed",
            &forge,
            "A force-push removes a merge that voters have seen.",
        )
        .expect(&[], &[(receipt, "NOT_ON_BRANCH")])
        .rewritten()
        .at(forge.start, false);

    let mut forge = ForgeLab::new();
    for voter in HONEST {
        let pushed = forge.push(&[(voter, "text\n")]);
        forge.sign(&[voter], tip(pushed));
    }
    forge.main = forge.start;
    let kept = forge.push(ONE);
    walks
        .add(
            "different-tips-lost",
            &forge,
            "Three lost tips name different commits.",
        )
        .expect(&[OpenGap], &[])
        .rewritten();

    sign_starting_point(&mut forge);
    walks
        .add(
            "starting-point",
            &forge,
            "A starting point knows the lost tips.",
        )
        .expect(&[CoveredGap], &[]);

    let removed = forge.push(TWO);
    forge.sign(&HONEST, tip(removed));
    forge.main = kept;
    walks
        .add(
            "second-force-push",
            &forge,
            "A second force-push follows a starting point.",
        )
        .expect(&[CoveredGap], &[])
        .rewritten();
}

fn lost_start(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let vector = walks.add("deleted-branch", &forge, "The branch is deleted.");
    vector.value = None;
    vector.expect(&[], &[]).rewritten();

    forge.main = forge.objects.parents(forge.start)[0];
    forge.push(ONE);
    walks
        .add(
            "start-lost",
            &forge,
            "The history does not contain `start`.",
        )
        .expect(&[OpenGap, OpenGap], &[])
        .rewritten();

    sign_starting_point(&mut forge);
    walks
        .add(
            "start-lost-starting-point",
            &forge,
            "The owner accepts a history without `start`.",
        )
        .expect(&[CoveredGap, CoveredGap], &[]);
}

fn successors(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let inherited = forge.cleared(ONE);
    let receipt = forge.squash(&inherited);
    forge.sign(&["alice"], receipt);
    let gap = forge.push(FIRST_LINE);
    let mut old = forge.succeed();
    let range = acknowledge(Some(receipt.after), Some(gap), &[]);
    let veto = veto(inherited.id, forge.start);
    old.say(OWNER, vec![range.clone().into(), veto.into()]);
    let request = forge.cleared(TWO);
    let own = forge.squash(&request);
    let across = Receipt {
        before: receipt.after,
        ..own
    };
    forge.sign(&["alice"], own);
    forge.sign(&[LIAR], across);
    let receipts = [(own, FITS), (across, "NOT_ON_BRANCH")];
    let about = "The old owner acknowledges and vetoes outside the inherited entries.";
    walks
        .add_successor("successor", &forge, Some(&old), about)
        .expect(&[Checked, OpenGap, Checked], &receipts);
    walks
        .add(
            "successor-alone",
            &forge,
            "The old ledger of a successor is missing.",
        )
        .expect(&[OpenGap, OpenGap, Checked], &receipts)
        .rewritten();

    let mut excused = forge.clone();
    sign_starting_point(&mut excused);
    let about = "The old ledger is missing, and the successor has a starting point.";
    walks
        .add("successor-alone-starting-point", &excused, about)
        .expect(&[CoveredGap, CoveredGap, Checked], &receipts);

    forge.sign(&[OWNER], range);
    let about = "The successor's owner acknowledges an inherited gap.";
    walks
        .add_successor("successor-acknowledges", &forge, Some(&old), about)
        .expect(&[Checked, CoveredGap, Checked], &receipts);

    let mut forge = ForgeLab::new();
    forge.sign(&[OWNER], acknowledge(Some(forge.start), None, &["one"]));
    forge.push(ONE);
    let request = forge.cleared(TWO);
    let handover = forge.main;
    forge.push(&[("one", "11\n")]);
    let receipt = forge.squash(&request);
    forge.sign(&["alice"], receipt);
    forge.main = handover;
    let old = forge.succeed();
    forge.main = receipt.after;
    let about = "An inherited standing rule and an inherited receipt count only up to `value`.";
    walks
        .add_successor("successor-after-value", &forge, Some(&old), about)
        .expect(&[CoveredGap, OpenGap, OpenGap], &[]);
}

fn rewritten_successors(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let removed = forge.push(ONE);
    let mut unseen = forge.clone();
    forge.sign(&HONEST, tip(removed));
    forge.main = forge.start;
    let old = forge.succeed();
    let about = "A successor takes over at `start`, after a force-push has removed a seen commit.";
    walks
        .add_successor("successor-after-force-push", &forge, Some(&old), about)
        .expect(&[], &[])
        .rewritten();

    let old = unseen.succeed();
    unseen.main = unseen.start;
    let about = "A force-push removes the value at which a successor took over.";
    walks
        .add_successor("successor-value-lost", &unseen, Some(&old), about)
        .expect(&[], &[])
        .rewritten();
}
