//! Searches for a way to land an untrusted byte without an approval (`ledger-spec/trust.md`, section 5),
//! with real commits, the production tally and the production comparison.
//!
//! `TRUST_CASES=2000 cargo test --profile search --test search trust::` runs more cases.

mod commits;
mod project;

use git_quorum_core::mutation::LaterMutation;
use testutils::rng::cases;

use self::project::{Guard, Outcome, Project};

/// Plays seeded stories, and adds up what has happened in them.
fn search(guard: Guard) -> Outcome {
    let mut all = Outcome::default();
    for seed in 0..cases("TRUST_CASES", 40) {
        all.add(Project::play(guard, seed));
    }
    all
}

#[test]
fn with_an_honest_box_or_a_gate_only_trusted_changes_land_without_her() {
    for guard in [Guard::HonestBox, Guard::Gate] {
        let outcome = search(guard);
        assert_eq!(outcome.breaches, Vec::<String>::new(), "{guard:?}");
        for way in ["first version", "renewal", "batch", "stacked"] {
            assert!(
                outcome.exempt.contains(way),
                "no {way} has landed without her, {guard:?}"
            );
        }
    }
}

#[test]
fn without_either_the_comparison_reports_each_other_change() {
    let outcome = search(Guard::Nothing);
    assert!(
        outcome.breaches.len() > 10,
        "the liars have hardly landed anything"
    );
    assert_eq!(outcome.unreported, Vec::<String>::new());
}

#[cfg(debug_assertions)]
#[test]
fn the_search_finds_a_breach_if_any_one_condition_is_taken_away() {
    for mutation in [
        LaterMutation::StrictTrust,
        LaterMutation::FoldedExceptions,
        LaterMutation::SameTrust,
        LaterMutation::OneTrustedCommit,
        LaterMutation::TrustedFile,
        LaterMutation::TrustedBranch,
        LaterMutation::TrustedBase,
        LaterMutation::HiddenRule,
        LaterMutation::ComparingExempt,
    ] {
        let _active = mutation.activate();
        let is_found =
            (0..400).any(|seed| !Project::play(Guard::HonestBox, seed).breaches.is_empty());
        assert!(is_found, "{mutation:?}");
    }
}
