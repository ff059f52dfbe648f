//! Counts the steps of matching patterns, so that tests can limit work without a clock.

use std::cell::Cell;

thread_local! {
    static STEPS: Cell<usize> = const { Cell::new(0) };
}

pub(super) fn count(steps: usize) {
    STEPS.set(STEPS.get() + steps);
}

/// Returns the steps of this thread since the last call.
pub(super) fn take() -> usize {
    STEPS.take()
}
