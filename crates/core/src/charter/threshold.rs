//! The numbers n, f and q of a charter (`ledger-spec/charter.md`, section 3).

use crate::mutation;

/// How many voting members a charter has, how many of them may be faulty, and how many make a
/// quorum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Threshold {
    /// The number of voting members.
    pub n: usize,
    /// The number of faulty members that the charter tolerates: floor((n - 1) / 3).
    pub f: usize,
    /// The number of members that make a quorum. It is at least floor((n + f) / 2) + 1.
    pub q: usize,
}

impl Threshold {
    /// Returns the threshold of `n` voting members, with the smallest safe quorum.
    ///
    /// A quorum is safe if any two quorums share an honest member: 2q - n > f. The well-known 2f +
    /// 1 is the same number only if n = 3f + 1. Otherwise it is too small.
    pub fn of(n: usize) -> Self {
        let f = n.saturating_sub(1) / 3;
        let least = (n + f) / 2 + 1;
        let q = mutation::quorum(least, f);
        Self { n, f, q }
    }

    /// Returns the threshold with a larger quorum. Returns `None` if `q` is smaller than the
    /// smallest safe quorum, or larger than n.
    pub fn with_quorum(self, q: usize) -> Option<Self> {
        let allowed = self.q..=self.n;
        allowed.contains(&q).then_some(Self { q, ..self })
    }

    /// Returns how many members are convicted, at least, when a slot has two decisions.
    pub fn culprits(&self) -> usize {
        (2 * self.q).saturating_sub(self.n)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thresholds_are_those_of_the_specification() {
        let table = [
            (1, 0, 1),
            (2, 0, 2),
            (3, 0, 2),
            (4, 1, 3),
            (5, 1, 4),
            (6, 1, 4),
            (7, 2, 5),
            (10, 3, 7),
            (100, 33, 67),
        ];
        for (n, f, q) in table {
            assert_eq!(Threshold::of(n), Threshold { n, f, q });
        }
    }

    #[test]
    fn two_quorums_share_an_honest_member_and_all_honest_members_make_a_quorum() {
        for n in 1..=200 {
            let t = Threshold::of(n);
            assert!(t.culprits() > t.f, "n = {n}");
            assert!(n - t.f >= t.q, "n = {n}");
            assert!(2 * (t.q - 1) <= n + t.f, "q is the least one, n = {n}");
        }
    }

    #[test]
    fn a_charter_can_ask_for_a_larger_quorum_and_not_for_a_smaller_one() {
        let four = Threshold::of(4);
        assert_eq!(four.with_quorum(2), None);
        assert_eq!(four.with_quorum(4).map(|t| t.q), Some(4));
        assert_eq!(four.with_quorum(5), None);
    }
}
