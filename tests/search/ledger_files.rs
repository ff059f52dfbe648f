//! Writes random ledgers for other verifiers, in the form of `ledger-spec/vectors/ledgers/`.

use std::fs;
use std::path::PathBuf;

use testutils::ledger_form::{LedgerVector, expected};
use testutils::random_ledgers;
use testutils::rng::cases;

mod on_demand {
    use super::*;

    /// Writes `random-<seed>.json` files to the directory `LEDGERS_TO`, with what the tally finds. The
    /// same seed gives the same file each time. `LEDGERS_SEED` is the first seed [default: 0], and
    /// `LEDGERS` the number of files [default: 100]. `LEDGERS_VERSION` is the highest format version in
    /// them [default: 1].
    #[test]
    #[ignore = "writes files: ledger-spec/vectors/README.md"]
    fn write_random_ledgers() {
        let directory = std::env::var_os("LEDGERS_TO").map(PathBuf::from);
        let directory = directory.expect("LEDGERS_TO names no folder");
        fs::create_dir_all(&directory).unwrap();
        let first = cases("LEDGERS_SEED", 0);
        for seed in first..first + cases("LEDGERS", 100) {
            let lab = match cases("LEDGERS_VERSION", 1) {
                1 => random_ledgers::ledger(seed),
                2 => random_ledgers::ledger_of_version_2(seed),
                3 => random_ledgers::ledger_of_version_3(seed),
                4 => random_ledgers::ledger_of_version_4(seed),
                5 => random_ledgers::ledger_of_version_5(seed),
                other => panic!("LEDGERS_VERSION is {other}, and not 1 to 5"),
            };
            let vector = LedgerVector {
                about: format!("the random ledger of seed {seed}"),
                rule: "any".to_owned(),
                kept: false,
                expected: expected(&lab.tally),
                entries: lab.made.into_iter().map(|made| made.raw).collect(),
            };
            fs::write(
                directory.join(format!("random-{seed}.json")),
                vector.to_json(),
            )
            .unwrap();
        }
    }
}
