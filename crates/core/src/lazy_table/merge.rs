//! Merges ordered sequences of keys with values.

use std::iter::Peekable;

/// An ordered sequence of keys with values.
pub(super) type Sorted<'a, K, V> = Box<dyn Iterator<Item = (K, V)> + 'a>;

/// Merges ordered sequences into one. If several have a key, the value of the last sequence wins.
pub(super) fn merged<'a, K: Ord + 'a, V: 'a>(
    sequences: Vec<Sorted<'a, K, V>>,
) -> impl Iterator<Item = (K, V)> + 'a {
    let mut sequences: Vec<Peekable<Sorted<'a, K, V>>> =
        sequences.into_iter().map(Iterator::peekable).collect();
    std::iter::from_fn(move || {
        let mut least: Option<(usize, &K)> = None;
        for (number, sequence) in sequences.iter_mut().enumerate() {
            let Some((key, _)) = sequence.peek() else {
                continue;
            };
            // With `<=`, the later sequence wins a tie.
            if least.is_none_or(|(_, found)| key <= found) {
                least = Some((number, key));
            }
        }
        let number = least?.0;
        let found = sequences.get_mut(number)?.next()?;
        for sequence in &mut sequences {
            // Skip older values of the same key.
            let _ = sequence.next_if(|(key, _)| *key == found.0);
        }
        Some(found)
    })
}
