//! A filter over the keys of a map in a layer (a Bloom filter in parts). It says that a key is not
//! there without a search.
//!
//! Most keys that a new entry brings are new. Without filters, each of them would be searched in each
//! layer.

use xxhash_rust::xxh3::xxh3_64;

/// The size of a part, in bytes. All bits of a key are in one part, so a lookup reads once.
pub(super) const PART: usize = 64;

/// The size of a filter for each key, in bits. About one in a hundred lookups of an absent key needs
/// a search.
const BITS_PER_KEY: usize = 12;

/// How many bits of its part a key sets.
const BITS: usize = 7;

/// The smallest number of keys for which a filter saves time.
const WORTH_A_FILTER: usize = 64;

/// The hash of a key.
#[derive(Debug, Clone, Copy)]
pub(super) struct KeyHash(u64);

impl KeyHash {
    /// Returns the hash of an encoded key.
    pub(super) fn of(key: &[u8]) -> Self {
        Self(xxh3_64(key))
    }

    /// Returns the index of the part that holds the key's bits, in a filter of `parts` parts.
    pub(super) fn part(self, parts: u32) -> u32 {
        // The upper half of the hash, as a share of all parts.
        (((self.0 >> 32) * u64::from(parts)) >> 32) as u32
    }

    /// Returns the bits of the key in its part, each as a byte and a mask.
    fn bits(self) -> impl Iterator<Item = (usize, u8)> {
        // A part has 2^9 bits, so the lowest 9 bits of the hash choose the first bit. The next 9
        // choose the step. An odd step never reaches the same bit twice.
        let first = self.0 as usize;
        let step = (first >> 9) | 1;
        (0..BITS).map(move |n| {
            let bit = first.wrapping_add(n.wrapping_mul(step)) % (PART * 8);
            (bit / 8, 1 << (bit % 8))
        })
    }

    /// Returns whether this part has all bits of the key.
    pub(super) fn is_in(self, part: &[u8]) -> bool {
        self.bits()
            .all(|(at, mask)| part.get(at).is_some_and(|byte| byte & mask != 0))
    }
}

/// Returns the filter over these keys. It is empty if there are few.
pub(super) fn filter(keys: &[KeyHash]) -> Vec<u8> {
    if keys.len() < WORTH_A_FILTER {
        return Vec::new();
    }
    let parts = (keys.len() * BITS_PER_KEY).div_ceil(PART * 8);
    let mut filter = vec![0; parts * PART];
    for key in keys {
        let start = key.part(parts as u32) as usize * PART;
        let part = filter.get_mut(start..).unwrap_or_default();
        for (at, mask) in key.bits() {
            if let Some(byte) = part.get_mut(at) {
                *byte |= mask;
            }
        }
    }
    filter
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(range: std::ops::Range<u32>) -> Vec<KeyHash> {
        range.map(|n| KeyHash::of(&n.to_le_bytes())).collect()
    }

    #[test]
    fn every_key_is_in_the_filter_and_few_others_are() {
        for count in [WORTH_A_FILTER as u32, 1_000, 100_000] {
            let filter = filter(&keys(0..count));
            let parts = (filter.len() / PART) as u32;
            let is_in = |key: &KeyHash| {
                let start = key.part(parts) as usize * PART;
                key.is_in(&filter[start..start + PART])
            };
            assert!(keys(0..count).iter().all(is_in));
            let others = keys(count..count + 20_000);
            let wrong = others.iter().filter(|key| is_in(key)).count();
            assert!(wrong < 600, "{wrong} of 20000 at {count} keys");
        }
        assert!(filter(&keys(0..WORTH_A_FILTER as u32 - 1)).is_empty());
    }
}
