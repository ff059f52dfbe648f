//! Samples decisions from a seed, so that nobody picks them and anybody can repeat the sample.

use git_quorum_core::id::{Digest, EntryId};

/// Draws `size` of these decisions. Keeps their order.
///
/// Each decision gets a number: the SHA-256 of `git-quorum sample v1`, the seed and the id, each on
/// a line. The decisions with the lowest numbers are drawn. So a decision's number does not depend
/// on the others.
pub fn draw(decisions: &[EntryId], size: usize, seed: &str) -> Vec<EntryId> {
    let mut lowest = decisions.to_vec();
    lowest.sort_by_cached_key(|id| (random_rank(seed, *id), *id));
    lowest.truncate(size);
    let mut drawn = decisions.to_vec();
    drawn.retain(|id| lowest.contains(id));
    drawn
}

/// Returns whether the number of a decision is among the lowest `percent` of all possible numbers.
pub fn is_drawn(decision: EntryId, percent: u8, seed: &str) -> bool {
    let [first, second, ..] = *random_rank(seed, decision).bytes();
    u32::from(u16::from_be_bytes([first, second])) * 100 < u32::from(percent) << 16
}

fn random_rank(seed: &str, id: EntryId) -> Digest {
    Digest::of(format!("git-quorum sample v1\n{seed}\n{id}\n").as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_seed_draws_the_same_decisions_if_others_are_missing() {
        let ids: Vec<_> = (0..40).map(|n| EntryId::new([n; 32])).collect();
        let drawn = draw(&ids, 5, "7");
        assert_eq!(drawn.len(), 5);
        assert!(drawn.is_sorted());
        assert_eq!(draw(&ids, 5, "7"), drawn);
        assert_ne!(draw(&ids, 5, "8"), drawn);
        // `printf 'git-quorum sample v1\n7\n%s\n' ID | sha256sum`, for each id, sorted.
        let rest: Vec<_> = ids.iter().filter(|id| **id != drawn[0]).copied().collect();
        let again = draw(&rest, 5, "7");
        assert!(drawn[1..].iter().all(|id| again.contains(id)));
        assert_eq!(draw(&ids, 99, "7"), ids);
    }

    #[test]
    fn a_share_is_drawn_as_a_sample_of_its_size_is() {
        let ids: Vec<_> = (0..=255).map(|n| EntryId::new([n; 32])).collect();
        for (percent, likely) in [(0, 0..=0), (25, 44..=84), (100, 256..=256)] {
            let mut drawn = ids.clone();
            drawn.retain(|id| is_drawn(*id, percent, "7"));
            assert!(likely.contains(&drawn.len()), "{}", drawn.len());
            assert_eq!(draw(&ids, drawn.len(), "7"), drawn);
        }
    }
}
