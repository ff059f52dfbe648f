//! Whether anybody but the authors of a change has vouched for the key that approved it
//! (`ledger-spec/records.md`, section 8).

use std::collections::BTreeSet;

use git_quorum_core::charter::{Member, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use super::authors::Authors;
use super::grounds::judging_charter;
use super::people_changes::{base_and_proposed, consenting, lists_person};

/// A member, as one charter lists it.
#[derive(Clone, Copy)]
struct Listed<'a> {
    tally: &'a Tally,
    charter: EntryId,
    member: &'a Member,
}

/// Returns whether vouchers lead from the first genesis to an approver, and none of them wrote the
/// change. `ledgers` are those that the reader has, the earliest first. Without a successor's
/// predecessor, its own genesis is the first.
pub fn has_other_voucher(authors: &Authors<'_>, approver: &Member, ledgers: &[&Tally]) -> bool {
    let mut ahead = vec![Listed {
        tally: authors.tally,
        charter: judging_charter(authors.tally, authors.change),
        member: approver,
    }];
    let mut visited = BTreeSet::new();
    while let Some(listed) = ahead.pop() {
        let Some(vouchers) = listed.vouchers(ledgers) else {
            return true;
        };
        for voucher in vouchers {
            if visited.insert((voucher.charter, &voucher.member.name)) && !voucher.is_among(authors)
            {
                ahead.push(voucher);
            }
        }
    }
    false
}

impl<'a> Listed<'a> {
    /// Returns `None` for a member of the first genesis.
    fn vouchers(self, ledgers: &[&'a Tally]) -> Option<Vec<Self>> {
        let admission = self.admission();
        if let Some(change) = self.tally.charter_change(admission) {
            let members = vouchers_of_charter(self.tally, admission).into_iter();
            let listed = members.map(|member| Self {
                charter: change.base,
                member,
                ..self
            });
            return Some(listed.collect());
        }
        let id = self.tally.dag().ledger();
        let position = ledgers.iter().position(|it| it.dag().ledger() == id)?;
        let earlier = *ledgers.get(position.checked_sub(1)?)?;
        let (_, genesis) = self.tally.dag().entries().next()?;
        let founder = self.under_genesis(&genesis.member)?;
        // A key that the earlier ledger lists keeps its vouchers. For a new one, the founder vouches.
        let known = Self::in_force(earlier, self.member).or(Self::in_force(earlier, founder));
        Some(Vec::from_iter(known))
    }

    /// Returns the charter since which the member has been listed with its present kind.
    fn admission(self) -> EntryId {
        let lineage = self.tally.dag().lineage(self.charter);
        let listing = lineage.take_while(|(_, node)| {
            let then = node.charter.member(&self.member.name);
            then.is_some_and(|it| it.kind == self.member.kind)
        });
        listing.last().map_or(self.charter, |(id, _)| id)
    }

    fn under_genesis(self, name: &MemberName) -> Option<&'a Member> {
        let dag = self.tally.dag();
        dag.charter(dag.ledger())?.charter.member(name)
    }

    /// Finds a member in another ledger by its key, because a founder can choose any names.
    fn in_force(tally: &'a Tally, wanted: &Member) -> Option<Self> {
        let charter = tally.charter_in_force();
        let mut members = tally.dag().charter(charter)?.charter.members().iter();
        let member = members.find(|it| it.key == wanted.key && it.kind == wanted.kind)?;
        Some(Self {
            tally,
            charter,
            member,
        })
    }

    /// A member of an earlier ledger is an author if one has its key, or else its name.
    fn is_among(self, authors: &Authors<'_>) -> bool {
        let dag = authors.tally.dag();
        if self.tally.dag().ledger() == dag.ledger() {
            return authors.include(self.member);
        }
        let first = dag.charter(dag.ledger()).into_iter();
        let mut heirs = first.flat_map(|it| it.charter.members());
        heirs.any(|it| {
            (it.key == self.member.key || it.name == self.member.name) && authors.include(it)
        })
    }
}

/// Returns the people who have consented to a charter. Programs count only if no person did,
/// because they cannot tell who holds a key.
fn vouchers_of_charter(tally: &Tally, id: EntryId) -> Vec<&Member> {
    let Some((before, _)) = base_and_proposed(tally, id) else {
        return Vec::new();
    };
    let mut names = consenting(tally, id);
    if names.iter().any(|it| lists_person(before, it)) {
        names.retain(|it| lists_person(before, it));
    }
    names.iter().filter_map(|it| before.member(it)).collect()
}
