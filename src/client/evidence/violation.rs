//! Finds why a repository does not hold what was decided, and describes each reason.

use schemars::JsonSchema;
use serde::Serialize;

use super::unexplained::MoveContent;
use crate::audit::cherry_picks::missing_first_version;
use crate::audit::{
    Backing, DecisionAudit, Location, ObjectCheck, RefAudit, Strictness, Verification, Violation,
};
use crate::charter::RefName;
use crate::client::session::Session;
use crate::client::{Code, Error, NextStep, Note, Result};
use crate::consensus::{Subject, Tally};
use crate::id::{EntryId, Oid};
use crate::repo::Objects;
use crate::store::{BindingError, BoundField};
use crate::wording::broken_slot;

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
    /// The commits of a decision cannot be read, although a ref has its value.
    DecisionUnreadable,
    /// A slot has several decisions.
    AgreementBroken,
}

/// One reason why a repository does not hold what was decided.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ViolationView {
    /// What kind of violation it is.
    pub kind: ViolationKind,
    /// The ref whose value is not backed.
    #[serde(rename = "ref", skip_serializing_if = "Option::is_none")]
    pub name: Option<RefName>,
    /// Where the value was found.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// The value. Absent if the ref is absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<Oid>,
    /// The decisions that it is about.
    pub decisions: Vec<EntryId>,
    /// The violation in a sentence.
    pub text: String,
    /// How a value that no decision backs differs from the one decided last.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content: Option<MoveContent>,
}

impl ViolationView {
    /// Returns whether the value is an approved commit at which no decision ends.
    pub(crate) fn is_inside_decision(&self) -> bool {
        self.kind == ViolationKind::NotBacked && !self.decisions.is_empty()
    }

    /// Returns whether it says that no decision backs this value of its ref.
    pub(super) fn is_about_move_to(&self, value: Option<Oid>) -> bool {
        self.kind == ViolationKind::NotBacked && self.content.is_some() && self.value == value
    }

    /// Returns whether this clone only lacks evidence. That says nothing against anybody.
    pub(crate) fn is_missing_evidence(&self) -> bool {
        self.kind == ViolationKind::DecisionUnreadable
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
    crate::audit::verify(&loaded.tally, loaded.objects(), refs, policy, |done, of| {
        watcher.at("Auditing decisions", done, Some(of));
    })
}

pub(super) fn view_violation(session: &Session, violation: &Violation) -> ViolationView {
    match violation {
        Violation::NotBacked {
            name,
            place,
            value,
            backing,
        } => {
            let shown = value.map_or("absent".to_owned(), |oid| oid.to_string());
            let (kind, why) = match backing {
                Backing::NothingDecided => (
                    ViolationKind::NothingDecided,
                    "and nothing was decided about it yet",
                ),
                Backing::NothingLanded => (
                    ViolationKind::NothingLanded,
                    "where its decisions start: none has landed there",
                ),
                Backing::Backed
                | Backing::NotBacked
                | Backing::Older
                | Backing::AgreementBroken => (ViolationKind::NotBacked, "which no decision backs"),
            };
            let objects = session.loaded.objects();
            let content = match kind {
                ViolationKind::NotBacked => Some(MoveContent::of(
                    objects,
                    last_decided(session, name),
                    *value,
                )),
                _ => None,
            };
            ViolationView {
                kind,
                name: Some(name.clone()),
                place: Some(place.to_string()),
                value: *value,
                decisions: Vec::new(),
                text: format!("{name} ({place}) is {shown}, {why}."),
                content,
            }
        }
        Violation::SetBack {
            name,
            place,
            value,
            from,
        } => {
            let short = from.short();
            let why = match place {
                Location::Here => format!(
                    "decision {short} seems to have landed here: its commit is here, and its \
                     proposal ref is gone"
                ),
                _ => format!("{place} had shown decision {short}"),
            };
            ViolationView {
                kind: ViolationKind::SetBack,
                name: Some(name.clone()),
                place: Some(place.to_string()),
                value: *value,
                decisions: vec![*from],
                text: format!("{name} ({place}) was moved back to an older value: {why}."),
                content: None,
            }
        }
        Violation::DecisionDiffers { proposal, field } => {
            let text = format!("decision {}: {}", proposal.short(), differs(*field));
            about_decisions(ViolationKind::DecisionDiffers, vec![*proposal], text)
        }
        Violation::DecisionUnreadable { proposal, why } => {
            let id = proposal.short();
            let text =
                format!("decision {id} cannot be checked, because evidence is missing: {why}");
            about_decisions(ViolationKind::DecisionUnreadable, vec![*proposal], text)
        }
        Violation::AgreementBroken(slot) => about_decisions(
            ViolationKind::AgreementBroken,
            slot.decisions.clone(),
            broken_slot(slot),
        ),
    }
}

/// A violation that concerns decisions, and no value of a ref.
fn about_decisions(kind: ViolationKind, decisions: Vec<EntryId>, text: String) -> ViolationView {
    ViolationView {
        kind,
        name: None,
        place: None,
        value: None,
        decisions,
        text,
        content: None,
    }
}

pub(super) fn differs(field: BoundField) -> String {
    BindingError::Differs(field).to_string()
}

/// Returns the value of a ref that was decided last. `None` after a deletion, and without decisions.
pub(super) fn last_decided(session: &Session, name: &RefName) -> Option<Oid> {
    let tally = &session.loaded.tally;
    let slot = tally.next_slot(&Subject::from(name.clone()))?;
    tally.ref_change(slot.base)?.to
}

/// Fails if the fetch of a ledger has failed, and missing entries would explain all violations. A
/// report would then accuse somebody without evidence.
pub(crate) fn require_evidence(failure: Option<&str>, violations: &[ViolationView]) -> Result<()> {
    let Some(why) = failure else {
        return Ok(());
    };
    let mut is_unbacked = false;
    for violation in violations {
        if violation.kind == ViolationKind::NotBacked {
            is_unbacked = true;
        } else if !violation.is_missing_evidence() {
            return Ok(());
        }
    }
    if !is_unbacked {
        return Ok(());
    }
    let message = format!(
        "The newest commits cannot be checked, because evidence is missing. This clone's copy of \
         the ledger does not cover them, and a newer one could not be fetched: {why}"
    );
    let next = "repeat the command later, or ask a member where the ledger is published\n\
                to see what this copy shows anyway, leave out --genesis";
    Err(Error::new(Code::IncompleteClone, message).next(NextStep::Do(next.to_owned())))
}

/// Tells an auditor what a value without a decision can mean. A copy of a ledger cannot show that it
/// is complete.
pub(super) fn note_on_published_copy(
    violations: &[ViolationView],
    lacks_decisions: bool,
) -> Option<Note> {
    let is_unbacked = violations
        .iter()
        .any(|it| it.kind == ViolationKind::NotBacked);
    let text = if is_unbacked {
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

/// Returns how the commits of a decision differ from what was decided, and why they could not be read.
pub(crate) fn problem_of(
    tally: &Tally,
    objects: &Objects,
    audit: &DecisionAudit,
) -> (Option<String>, Option<String>) {
    if let Some(change) = missing_first_version(tally, objects, audit) {
        let why = format!(
            "the commit that was proposed as {} is not here, only its cherry-pick",
            change.short()
        );
        return (None, Some(why));
    }
    match &audit.objects {
        ObjectCheck::Same => (None, None),
        ObjectCheck::Differs(field) => (Some(differs(*field)), None),
        ObjectCheck::Unreadable(why) => (None, Some(why.to_string())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn violations(kinds: &[ViolationKind]) -> Vec<ViolationView> {
        let views = kinds
            .iter()
            .map(|kind| about_decisions(*kind, Vec::new(), String::new()));
        views.collect()
    }

    fn note(kinds: &[ViolationKind], lacks_decisions: bool) -> Option<String> {
        let note = note_on_published_copy(&violations(kinds), lacks_decisions);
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
    fn a_failed_fetch_explains_an_unbacked_value_and_hides_no_other_violation() {
        let unbacked = violations(&[ViolationKind::NotBacked]);
        let error = require_evidence(Some("away"), &unbacked).unwrap_err();
        assert_eq!(error.code, Code::IncompleteClone);
        assert!(require_evidence(None, &unbacked).is_ok());
        assert!(require_evidence(Some("away"), &[]).is_ok());
        let proven = violations(&[ViolationKind::NotBacked, ViolationKind::AgreementBroken]);
        assert!(require_evidence(Some("away"), &proven).is_ok());
    }

    #[test]
    fn a_backed_value_or_a_proven_violation_gets_no_excuse() {
        assert_eq!(note(&[], false), None);
        assert_eq!(note(&[ViolationKind::SetBack], false), None);
    }
}
