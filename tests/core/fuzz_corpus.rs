//! Runs the checks of the fuzz targets on their seeds, on the inputs that a fuzzer kept, and on the
//! inputs that once failed. `fuzz/README.md` says how to find more inputs.

#[path = "../../fuzz/checks/mod.rs"]
mod checks;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use git_quorum_core::consensus::{DiscountReason, FaultKind};
use testutils::needs::has_time;

/// The files of a directory, by name. Empty if the directory does not exist.
fn files(directory: &Path) -> Vec<(String, Vec<u8>)> {
    let found = fs::read_dir(directory)
        .into_iter()
        .flatten()
        .map(|file| file.unwrap().path());
    let mut files: Vec<_> = found
        .map(|path| (path.display().to_string(), fs::read(&path).unwrap()))
        .collect();
    files.sort();
    files
}

/// All inputs of a target, with names.
fn inputs(target: &str) -> Vec<(String, Vec<u8>)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let seeds = checks::seeds::of(target, &root.join("ledger-spec"))
        .into_iter()
        .enumerate();
    let mut inputs: Vec<_> = seeds
        .map(|(n, seed)| (format!("{target}: seed {n}"), seed))
        .collect();
    let corpus = format!("fuzz/corpus/{target}.base64");
    let packed = fs::read_to_string(root.join(&corpus)).unwrap();
    for (line, number) in packed.lines().zip(1..) {
        inputs.push((
            format!("{corpus}:{number}"),
            BASE64_STANDARD.decode(line).unwrap(),
        ));
    }
    inputs.extend(files(&root.join("fuzz/regressions").join(target)));
    inputs
}

#[test]
#[ignore = "takes long"]
fn no_stored_input_fails_its_fuzz_target() {
    for (target, check) in checks::TARGETS {
        let step = if has_time() { 1 } else { 4 };
        for (name, input) in inputs(target).into_iter().step_by(step) {
            let outcome = std::panic::catch_unwind(|| check(&input));
            assert!(outcome.is_ok(), "{name}");
        }
    }
}

#[test]
fn the_stored_ledgers_contain_decisions_charter_changes_and_faults() {
    let reached: Vec<_> = inputs("lanes")
        .iter()
        .map(|(_, input)| checks::lanes::reached(input))
        .collect();
    assert!(
        reached.iter().any(|r| r.honest > 8 && r.decided > 0),
        "no input has a decision with honest members"
    );
    assert!(
        reached.iter().any(|r| r.later > 0),
        "no input has a decision under a later charter"
    );
    assert!(
        reached.iter().any(|r| r.convicting > 0 && r.broken == 0),
        "no input has evidence while agreement holds"
    );
    assert!(
        reached.iter().any(|r| r.broken > 0),
        "no input has a slot with two decisions"
    );
    assert!(
        reached.iter().any(|r| r.overridden > 0) && reached.iter().any(|r| r.objections > 0),
        "no input has a decision by override, or none has an objection"
    );
    assert!(
        reached
            .iter()
            .any(|r| r.cleared > 0 && r.forge_kinds.len() == 5),
        "no input has a clearance with all five statements about a forge branch"
    );
    assert!(
        reached.iter().any(|r| r.by_rule > 0) && reached.iter().any(|r| r.stacked > 0),
        "no input has a decision by an approval rule, or none brings a stacked change"
    );
    let refused: BTreeSet<_> = reached
        .iter()
        .flat_map(|r| r.refused.iter().copied())
        .collect();
    let missing: Vec<_> = DiscountReason::ALL
        .into_iter()
        .map(DiscountReason::code)
        .filter(|c| !refused.contains(c))
        .collect();
    assert_eq!(
        missing,
        [
            "UNKNOWN_QUESTION",
            "ANSWER_NOT_DECIDED",
            "NO_ANSWER_CITED",
            "NOT_A_BATCH",
            "NOT_A_REPORTER",
            "BAD_AGREEMENT_SIGNATURE"
        ],
        "this target has no signatures (`dsse` has them), batches, questions or checks"
    );
}

#[test]
#[ignore = "takes long"]
fn the_stored_proofs_convict_of_every_kind_of_fault() {
    let proved: BTreeSet<_> = inputs("proof")
        .iter()
        .flat_map(|(_, input)| checks::proof::proved(input))
        .collect();
    assert_eq!(proved, FaultKind::ALL.into_iter().collect());
}
