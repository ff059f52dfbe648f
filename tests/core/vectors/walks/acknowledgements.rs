//! Walks with ranges and standing rules.

use testutils::forge_lab::{ForgeLab, OWNER, acknowledge};

use super::Is::{CoveredGap, OpenGap};
use super::{ONE, TWO, Walks};

const DOCS: &[&str] = &["docs/**"];

pub fn add(walks: &mut Walks) {
    ranges(walks);
    standing_rules(walks);
    ended_rules(walks);
}

fn ranges(walks: &mut Walks) {
    let mut forge = ForgeLab::new();
    let first = forge.push(ONE);
    let second = forge.push(TWO);
    let mut later = forge.clone();
    forge.sign(&[OWNER], acknowledge(Some(forge.start), Some(first), &[]));
    walks
        .add("range", &forge, "A range covers the first of two gaps.")
        .expect(&[CoveredGap, OpenGap], &[])
        .at(first, true)
        .at(second, false);

    let of_second = acknowledge(Some(first), Some(second), &[]);
    later.sign(&[OWNER], of_second.clone());
    walks
        .add(
            "range-after-gap",
            &later,
            "A range does not cover its own `from`.",
        )
        .expect(&[OpenGap, CoveredGap], &[]);

    let removal = forge.propose_other_owner();
    forge.sign(&[OWNER], of_second);
    forge.decide(removal);
    let about = "The proposal of the owner's removal knows only the first of her two ranges.";
    walks
        .add("ranges-of-former-owner", &forge, about)
        .expect(&[CoveredGap, OpenGap], &[]);
}

/// Returns a forge with a standing rule for [`DOCS`], and one push within these paths.
fn with_rule() -> ForgeLab {
    let mut forge = ForgeLab::new();
    forge.sign(&[OWNER], acknowledge(Some(forge.start), None, DOCS));
    forge.push(&[("docs/one", "1\n")]);
    forge
}

fn standing_rules(walks: &mut Walks) {
    let both: &[_] = &[("docs/two", "2\n"), ("two", "2\n")];
    for (name, edits, about) in [
        (
            "standing-rule",
            both,
            "The second push is partly outside a standing rule.",
        ),
        (
            "standing-rule-does-not-fold",
            &[("docs./two", "2\n")],
            "The second push has a path that only folds to one of a standing rule.",
        ),
        (
            "standing-rule-without-digest",
            &[("docs/.git", "2\n")],
            "The second push is inside a standing rule, but has no change digest.",
        ),
    ] {
        let mut forge = with_rule();
        forge.push(edits);
        walks
            .add(name, &forge, about)
            .expect(&[CoveredGap, OpenGap], &[]);
    }
}

fn ended_rules(walks: &mut Walks) {
    let later: &[_] = &[("docs/two", "2\n")];
    let mut forge = with_rule();
    forge.sign(
        &[OWNER],
        acknowledge(Some(forge.start), Some(forge.main), DOCS),
    );
    forge.push(later);
    walks
        .add(
            "standing-rule-ended",
            &forge,
            "A range ends a standing rule between two pushes.",
        )
        .expect(&[CoveredGap, OpenGap], &[]);

    forge.main = forge.start;
    let rewritten = forge.push(ONE);
    forge.sign(&[OWNER], acknowledge(None, Some(rewritten), &[]));
    forge.push(later);
    let about = "A force-push removes the `to` of the range that has ended a standing rule.";
    walks
        .add("standing-rule-ended-and-rewritten", &forge, about)
        .expect(&[CoveredGap, OpenGap], &[]);

    let mut forge = with_rule();
    let removal = forge.propose_other_owner();
    forge.decide(removal);
    walks
        .add(
            "standing-rule-of-former-owner",
            &forge,
            "The owner of a standing rule is removed.",
        )
        .expect(&[OpenGap], &[]);
}
