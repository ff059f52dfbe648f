//! Which people other than its author have approved a change (`ledger-spec/records.md`, section 8).
//! Reports and SLSA's level 4 both ask here.

use std::collections::BTreeSet;

use git_quorum_core::charter::{Member, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use super::grounds::{DecidingVotes, approval_in, grounds, judging_charter};
use super::judgements::judging;
use super::people_changes::{base_and_proposed, consenting, former_name, lists_person};

/// A person other than the author whose approval the deciding votes knew.
#[derive(Debug, Clone)]
pub struct OtherPerson<'a> {
    pub member: &'a Member,
    /// Whether only the author has vouched for her key, so that it may be the author's own.
    pub is_vouched_by_author: bool,
}

/// Returns the people other than its author who have approved a decided change.
pub fn other_persons(tally: &Tally, id: EntryId) -> Vec<OtherPerson<'_>> {
    let mut found = Vec::new();
    let charter = judging_charter(tally, id);
    let Some(node) = tally.dag().charter(charter) else {
        return found;
    };
    let mut approvals = judging(tally, id);
    approvals.retain(|entry| {
        let then = tally.dag().charter(entry.charter);
        lists_person(&node.charter, &entry.member)
            && then.is_some_and(|it| lists_person(&it.charter, &entry.member))
            && approval_in(tally, entry, id).is_some()
    });
    if approvals.is_empty() {
        return found;
    }
    let votes = DecidingVotes::of(tally, id);
    approvals.retain(|entry| votes.know(entry));
    for name in grounds(tally, charter, id).approved_by {
        if let Some(member) = node.charter.member(&name)
            && approvals.iter().any(|it| it.member == name)
            && !is_author(tally, id, member)
        {
            found.push(OtherPerson {
                member,
                is_vouched_by_author: !has_other_voucher(tally, id, charter, &name),
            });
        }
    }
    found
}

/// Returns whether a member is in the fault domain that wrote a change. A new key has a new domain,
/// so those of the member's earlier and later keys count too.
fn is_author(tally: &Tally, change: EntryId, member: &Member) -> bool {
    let mut latest_first = Vec::new();
    for (id, _) in tally.dag().lineage(tally.charter_in_force()) {
        latest_first.extend(base_and_proposed(tally, id));
    }
    let mut domain = &member.domain;
    for (before, after) in &latest_first {
        domain = former_name(before, after, domain).unwrap_or(domain);
    }
    for (before, after) in latest_first.iter().rev() {
        if let Some(new) = after.renamed(before, domain) {
            if tally.is_written_by(change, domain) {
                return true;
            }
            domain = new;
        }
    }
    tally.is_written_by(change, domain)
}

/// Returns whether vouchers lead from the genesis to a key, and none of them wrote the change.
fn has_other_voucher(tally: &Tally, change: EntryId, charter: EntryId, name: &MemberName) -> bool {
    let mut ahead = vec![(charter, name)];
    let mut visited = BTreeSet::new();
    while let Some((charter, name)) = ahead.pop() {
        let admission = admission(tally, charter, name);
        let Some(base) = tally.charter_change(admission).map(|it| it.base) else {
            return true;
        };
        for voucher in vouchers(tally, admission) {
            if visited.insert((base, &voucher.name)) && !is_author(tally, change, voucher) {
                ahead.push((base, &voucher.name));
            }
        }
    }
    false
}

/// Returns the charter since which a member has been listed with its present kind.
fn admission(tally: &Tally, charter: EntryId, name: &MemberName) -> EntryId {
    let mut admission = charter;
    let mut kind = None;
    for (id, node) in tally.dag().lineage(charter) {
        match node.charter.member(name) {
            Some(member) if kind.is_none_or(|it| it == member.kind) => {
                kind = Some(member.kind);
                admission = id;
            }
            _ => break,
        }
    }
    admission
}

/// Returns the people who have consented to a charter. Programs count only if no person did,
/// because they cannot tell who holds a key.
fn vouchers(tally: &Tally, id: EntryId) -> Vec<&Member> {
    let Some((before, _)) = base_and_proposed(tally, id) else {
        return Vec::new();
    };
    let mut names = consenting(tally, id);
    if names.iter().any(|it| lists_person(before, it)) {
        names.retain(|it| lists_person(before, it));
    }
    names.iter().filter_map(|it| before.member(it)).collect()
}
