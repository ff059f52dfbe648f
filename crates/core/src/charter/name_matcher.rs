//! Compares one name with many patterns of names in one pass over its bytes.
//!
//! A pattern has one state before its first byte, and one after each byte that is no `*`. Each
//! state is a bit, which is set while the bytes so far can lead there. So one step on a word
//! advances 64 states, and nothing is tried twice.

/// The automaton of several patterns. `*` stands for any bytes, and `?` for any one byte. Upper and
/// lower case of ASCII letters are the same.
pub(super) struct NameMatcher {
    /// The first state of each pattern.
    first: States,
    /// The states that a `*` follows. Every byte keeps them.
    before_star: States,
    /// For each byte in lower case, the states that it leads to from the state before.
    entered_by: Vec<States>,
    /// The last state of each pattern.
    last: Vec<usize>,
    /// For each pattern, the bytes that a name must have, as [`byte_set`] returns them.
    needed: Vec<u128>,
}

/// A set of states.
///
/// Each state is in the word after that of the state before it. The last word continues in the next
/// bit of the first word. So a step shifts only one word, and compilers can vectorize the rest.
#[derive(Clone, Default)]
pub(super) struct States(Vec<u64>);

impl States {
    fn insert(&mut self, state: usize) {
        let words = self.0.len().max(1);
        if let Some(word) = self.0.get_mut(state % words) {
            *word |= 1 << (state / words);
        }
    }

    fn contains(&self, state: usize) -> bool {
        let words = self.0.len().max(1);
        let word = self.0.get(state % words);
        word.is_some_and(|word| word >> (state / words) & 1 == 1)
    }

    fn add(&mut self, other: &Self) {
        for (word, added) in self.0.iter_mut().zip(&other.0) {
            *word |= added;
        }
    }
}

impl NameMatcher {
    pub(super) fn new(patterns: &[&[u8]]) -> Self {
        let bytes = patterns.iter().copied().flatten();
        let count = patterns.len() + bytes.filter(|byte| **byte != b'*').count();
        let mut after_any = States(vec![0; count.div_ceil(64)]);
        let mut matcher = Self {
            first: after_any.clone(),
            before_star: after_any.clone(),
            entered_by: vec![after_any.clone(); 256],
            last: Vec::new(),
            needed: Vec::new(),
        };
        let mut state = 0;
        for pattern in patterns {
            matcher.first.insert(state);
            for byte in *pattern {
                if *byte == b'*' {
                    matcher.before_star.insert(state);
                    continue;
                }
                state += 1;
                if *byte == b'?' {
                    after_any.insert(state);
                } else if let Some(entered) = matcher.entered_by.get_mut(lower(*byte)) {
                    entered.insert(state);
                }
            }
            matcher.last.push(state);
            state += 1;
            let literal = pattern.iter().filter(|byte| !b"*?".contains(byte));
            matcher.needed.push(byte_set(literal));
        }
        for entered in &mut matcher.entered_by {
            entered.add(&after_any);
        }
        matcher
    }

    /// Returns the states that a whole name leads to. May return none if no pattern matches.
    pub(super) fn read(&self, name: &[u8]) -> States {
        let present = byte_set(name.iter());
        if self.needed.iter().all(|needed| needed & !present != 0) {
            return States::default();
        }
        let (mut states, mut next) = (self.first.clone(), self.first.clone());
        for byte in name {
            if !self.step(&states.0, *byte, &mut next.0) {
                return States::default();
            }
            std::mem::swap(&mut states, &mut next);
        }
        states
    }

    /// Writes the states that a byte leads to into `next`. Returns whether there are any.
    ///
    /// No byte enters a first state, so no bit passes from one pattern to the next.
    fn step(&self, states: &[u64], byte: u8, next: &mut [u64]) -> bool {
        #[cfg(test)]
        super::steps::count(states.len());
        let (Some(entered), Some((last, others))) =
            (self.entered_by.get(lower(byte)), states.split_last())
        else {
            return false;
        };
        if let Some((first, rest)) = next.split_first_mut() {
            *first = last << 1;
            rest.copy_from_slice(others);
        }
        let mut any = 0;
        let masks = entered.0.iter().zip(&self.before_star.0);
        for ((moved, stayed), (entered, kept)) in next.iter_mut().zip(states).zip(masks) {
            *moved = (*moved & entered) | (stayed & kept);
            any |= *moved;
        }
        any != 0
    }

    /// Returns whether the pattern at this index matches the name that led to `states`.
    pub(super) fn matches(&self, pattern: usize, states: &States) -> bool {
        let last = self.last.get(pattern);
        last.is_some_and(|state| states.contains(*state))
    }
}

fn lower(byte: u8) -> usize {
    usize::from(byte.to_ascii_lowercase())
}

/// Returns a set with a bit for each of the bytes in lower case. Two bytes share each bit.
fn byte_set<'a>(bytes: impl Iterator<Item = &'a u8>) -> u128 {
    bytes.fold(0, |set, byte| set | 1 << (lower(*byte) % 128))
}
