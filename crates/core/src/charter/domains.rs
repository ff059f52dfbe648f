//! How many votes each fault domain holds.

use std::collections::BTreeMap;

use super::{DomainName, Member, Threshold};

/// The votes of one fault domain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DomainLoad {
    /// The fault domain.
    pub domain: DomainName,
    /// The number of its voting members.
    pub votes: usize,
}

/// Returns the votes of each fault domain. The domain with most votes is the first one.
pub(super) fn domain_loads(members: &[Member]) -> Vec<DomainLoad> {
    let mut votes: BTreeMap<&DomainName, usize> = BTreeMap::new();
    for member in members.iter().filter(|member| member.vote) {
        *votes.entry(&member.domain).or_default() += 1;
    }
    let mut loads = Vec::new();
    for (domain, votes) in votes {
        loads.push(DomainLoad {
            domain: domain.clone(),
            votes,
        });
    }
    // The sort is stable, so domains with equally many votes stay sorted by name.
    loads.sort_by_key(|load| std::cmp::Reverse(load.votes));
    loads
}

/// Returns the fault domain with most votes if it holds too many. Returns `None` if no domain does.
pub(super) fn concentrated_domain(members: &[Member], threshold: Threshold) -> Option<DomainLoad> {
    let first = domain_loads(members).into_iter().next();
    first.filter(|load| load.votes > most_votes(threshold))
}

/// Returns how many votes one fault domain may hold: as many as may fail together, and at least
/// one.
pub(super) fn most_votes(threshold: Threshold) -> usize {
    threshold.f.max(1)
}
