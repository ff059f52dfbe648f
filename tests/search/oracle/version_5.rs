//! Searches the random ledgers of format version 5, in which all voters may be faulty.

use std::collections::BTreeMap;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
#[cfg(debug_assertions)]
use git_quorum_core::mutation::LaterMutation;
use testutils::needs::has_time;
use testutils::random_ledgers::ledger_of_version_5;
use testutils::rng::{Rng, cases};

use super::{
    Mutant, Oracle, approvals, check_bytes, check_order, check_part, disagreement, stacks,
};

/// Returns a decision that breaks a promise.
type Search = fn(&Tally, &Oracle) -> Option<EntryId>;

const PROMISES: [(&str, Search); 2] = [
    ("lacks its approvals", approvals::unapproved_decision),
    ("is out of order", stacks::decision_out_of_order),
];

#[test]
fn each_decision_has_its_approvals_and_its_lower_changes_however_many_voters_lie() {
    let first = cases("ORACLE_SEED", 0);
    let mut seen: BTreeMap<_, usize> = BTreeMap::new();
    for seed in first..first + cases("ORACLE_CASES", if has_time() { 64 } else { 8 }) {
        let lab = ledger_of_version_5(seed);
        let oracle = Oracle::of(&lab.tally, Mutant::None);
        for (what, search) in PROMISES {
            if let Some(decision) = search(&lab.tally, &oracle) {
                panic!("seed {seed}: the decision {decision} {what}");
            }
        }
        if let Some(difference) = disagreement(&lab.tally, &oracle) {
            panic!("seed {seed}: {difference}");
        }
        if seed % 3 == 0 {
            let mut rng = Rng::new(!seed);
            check_order(&lab, seed, &mut rng);
            check_part(&lab, &oracle, seed, &mut rng);
            check_bytes(&lab, &oracle, seed, &mut rng);
        }
        let of_rules = approvals::cases(&lab.tally, &oracle);
        for case in of_rules.union(&stacks::cases(&lab.tally, &oracle)) {
            *seen.entry(*case).or_default() += 1;
        }
    }
    println!("{seen:#?}");
    let mut missed = [&approvals::CASES[..], &stacks::CASES].concat();
    missed.retain(|case| !seen.contains_key(case));
    assert!(
        missed.is_empty() || !has_time(),
        "the ledgers are too tame: nothing gave {missed:?}"
    );
}

#[cfg(debug_assertions)]
#[test]
fn without_a_rule_of_version_5_a_decision_breaks_its_promise() {
    let controls: [(_, Search); 3] = [
        (LaterMutation::ApprovalRule, approvals::unapproved_decision),
        (LaterMutation::RuleUnderBoth, approvals::unapproved_decision),
        (
            LaterMutation::LowerChangeFirst,
            stacks::decision_out_of_order,
        ),
    ];
    for (mutation, search) in controls {
        let is_broken = |seed: &u64| {
            let tally = ledger_of_version_5(*seed).tally;
            search(&tally, &Oracle::of(&tally, Mutant::None)).is_some()
        };
        let active = mutation.activate();
        let found = (0..200).find(is_broken);
        drop(active);
        println!("without {mutation:?}: seed {found:?}");
        let seed = found.unwrap_or_else(|| panic!("nothing noticed {mutation:?}"));
        assert!(!is_broken(&seed), "seed {seed}");
    }
}
