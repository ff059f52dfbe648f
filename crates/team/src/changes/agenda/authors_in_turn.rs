//! The order in which a member takes the changes of several authors (`ledger-spec/duties.md`,
//! "Tasks and floods").

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::Statement;

/// In how many of a member's last entries its reviews are looked for.
const RECENT_ENTRIES: usize = 256;

/// How many changes of one author come before the member's other tasks.
const URGENT: usize = 3;

/// Where a change stands in a member's list. Lower places come first.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    /// How many changes of the same author come before it.
    round: usize,
    /// The sequence number of the member's last review for that author. Zero if none is recent.
    last_review: u64,
}

impl Place {
    /// Returns whether the change follows all other tasks.
    pub(crate) fn is_backlog(self) -> bool {
        self.round >= URGENT
    }
}

/// Hands out the places of one list.
pub struct AuthorsInTurn(BTreeMap<MemberName, Place>);

impl AuthorsInTurn {
    pub fn for_member(tally: &Tally, member: &MemberName) -> Self {
        let dag = tally.dag();
        let last = dag.tips(member).last().map(|tip| dag.entry(*tip));
        let lane = std::iter::successors(last, |entry| {
            let parents = entry.parents.iter().map(|it| dag.entry(*it));
            parents
                .filter(|it| it.member == *member)
                .max_by_key(|it| it.seq)
        });
        let mut next = BTreeMap::new();
        for entry in lane.take(RECENT_ENTRIES) {
            for statement in &entry.statements {
                if let Statement::Review(review) = statement
                    && let Some(proposal) = tally.proposal(review.proposal)
                {
                    next.entry(proposal.author.clone()).or_insert(Place {
                        round: 0,
                        last_review: entry.seq,
                    });
                }
            }
        }
        Self(next)
    }

    /// Returns the place for the next change of an author.
    pub fn take(&mut self, author: &MemberName) -> Place {
        let next = self.0.entry(author.clone()).or_default();
        let place = *next;
        next.round += 1;
        place
    }
}
