//! The long stories that go with `tests/program/released/verifiers.rs`.

use testutils::fixtures::released::verifiers::{assert_recorded_decisions, assert_recorded_merge};

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn both_verifiers_find_the_decisions_and_the_merge_of_0_5_0() {
    assert_recorded_decisions("0.5.0-68018691");
    assert_recorded_merge("0.5.0-68018691");
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn both_verifiers_find_the_decisions_and_the_merge_of_0_6_0() {
    assert_recorded_decisions("0.6.0-adc4772c");
    assert_recorded_merge("0.6.0-adc4772c");
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn both_verifiers_find_the_decisions_of_0_7_0_and_0_8_0() {
    assert_recorded_decisions("0.7.0-c6f0bcb9");
    assert_recorded_decisions("0.8.0-241385de");
    assert_recorded_decisions("0.8.0-97135239");
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn both_verifiers_find_the_decisions_of_0_9_0() {
    assert_recorded_decisions("0.9.0-ddb7ee23");
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn both_verifiers_find_the_decisions_of_0_11_0() {
    assert_recorded_decisions("0.11.0-2196394b");
}
