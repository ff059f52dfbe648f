//! The people other than its author who have approved a change (`ledger-spec/records.md`, section
//! 8).

use git_quorum_audit::persons::other_persons;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::Serialize;

use super::approvers::{ApprovalBasis, Approvers};

/// A person other than the author who approved a change before it came in.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct OtherPerson {
    /// A member if the approval is signed, and otherwise a login.
    pub name: String,
    /// How the ledger knows of the approval.
    pub basis: ApprovalBasis,
    /// Whether only the author has vouched for this member's key, so that it may be the author's
    /// own. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_vouched_by_author: bool,
}

/// Returns the members among them. `id` must be decided.
pub(super) fn signers(tally: &Tally, id: EntryId, approvers: &Approvers) -> Vec<OtherPerson> {
    let mut found = Vec::new();
    if approvers.people.is_empty() {
        return found;
    }
    for person in other_persons(tally, id) {
        let name = person.member.name.to_string();
        let mut listed = approvers.people.iter();
        if listed.any(|it| it.name == name && it.basis == ApprovalBasis::Signed) {
            found.push(OtherPerson {
                name,
                basis: ApprovalBasis::Signed,
                is_vouched_by_author: person.is_vouched_by_author,
            });
        }
    }
    found
}

/// Returns those who approved on the forge, in one of these ways.
pub(super) fn on_forge(approvers: &Approvers, bases: &[ApprovalBasis]) -> Vec<OtherPerson> {
    let people = approvers.people.iter();
    let others = people.filter(|it| !it.is_author && bases.contains(&it.basis));
    let found = others.map(|it| OtherPerson {
        name: it.name.clone(),
        basis: it.basis,
        is_vouched_by_author: false,
    });
    found.collect()
}
