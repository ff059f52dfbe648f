//! The people other than its authors who have approved a change (`ledger-spec/records.md`, section
//! 8).

use git_quorum_audit::persons::other_persons;
use git_quorum_audit::vouchers::has_other_voucher;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use super::approvers::{ApprovalBasis, Approvers, OtherPerson};
use super::authors::{authors_of, names_member, names_proposer};
use super::record::ChangeRecord;

/// Returns the members among them. `id` must be decided.
pub(super) fn signers(record: &ChangeRecord, tally: &Tally, id: EntryId) -> Vec<OtherPerson> {
    let mut found = Vec::new();
    if record.approvers.people.is_empty() {
        return found;
    }
    let authors = authors_of(record, tally, id);
    for member in other_persons(&authors) {
        let name = member.name.to_string();
        let mut listed = record.approvers.people.iter();
        if listed.any(|it| it.name == name && it.basis == ApprovalBasis::Signed) {
            let git_authors = record.git_authors.iter();
            let mut git_authors = git_authors.filter(|it| !names_proposer(it, &record.author));
            found.push(OtherPerson {
                name,
                basis: ApprovalBasis::Signed,
                is_vouched_by_author: !has_other_voucher(&authors, member, &[]),
                is_git_author: git_authors.any(|it| names_member(it, &member.name)),
            });
        }
    }
    found
}

/// Follows the vouchers of each key back through the `ledgers`, of which the earliest comes first. A
/// record is made from one ledger, whose genesis vouches for all its members.
pub(crate) fn mark_keys_of_successors(records: &mut [ChangeRecord], ledgers: &[&Tally]) {
    if ledgers.len() < 2 {
        return;
    }
    for record in records {
        let own = ledgers.iter().find(|it| it.dag().ledger() == record.ledger);
        let Some((tally, id)) = own.zip(record.proposal) else {
            continue;
        };
        let authors = authors_of(record, tally, id);
        let mut marked = other_persons(&authors);
        marked.retain(|it| !has_other_voucher(&authors, it, ledgers));
        let names = Vec::from_iter(marked.iter().map(|it| it.name.to_string()));
        for person in &mut record.other_people {
            person.is_vouched_by_author |=
                person.basis == ApprovalBasis::Signed && names.contains(&person.name);
        }
    }
}

/// Returns those who approved on the forge, in one of these ways.
pub(super) fn on_forge(approvers: &Approvers, bases: &[ApprovalBasis]) -> Vec<OtherPerson> {
    let people = approvers.people.iter();
    let others = people.filter(|it| !it.is_author && bases.contains(&it.basis));
    let found = others.map(|it| OtherPerson {
        name: it.name.clone(),
        basis: it.basis,
        is_vouched_by_author: false,
        is_git_author: false,
    });
    found.collect()
}
