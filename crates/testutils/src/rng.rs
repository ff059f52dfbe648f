//! Random numbers that a seed determines (SplitMix64), so that a failure can be repeated.

use std::cell::Cell;

/// What each number adds to the state.
const STEP: u64 = 0x9e37_79b9_7f4a_7c15;

thread_local! {
    static OVERLAPPING: Cell<bool> = const { Cell::new(false) };
}

/// A stream of numbers.
pub struct Rng(u64);

fn mix(mut z: u64) -> u64 {
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

/// Repeats a rare case whose seed was found with overlapping streams: there, the stream of seed
/// n + 1 is that of seed n without its first number. A search for new cases must not use this.
pub fn with_overlapping_streams<T>(repeat: impl FnOnce() -> T) -> T {
    OVERLAPPING.set(true);
    let result = repeat();
    OVERLAPPING.set(false);
    result
}

impl Rng {
    /// Returns the stream of a seed. All streams are parts of one cycle, so similar seeds must
    /// begin far apart.
    pub fn new(seed: u64) -> Rng {
        if OVERLAPPING.get() {
            return Rng(seed.wrapping_mul(STEP));
        }
        Rng(mix(seed))
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(STEP);
        mix(self.0)
    }

    /// Returns a number from 0 to n - 1, or 0 if n is 0.
    pub fn below(&mut self, n: usize) -> usize {
        (self.next() % n.max(1) as u64) as usize
    }

    /// Returns true with this probability in percent.
    pub fn chance(&mut self, percent: usize) -> bool {
        self.below(100) < percent
    }

    /// Returns one of the items. There must be at least one.
    pub fn pick<T: Clone>(&mut self, from: &[T]) -> T {
        from[self.below(from.len())].clone()
    }

    /// Shuffles the items.
    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for i in (1..items.len()).rev() {
            items.swap(i, self.below(i + 1));
        }
    }
}

/// Returns the number of cases to run: the value of the environment variable, or the default.
pub fn cases(variable: &str, default: u64) -> u64 {
    std::env::var(variable)
        .ok()
        .and_then(|n| n.parse().ok())
        .unwrap_or(default)
}

#[test]
fn the_streams_of_consecutive_seeds_share_no_number() {
    let count_distinct = || {
        let mut numbers = std::collections::BTreeSet::new();
        for mut rng in (0..200).map(Rng::new) {
            numbers.extend((0..200).map(|_| rng.next()));
        }
        numbers.len()
    };
    assert_eq!(count_distinct(), 200 * 200);
    assert_eq!(with_overlapping_streams(count_distinct), 399);
}
