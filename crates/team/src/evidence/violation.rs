//! The ways in which a verification fails, and when missing evidence can explain them.

use std::sync::Arc;

use git_quorum_audit::cherry_picks::missing_first_version;
use git_quorum_audit::{
    Backing, DecisionAudit, ObjectCheck, RefAudit, Strictness, Verification, Violation,
};
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Objects, RepoError};
use schemars::JsonSchema;
use serde::Serialize;

use crate::Note;
use crate::session::Session;

/// What kind of violation was found.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ViolationKind {
    /// No decision backs a value of a protected ref.
    NotBacked,
    /// A protected ref is at an earlier decision than before.
    SetBack,
    /// A decision must back the value of a ref, and nothing was decided about the ref yet.
    NothingDecided,
    /// A decision must back the value of a ref, and none has landed there yet.
    NothingLanded,
    /// The commits of a decision are not what was decided.
    DecisionDiffers,
    /// The commits of a decision cannot be read, although a ref contains its value.
    DecisionUnreadable,
    /// A slot has several decisions.
    AgreementBroken,
}

/// How a finding fails a verification.
#[derive(Debug, Clone, Copy)]
pub struct Failure {
    pub kind: ViolationKind,
    /// The value of the ref. `None` if it is absent, or if the failure is about decisions.
    pub value: Option<Oid>,
}

impl Failure {
    pub(crate) fn not_backed(value: Option<Oid>) -> Self {
        Self {
            kind: ViolationKind::NotBacked,
            value,
        }
    }

    pub fn of(violation: &Violation) -> Self {
        let (kind, value) = match *violation {
            Violation::NotBacked { backing, value, .. } => match backing {
                Backing::NothingDecided => (ViolationKind::NothingDecided, value),
                Backing::NothingLanded => (ViolationKind::NothingLanded, value),
                _ => (ViolationKind::NotBacked, value),
            },
            Violation::SetBack { value, .. } => (ViolationKind::SetBack, value),
            Violation::DecisionDiffers { .. } => (ViolationKind::DecisionDiffers, None),
            Violation::DecisionUnreadable { .. } => (ViolationKind::DecisionUnreadable, None),
            Violation::AgreementBroken(_) => (ViolationKind::AgreementBroken, None),
        };
        Self { kind, value }
    }
}

/// Why a decision could not be compared with its commits.
#[derive(Debug, Clone)]
pub enum Uncompared {
    /// Only a cherry-pick of this change is here.
    FirstVersion(EntryId),
    Unreadable(Arc<RepoError>),
}

impl Uncompared {
    /// Returns `None` if it was compared.
    pub fn of(tally: &Tally, objects: &Objects, audit: &DecisionAudit) -> Option<Self> {
        match (missing_first_version(tally, objects, audit), &audit.objects) {
            (Some(change), _) => Some(Self::FirstVersion(change)),
            (None, ObjectCheck::Unreadable(why)) => Some(Self::Unreadable(Arc::clone(why))),
            (None, _) => None,
        }
    }
}

/// Checks these values and the whole ledger, and reports the progress.
pub(super) fn verify_with_progress(
    session: &Session,
    refs: Vec<RefAudit>,
    policy: Strictness,
) -> Verification {
    let loaded = &session.loaded;
    let watcher = session.repo.watcher();
    git_quorum_audit::verify(&loaded.tally, loaded.objects(), refs, policy, |done, of| {
        watcher.at("Auditing decisions", done, Some(of));
    })
}

/// Returns the value of a ref that was decided last. `None` after a deletion, and without decisions.
pub(super) fn last_decided(session: &Session, name: &RefName) -> Option<Oid> {
    let tally = &session.loaded.tally;
    let slot = tally.next_slot(&Subject::from(name.clone()))?;
    tally.ref_change(slot.base)?.to
}

/// Tells an auditor what a value without a decision can mean. A copy of a ledger cannot show that it
/// is complete.
pub(super) fn note_on_published_copy(
    violations: &[ViolationKind],
    lacks_decisions: bool,
) -> Option<Note> {
    let text = if violations.contains(&ViolationKind::NotBacked) {
        "This copy of the ledger may only lack the newest entries. Ask a member whether the \
         ledger is still published, before you conclude that somebody bypassed it."
    } else if lacks_decisions {
        "This copy of the ledger has no decision about a protected ref, so it proves nothing \
         about that ref. If you expect decisions, somebody may have removed them: ask a member."
    } else {
        return None;
    };
    Some(Note::ToDo(text.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn note(kinds: &[ViolationKind], lacks_decisions: bool) -> Option<String> {
        let note = note_on_published_copy(kinds, lacks_decisions);
        note.map(|note| format!("{note:?}"))
    }

    #[test]
    fn an_auditor_is_told_when_her_copy_may_be_incomplete() {
        let unbacked = note(&[ViolationKind::NotBacked], false).unwrap();
        assert!(unbacked.contains("lack the newest entries"), "{unbacked}");
        let emptied = note(&[], true).unwrap();
        assert!(emptied.contains("proves nothing"), "{emptied}");
    }

    #[test]
    fn a_backed_value_or_a_proven_violation_gets_no_excuse() {
        assert_eq!(note(&[], false), None);
        assert_eq!(note(&[ViolationKind::SetBack], false), None);
    }
}
