//! Why a repository does not hold what was decided, as data.

use schemars::JsonSchema;
use serde::Serialize;

use super::unexplained::MoveContent;
use crate::charter::RefName;
use crate::client::Note;
use crate::id::{EntryId, Oid};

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
    /// Returns whether this clone only lacks evidence. That says nothing against anybody.
    pub(crate) fn is_missing_evidence(&self) -> bool {
        self.kind == ViolationKind::DecisionUnreadable
    }
}

/// Tells an auditor that a value without a decision has an innocent explanation too. A copy of a
/// ledger cannot show that it is complete.
pub(super) fn note_on_published_copy(violations: &[ViolationView]) -> Option<Note> {
    let mut kinds = violations.iter().map(|found| found.kind);
    if !kinds.any(|kind| kind == ViolationKind::NotBacked) {
        return None;
    }
    let text = "This copy of the ledger may only lack the newest entries. Ask a member whether the \
                ledger is still published, before you conclude that somebody bypassed it.";
    Some(Note::ToDo(text.to_owned()))
}
