//! The ledgers of format 4 keep their results in both verifiers.

use testutils::fixtures::released::verifiers::{assert_recorded_decisions, assert_recorded_merge};

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn both_verifiers_find_the_recorded_decisions() {
    assert_recorded_decisions("0.4.0-5059ef47");
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn both_verifiers_back_the_recorded_merge() {
    assert_recorded_merge("0.4.0-5059ef47");
}
