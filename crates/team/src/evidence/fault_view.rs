//! Faults of members as plain data.

use std::collections::BTreeSet;

use git_quorum_core::charter::{MemberName, PublicKey};
use git_quorum_core::consensus::{Evidence, Fault};
use git_quorum_repository::wording::fault_sentence;
use schemars::JsonSchema;
use serde::Serialize;

use crate::list::Bounded;

/// What a member did against the rules, with the votes that convict the member.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct FaultView {
    /// The fault.
    #[serde(flatten)]
    pub fault: Fault,
    /// What the member did, and why it is a fault.
    pub text: String,
    /// The key that signed the votes, as the charter lists it. Only in a proof.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<PublicKey>,
}

impl FaultView {
    pub(crate) fn new(fault: &Fault) -> Self {
        Self {
            text: fault_sentence(fault),
            fault: fault.clone(),
            key: None,
        }
    }
}

/// The first faults.
pub fn first_faults(faults: &[Fault], limit: usize) -> Bounded<FaultView> {
    Bounded::first(faults.iter().collect(), limit).map(FaultView::new)
}

/// The pairs of votes behind the faults that have one, in the order of the tally.
pub(crate) fn evidence_of(faults: &[Fault], limit: usize) -> Bounded<Evidence> {
    let all: BTreeSet<_> = faults.iter().filter_map(Fault::evidence).collect();
    Bounded::first(all.into_iter().collect(), limit)
}

/// The members that faults convict.
pub(crate) fn convicted(faults: &[Fault]) -> BTreeSet<MemberName> {
    faults.iter().map(|fault| fault.member.clone()).collect()
}
